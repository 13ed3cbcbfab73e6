using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Watchers that read, beside watchers that do not. The clock for stalls stands still unless a test moves it.</summary>
public sealed class StalledWatchTests
{
    private readonly SteppedTime _time = new();

    [Fact]
    public async Task A_current_watcher_does_not_wait_for_streams_that_stall_in_history()
    {
        await using AuthNode node = await SmallNode.StartAsync(_time);
        MemoryShare share = node.Get<MemoryBudget>().Events;
        List<long> revisions = await SmallNode.FillAsync(node, 20);
        await using IWatchSession reading = await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes("live") });
        List<IWatchSession> stalled = [];
        for (int i = 0; i < revisions.Count; i++)
        {
            stalled.Add(await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes($"k{i}"), StartRevision = revisions[i] }));
        }

        await SmallNode.UntilAsync(() => stalled.Cast<WatchSession>().All(session => session.WaitingResponses > 0));
        Assert.InRange(share.UsedBytes, share.LimitBytes / 2, share.LimitBytes - SmallNode.ValueBytes);
        for (int i = 0; i < 3; i++)
        {
            long revision = await SmallNode.PutAsync(node, "live");
            Assert.Equal(revision, Assert.Single((await SmallNode.NextAsync(reading)).Events).Kv.ModRevision);
        }

        await CloseAsync([.. stalled, reading]);
        Assert.Equal(0, share.UsedBytes);
    }

    [Fact]
    public async Task Stalled_streams_are_ended_for_one_that_waits_but_a_slow_one_is_not()
    {
        await using AuthNode node = await SmallNode.StartAsync(_time);
        MemoryShare share = node.Get<MemoryBudget>().Events;
        List<IWatchSession> holding = [];
        for (int i = 0; share.UsedBytes < share.LimitBytes; i++)
        {
            holding.Add(await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes($"k{i}") }));
            await SmallNode.PutAsync(node, $"k{i}");
        }

        _time.Advance(WatchSessions.UrgentStallTime);
        holding[0].MarkProgress();
        await using IWatchSession reading = await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes("live") });
        long revision = await SmallNode.PutAsync(node, "live");
        Assert.Equal(revision, Assert.Single((await SmallNode.NextAsync(reading)).Events).Kv.ModRevision);

        await SmallNode.UntilAsync(() => holding.Count(session => session.Evicted.IsCancellationRequested) >= holding.Count / 2);
        Assert.False(holding[0].Evicted.IsCancellationRequested);
        IWatchSession ended = holding.First(session => session.Evicted.IsCancellationRequested);
        EtcdException error = await Assert.ThrowsAsync<EtcdException>(
            () => ended.Responses.WaitToReadAsync(TestContext.Current.CancellationToken).AsTask().Soon());
        Assert.Equal(StatusCode.Unavailable, error.Error.Code);

        await CloseAsync([.. holding, reading]);
        Assert.Equal(0, share.UsedBytes);
    }

    private static async Task CloseAsync(IWatchSession[] sessions)
    {
        foreach (IWatchSession session in sessions)
        {
            await session.DisposeAsync();
        }
    }
}
