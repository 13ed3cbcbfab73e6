using WebEtcd.Cli.Playground;

namespace WebEtcd.Node.Tests.Playground;

public sealed class PlaygroundTrafficTests
{
    [Fact]
    public async Task A_few_keys_are_rewritten_and_failures_are_counted()
    {
        HashSet<string> keys = [];
        int written = 0;
        var enough = new TaskCompletionSource();
        using var traffic = new PlaygroundTraffic(PutAsync, TimeProvider.System);
        Assert.Equal("500 values a second are written under /playground/traffic/.", traffic.SetRate(500));
        await enough.Task.WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal("The write traffic is off.", traffic.SetRate(0));
        Assert.Equal(20, keys.Count);
        Assert.All(keys, key => Assert.StartsWith(PlaygroundTraffic.Prefix, key, StringComparison.Ordinal));
        Assert.True(traffic.View is { PerSecond: 0, Written: > 0, Failed: > 0 }, traffic.View.ToString());

        Task<string?> PutAsync(string key, string value, string? userToken)
        {
            lock (keys)
            {
                keys.Add(key);
                if (++written == 60)
                {
                    enough.SetResult();
                }

                return Task.FromResult(written % 3 == 0 ? "n1 does not answer" : null);
            }
        }
    }

    [Theory]
    [InlineData(false, "timed out")]
    [InlineData(true, null)]
    public async Task A_failed_write_is_reported_only_while_its_traffic_runs(bool turnsOff, string? problem)
    {
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<string?> response = new();
        using var traffic = new PlaygroundTraffic(PutAsync, TimeProvider.System);
        traffic.SetRate(50);
        await started.Task.WaitAsync(TimeSpan.FromSeconds(60));
        if (turnsOff)
        {
            traffic.SetRate(0);
        }

        response.SetResult("timed out");
        Assert.True(SpinWait.SpinUntil(() => traffic.View.Failed > 0, TimeSpan.FromSeconds(60)));
        Assert.Equal(problem, traffic.View.Problem);

        Task<string?> PutAsync(string key, string value, string? userToken)
        {
            started.TrySetResult();
            return response.Task;
        }
    }
}
