using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api;
using WebEtcd.Node.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

public sealed class PageRenderTests
{
    [Theory]
    [InlineData("GET", "/ui/keys", true, true)]
    [InlineData("HEAD", "/ui/keys", true, true)]
    [InlineData("GET", "/ui/keys", false, false)]
    [InlineData("POST", "/ui/login", true, false)]
    [InlineData("GET", "/hubs/cluster", true, false)]
    public async Task A_page_waits_only_while_others_compute(string method, string path, bool othersCompute, bool waits)
    {
        TaskCompletionSource ended = new();
        int slots = Math.Max(1, PoolThreads.Count / 2);
        using CountdownEvent started = new(slots);
        RequestDelegate pipeline = PageRenders.Limit(http =>
        {
            if (http.Request.Path != "/ui")
            {
                return Task.CompletedTask;
            }

            started.Signal();
            ended.Task.Wait(othersCompute ? Patience.Long : TimeSpan.Zero);
            return ended.Task;
        });
        Task<Task>[] others =
        [
            .. Enumerable.Range(0, slots).Select(_ => Task.Factory.StartNew(
                () => pipeline(RequestOf("GET", "/ui")), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)),
        ];
        await Patience.UntilAsync(() => started.IsSet && (othersCompute || others.All(static other => other.IsCompleted)));

        Task request = pipeline(RequestOf(method, path));

        Assert.Equal(waits, !request.IsCompleted);
        ended.SetResult();
        await Task.WhenAll([request, .. others.Select(static other => other.Unwrap())]).Soon();
    }

    private static DefaultHttpContext RequestOf(string method, string path) => new() { Request = { Method = method, Path = path } };
}
