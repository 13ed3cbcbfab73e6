using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Logic.Values;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

public sealed class PageLoadTests
{
    private readonly TaskCompletionSource _ended = new();
    private readonly Ledger _ledger = new(new MemoryBudget(Ceilings.HeapOf(Ceilings.MinLimitBytes)), TimeProvider.System);

    [Theory]
    [InlineData("GET", "/ui/keys?key=a", "ann", true)]
    [InlineData("HEAD", "/ui/keys?key=a", "ann", true)]
    [InlineData("GET", "/ui/keys", "ann", false)]
    [InlineData("GET", "/ui/keys?key=a", "bob", false)]
    [InlineData("POST", "/ui/login?key=a", "ann", false)]
    [InlineData("GET", "/hubs/cluster?key=a", "ann", false)]
    public async Task A_browser_gets_half_of_the_memory_for_loading_pages(string method, string target, string cookie, bool waits)
    {
        Task slow = SendAsync(RequestOf("GET", "/ui/keys?key=a", "ann"), () => _ended.Task);

        Task request = SendAsync(RequestOf(method, target, cookie), () => Task.CompletedTask);

        Assert.Equal(waits, !request.IsCompleted);
        _ended.SetResult();
        await Task.WhenAll(slow, request).Soon();
    }

    [Fact]
    public async Task A_page_gives_its_grant_back_when_its_answer_begins()
    {
        DefaultHttpContext download = RequestOf("GET", "/ui/value?key=a", "ann");
        StartingResponse response = new();
        download.Features.Set<IHttpResponseFeature>(response);
        Task slow = SendAsync(download, () => _ended.Task);
        Task waiting = SendAsync(RequestOf("GET", "/ui/keys?key=a", "ann"), () => Task.CompletedTask);

        await response.StartAsync!();

        await waiting.Soon();
        Assert.False(slow.IsCompleted);
    }

    [Fact]
    public async Task Pages_that_compute_delay_other_pages_and_values_but_not_their_own_values_or_a_password()
    {
        using CountdownEvent started = new(WorkThreads.SlotCount);
        Task Compute()
        {
            Assert.True(InterpretAsync().IsCompleted);
            started.Signal();
            _ended.Task.Wait(Patience.Long);
            return Task.CompletedTask;
        }

        Task[] others =
        [
            .. Enumerable.Range(0, WorkThreads.SlotCount).Select(_ => Task.Factory.StartNew(
                () => _ledger.Threads.RenderAsync(Compute, default), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)),
        ];
        await Patience.UntilAsync(() => started.IsSet);

        Task page = SendAsync(RequestOf("GET", "/ui", "bob"), () => Task.CompletedTask);
        Task value = InterpretAsync();
        await new PasswordChecker(4, TimeProvider.System).HashAsync("a", TestContext.Current.CancellationToken).AsTask().Soon();

        Assert.Equal((false, false), (page.IsCompleted, value.IsCompleted));
        _ended.SetResult();
        await Task.WhenAll([page, value, .. others]).Soon();
    }

    private static DefaultHttpContext RequestOf(string method, string target, string cookie) => new()
    {
        Request =
        {
            Method = method,
            Path = target.Split('?')[0],
            QueryString = new QueryString(target[target.Split('?')[0].Length..]),
            Headers = { Cookie = cookie },
        },
    };

    private Task<bool> InterpretAsync() => _ledger.InterpretAsync(
        () => Interpretation.Run(
            () =>
            {
                ValueBudget.Step(WorkThreads.FreeSteps + 1);
                return true;
            },
            _ => false),
        CallContext.None).AsTask();

    private Task SendAsync(HttpContext http, Func<Task> render) => new PageLoads(_ledger).AdmitAsync(http, _ => render());

    private sealed class StartingResponse : HttpResponseFeature
    {
        public Func<Task>? StartAsync { get; private set; }

        public override void OnStarting(Func<object, Task> callback, object state) => StartAsync = () => callback(state);
    }
}
