using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Some forms of the dashboard need no login, so all are counted before they are read.</summary>
public sealed class PageFormTests
{
    private const string UrlEncoded = "application/x-www-form-urlencoded";
    private const int Small = PageForms.MaxBytes;
    private const int Large = 10_000_000;

    private readonly SteppedTime _time = new();
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly ClientMemory _memory;
    private readonly Exchange _exchange = new();

    public PageFormTests() => _memory = new ClientMemory(_budget, _time);

    [Theory]
    [InlineData("/ui/login", UrlEncoded, Small, true, 200, Small * PageForms.Copies)]
    [InlineData("/ui/login", UrlEncoded, Small, false, 200, Small * PageForms.Copies)]
    [InlineData("/ui/login", UrlEncoded, Small + 1, true, 413, 0)]
    [InlineData("/ui/login", UrlEncoded, Small + 1, false, 413, 0)]
    [InlineData("/UI/keys", "multipart/form-data; boundary=b", Small + 1, true, 413, 0)]
    [InlineData("/_blazor/disconnect", UrlEncoded, Small + 1, true, 413, 0)]
    [InlineData("/ui/move", UrlEncoded, Large, true, 200, Large)]
    [InlineData("/ui/move", UrlEncoded, Large + 1, true, 413, 0)]
    [InlineData("/ui/move", UrlEncoded, Large + 1, false, 413, 0)]
    [InlineData("/ui/login", "application/octet-stream", Large, true, 200, 0)]
    [InlineData("/_blazor", UrlEncoded, Large, true, 200, 0)]
    [InlineData("/hubs/cluster", UrlEncoded, Large, true, 200, 0)]
    public async Task A_form_is_counted_or_refused(string path, string type, int bytes, bool hasLength, int status, int objectBytes)
    {
        DefaultHttpContext http = RequestOf(path, new byte[bytes], type);
        http.Request.ContentLength = hasLength ? bytes : null;
        using MemoryStream received = new();

        await PageForms.AdmitAsync(http, request => request.Request.Body.CopyToAsync(received));

        Assert.Equal((status, status == 200 ? bytes : 0, objectBytes), (http.Response.StatusCode, received.Length, _memory.Objects.UsedBytes));
        Assert.True(objectBytes == 0 || _budget.Requests.UsedBytes >= bytes);
        await _exchange.CompleteAsync();
        Assert.Equal((0, 0), (_memory.Objects.UsedBytes, _budget.Requests.UsedBytes));
    }

    [Fact]
    public async Task A_page_that_waits_for_its_turn_holds_no_form()
    {
        DefaultHttpContext http = RequestOf("/ui/keys", new byte[Small]);
        http.Request.Method = "GET";

        await PageForms.AdmitAsync(http, static _ => Task.CompletedTask);

        Assert.Equal((200, 0), (http.Response.StatusCode, _budget.Requests.UsedBytes));
    }

    [Fact]
    public async Task A_form_that_announces_too_much_is_refused_before_it_is_sent()
    {
        DefaultHttpContext http = RequestOf("/ui/login", [1]);
        http.Request.ContentLength = Small + 1;

        await PageForms.AdmitAsync(http, static _ => Task.CompletedTask);

        Assert.Equal((413, 0), (http.Response.StatusCode, http.Request.Body.Position));
    }

    [Theory]
    [InlineData("/ui/move", 4_000_000, 200)]
    [InlineData("/ui/move", Large, 429)]
    [InlineData("/ui/login", Small, 200)]
    public async Task A_full_pool_refuses_only_the_largest_forms(string path, int bytes, int status)
    {
        _budget.Clients.Take(_budget.Clients.LimitBytes);
        DefaultHttpContext http = RequestOf(path, new byte[bytes]);

        await PageForms.AdmitAsync(http, static _ => Task.CompletedTask);

        Assert.Equal(status, http.Response.StatusCode);
    }

    [Theory]
    [InlineData(UrlEncoded, "a=%00")]
    [InlineData("multipart/form-data; boundary=b", "--b\r\nContent-Disposition: form-data; name=a\r\n\r\ncut")]
    public async Task A_malformed_form_is_refused(string type, string body)
    {
        DefaultHttpContext http = RequestOf("/ui/login", Encoding.UTF8.GetBytes(body), type);

        await PageForms.AdmitAsync(http, static async request => await request.Request.ReadFormAsync());

        Assert.Equal(400, http.Response.StatusCode);
    }

    [Fact]
    public async Task A_stalled_or_late_form_is_not_blamed_on_memory_or_on_its_syntax()
    {
        DefaultHttpContext stalled = RequestOf("/ui/login", []);
        using MemoryStream answer = new();
        stalled.Response.Body = answer;

        await PageForms.AdmitAsync(stalled, static _ => throw new EtcdException(MemoryErrors.Stalled));

        Assert.Matches("^The client stalled .* Reload this page", Encoding.UTF8.GetString(answer.ToArray()));
        await Assert.ThrowsAsync<BadHttpRequestException>(
            () => PageForms.AdmitAsync(RequestOf("/ui/login", []), static _ => throw new BadHttpRequestException("too slow", 408)));
    }

    [Theory]
    [InlineData(ClientMemory.SmallBytes + 1, true, false, true)]
    [InlineData(ClientMemory.SmallBytes, true, false, false)]
    [InlineData(1_000_000, false, false, false)]
    [InlineData(1_000_000, true, true, false)]
    public async Task A_client_is_ended_only_if_it_does_not_read_while_others_wait(int bytes, bool isAnswering, bool reads, bool isEnded)
    {
        DefaultHttpContext http = RequestOf("/ui/move", new byte[bytes]);
        await PageForms.AdmitAsync(http, _ => isAnswering ? _exchange.StartAsync() : Task.CompletedTask);
        _time.Advance(ClientBuffers.StallTime + TimeSpan.FromSeconds(1));
        http.Request.Body.Position += reads ? 1 : 0;
        Assert.False(_exchange.IsAborted);

        _budget.Requests.Take(_budget.Requests.LimitBytes);
        using CancellationTokenSource other = new();
        Task waiting = _memory.Requests.TakeAsync(1_000_000, "10.0.0.1:1", other.Token).AsTask();

        Assert.Equal(isEnded, _time.HasTimerWithin(StallGrace.TurnInterval));
        await (isEnded ? SmallNode.PassGraceAsync(_time) : Task.CompletedTask);
        await SmallNode.UntilAsync(() => _exchange.IsAborted == isEnded);
        await other.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.Soon());
    }

    private DefaultHttpContext RequestOf(string path, byte[] body, string type = UrlEncoded)
    {
        DefaultHttpContext http = new()
        {
            Request = { Method = "POST", Path = path, ContentType = type, Body = new MemoryStream(body) },
            RequestServices = new ServiceCollection().AddSingleton(_memory).BuildServiceProvider(),
        };
        http.Features.Set<IHttpResponseFeature>(_exchange);
        http.Features.Set<IHttpRequestLifetimeFeature>(_exchange);
        http.SetEndpoint(path == "/ui/move" ? new Endpoint(null, new EndpointMetadataCollection(new LargeForm(Large)), path) : null);
        return http;
    }

    private sealed class Exchange : HttpResponseFeature, IHttpRequestLifetimeFeature
    {
        private readonly List<Func<Task>> _starting = [];
        private readonly List<Func<Task>> _completed = [];

        public bool IsAborted { get; private set; }

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsAborted = true;

        public Task StartAsync() => Task.WhenAll(_starting.Select(static callback => callback()));

        public Task CompleteAsync() => Task.WhenAll(_completed.Select(static callback => callback()));

        public override void OnStarting(Func<object, Task> callback, object state) => _starting.Add(() => callback(state));

        public override void OnCompleted(Func<object, Task> callback, object state) => _completed.Add(() => callback(state));
    }
}
