using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Logic.Values;
using WebEtcd.Node.Api;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

public sealed class PageLoadTests
{
    private readonly TaskCompletionSource _ended = new();
    private readonly RequestDelegate _pipeline;

    public PageLoadTests() => _pipeline = PageLoads.Limit(
        http => http.Request.Path == "/ui/slow" ? _ended.Task : Task.CompletedTask, new FairGate("pages", static () => 2, TimeProvider.System));

    [Theory]
    [InlineData("GET", "/ui/keys", "ann", true)]
    [InlineData("HEAD", "/ui/keys", "ann", true)]
    [InlineData("GET", "/ui/keys", "bob", false)]
    [InlineData("POST", "/ui/login", "ann", false)]
    [InlineData("GET", "/hubs/cluster", "ann", false)]
    public async Task A_browser_gets_half_of_the_seats_for_its_pages(string method, string path, string cookie, bool waits)
    {
        Task slow = _pipeline(RequestOf("GET", "/ui/slow", "ann"));

        Task request = _pipeline(RequestOf(method, path, cookie));

        Assert.Equal(waits, !request.IsCompleted);
        _ended.SetResult();
        await Task.WhenAll(slow, request).Soon();
    }

    [Fact]
    public async Task A_page_gives_its_seat_back_when_its_answer_begins()
    {
        DefaultHttpContext download = RequestOf("GET", "/ui/slow", "ann");
        StartingResponse response = new();
        download.Features.Set<IHttpResponseFeature>(response);
        Task slow = _pipeline(download);
        Task waiting = _pipeline(RequestOf("GET", "/ui/keys", "ann"));

        await response.StartAsync!();

        await waiting.Soon();
        Assert.False(slow.IsCompleted);
    }

    private static DefaultHttpContext RequestOf(string method, string path, string cookie) =>
        new() { Request = { Method = method, Path = path, Headers = { Cookie = cookie } } };

    private sealed class StartingResponse : HttpResponseFeature
    {
        public Func<Task>? StartAsync { get; private set; }

        public override void OnStarting(Func<object, Task> callback, object state) => StartAsync = () => callback(state);
    }
}
