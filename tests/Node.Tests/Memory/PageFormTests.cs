using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>The forms of the dashboard need no login, so they are counted before they are read.</summary>
public sealed class PageFormTests
{
    [Theory]
    [InlineData("/ui/login", 1_000_000, true, false, 200, true)]
    [InlineData("/ui/login", 5_000_000, true, false, 400, false)]
    [InlineData("/ui/move", 3_000_000, true, true, 429, false)]
    [InlineData("/ui/move", PageForms.MaxBytes + 1, true, false, 413, false)]
    [InlineData("/ui/move", PageForms.MaxBytes + 1, false, false, 413, false)]
    [InlineData("/hubs/cluster", 1_000_000, true, false, 200, false)]
    public async Task A_form_is_counted_or_refused(string path, int bytes, bool hasLength, bool isPoolFull, int status, bool isCounted)
    {
        MemoryBudget budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
        budget.Clients.Take(isPoolFull ? budget.Clients.LimitBytes : 0);
        ClientMemory memory = new(budget, TimeProvider.System);
        byte[] body = [.. "a="u8, .. Enumerable.Repeat((byte)'x', bytes - 2)];
        DefaultHttpContext http = new()
        {
            Request = { Method = "POST", Path = path, ContentType = "application/x-www-form-urlencoded", Body = new MemoryStream(body) },
            RequestServices = new ServiceCollection().AddSingleton(memory).BuildServiceProvider(),
        };
        http.Request.ContentLength = hasLength ? bytes : null;
        bool wasCounted = false;

        await PageForms.AdmitAsync(http, async request =>
        {
            Assert.Equal(bytes - 2, (await request.Request.ReadFormAsync())["a"].ToString().Length);
            wasCounted = budget.Requests.UsedBytes == bytes && memory.Objects.UsedBytes == 3L * bytes;
        });

        Assert.Equal((status, isCounted, 0), (http.Response.StatusCode, wasCounted, memory.Objects.UsedBytes));
    }

    [Fact]
    public async Task A_client_that_does_not_read_its_response_is_ended_when_others_wait()
    {
        SteppedTime time = new();
        MemoryBudget budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
        ClientMemory memory = new(budget, time);
        byte[] body = new byte[1_000_000];
        DefaultHttpContext http = new()
        {
            Request = { Method = "POST", Path = "/ui/move", ContentType = "application/x-www-form-urlencoded", Body = new MemoryStream(body) },
            RequestServices = new ServiceCollection().AddSingleton(memory).BuildServiceProvider(),
        };
        Lifetime lifetime = new();
        http.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        TaskCompletionSource writing = new();
        Task request = PageForms.AdmitAsync(http, _ =>
        {
            writing.SetResult();
            return lifetime.Aborted.Task;
        });
        await writing.Task.Soon();
        time.Advance(ClientBuffers.StallTime + TimeSpan.FromSeconds(1));
        Assert.False(request.IsCompleted);

        budget.Requests.Take(budget.Requests.LimitBytes);
        using CancellationTokenSource other = new();
        Task waiting = memory.Requests.TakeAsync(body.Length, "10.0.0.1:1", other.Token).AsTask();

        await request.Soon();
        await other.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.Soon());
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public TaskCompletionSource Aborted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => Aborted.TrySetResult();
    }
}
