using WebEtcd.Node.Memory;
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
    [Trait(Gate.Trait, Gate.Only)]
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
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Stalled_streams_are_ended_for_one_that_waits_but_a_slow_one_is_not()
    {
        await using AuthNode node = await SmallNode.StartAsync(_time);
        MemoryShare share = node.Get<MemoryBudget>().Events;
        List<IWatchSession> holding = await FillShareAsync(node);

        _time.Advance(WatchSessions.UrgentStallTime);
        holding[0].MarkProgress();
        await using IWatchSession reading = await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes("live") });
        long revision = await SmallNode.PutAsync(node, "live");
        Task<WatchResponse> next = SmallNode.NextAsync(reading);
        await RunTurnsAsync(next);
        Assert.Equal(revision, Assert.Single((await next).Events).Kv.ModRevision);

        await SmallNode.UntilAsync(() => holding.Count(session => session.Evicted.IsCancellationRequested) >= holding.Count / 2);
        Assert.False(holding[0].Evicted.IsCancellationRequested);
        IWatchSession ended = holding.First(session => session.Evicted.IsCancellationRequested);
        EtcdException error = await Assert.ThrowsAsync<EtcdException>(
            () => ended.Responses.WaitToReadAsync(TestContext.Current.CancellationToken).AsTask().Soon());
        Assert.Equal(StatusCode.Unavailable, error.Error.Code);

        await CloseAsync([.. holding, reading]);
        Assert.Equal(0, share.UsedBytes);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_pause_of_the_member_streams_are_ended_only_if_they_do_not_move_in_their_turn(bool moves)
    {
        await using AuthNode node = await SmallNode.StartAsync(_time);
        List<IWatchSession> holding = await FillShareAsync(node);
        _time.Advance(WatchSessions.UrgentStallTime);

        Task eviction = node.Get<WatchSessions>().EvictStalledAsync();
        if (moves)
        {
            holding.ForEach(session => session.MarkProgress());
        }

        // A second pause does not undo their progress.
        _time.Advance(WatchSessions.UrgentStallTime);
        await RunTurnsAsync(eviction);

        Assert.Equal(!moves, holding.Any(session => session.Evicted.IsCancellationRequested));
        await CloseAsync([.. holding]);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(-1, false)]
    [InlineData(0, true)]
    public async Task The_turns_do_not_count_towards_a_stall(int offsetMs, bool isEnded)
    {
        await using AuthNode node = await SmallNode.StartAsync(_time);
        List<IWatchSession> holding = await FillShareAsync(node);
        _time.Advance(WatchSessions.UrgentStallTime + TimeSpan.FromMilliseconds(offsetMs));
        long start = _time.GetTimestamp();

        await RunTurnsAsync(node.Get<WatchSessions>().EvictStalledAsync());

        Assert.InRange(_time.GetElapsedTime(start), TimeSpan.FromMilliseconds(100), TimeSpan.MaxValue);
        Assert.Equal(isEnded, holding.Any(session => session.Evicted.IsCancellationRequested));
        await CloseAsync([.. holding]);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_stream_that_moves_while_others_are_being_ended_stays()
    {
        await using AuthNode node = await SmallNode.StartAsync(_time);
        List<IWatchSession> holding = await FillShareAsync(node);
        _time.Advance(WatchSessions.UrgentStallTime);
        _time.OnRead = () =>
        {
            if (holding.Any(session => session.Evicted.IsCancellationRequested))
            {
                _time.OnRead = null;
                holding.ForEach(session => session.MarkProgress());
            }
        };

        await RunTurnsAsync(node.Get<WatchSessions>().EvictStalledAsync());

        // The clock is next read in the middle of the second stream's check.
        Assert.InRange(holding.Count(session => session.Evicted.IsCancellationRequested), 1, 2);
        await CloseAsync([.. holding]);
    }

    /// <summary>Opens streams that each hold another event unread, until the share is used up.</summary>
    private static async Task<List<IWatchSession>> FillShareAsync(AuthNode node)
    {
        MemoryShare share = node.Get<MemoryBudget>().Events;
        List<IWatchSession> holding = [];
        for (int i = 0; share.UsedBytes < share.LimitBytes; i++)
        {
            holding.Add(await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes($"k{i}") }));
            await SmallNode.PutAsync(node, $"k{i}");
        }

        return holding;
    }

    /// <summary>Moves the clock only while an eviction waits for it, until the task is complete.</summary>
    private async Task RunTurnsAsync(Task task)
    {
        await SmallNode.UntilAsync(() =>
        {
            _time.Advance(_time.TimerCount > 0 ? StallGrace.TurnInterval : TimeSpan.Zero);
            return task.IsCompleted;
        });
        await task;
    }

    private static async Task CloseAsync(IWatchSession[] sessions)
    {
        foreach (IWatchSession session in sessions)
        {
            await session.DisposeAsync();
        }
    }
}
