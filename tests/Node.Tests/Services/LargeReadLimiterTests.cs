using System.Diagnostics;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

public sealed class LargeReadLimiterTests
{
    [Fact]
    public async Task An_idle_response_loses_its_slot_when_all_are_taken()
    {
        using var limiter = new LargeReadLimiter(TimeProvider.System, new WriteDelay(), slots: 2, TimeSpan.Zero);
        using LargeReadSlot moving = await limiter.TakeSlotAsync(CancellationToken.None);
        LargeReadSlot stalled = await limiter.TakeSlotAsync(CancellationToken.None);
        await limiter.BeginTurnAsync(stalled);
        limiter.End();
        await limiter.BeginTurnAsync(moving);
        limiter.End();
        Task<LargeReadSlot> next = limiter.TakeSlotAsync(CancellationToken.None).AsTask();
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (stalled.Cancellation.Register(ended.SetResult))
        {
            await ended.Task.Soon();
        }

        Assert.True(stalled.IsEnded);
        stalled.Dispose();
        using LargeReadSlot taken = await next.Soon();
        Assert.False(taken.Cancellation.IsCancellationRequested);
    }

    [Fact]
    public async Task Active_responses_keep_their_slots_and_others_wait()
    {
        using var limiter = new LargeReadLimiter(TimeProvider.System, new WriteDelay(), slots: 1, TimeSpan.FromDays(1));
        LargeReadSlot first = await limiter.TakeSlotAsync(CancellationToken.None);
        await limiter.BeginTurnAsync(first);
        limiter.End();
        Task<LargeReadSlot> next = limiter.TakeSlotAsync(CancellationToken.None).AsTask();
        Assert.False(next.IsCompleted);
        Assert.False(first.IsEnded);
        first.Dispose();
        (await next.Soon()).Dispose();
    }

    [Fact]
    public async Task A_cancelled_call_stops_waiting_for_a_slot()
    {
        using var limiter = new LargeReadLimiter(TimeProvider.System, new WriteDelay(), slots: 1, TimeSpan.FromDays(1));
        using LargeReadSlot first = await limiter.TakeSlotAsync(CancellationToken.None);
        using var call = new CancellationTokenSource();
        Task<LargeReadSlot> next = limiter.TakeSlotAsync(call.Token).AsTask();
        await call.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next.Soon());
    }

    [Fact]
    public async Task A_turn_begins_with_a_pause_only_while_writes_are_late()
    {
        var time = new SteppedTime();
        var writes = new WriteDelay();
        using var limiter = new LargeReadLimiter(time, writes);
        using LargeReadSlot slot = await limiter.TakeSlotAsync(CancellationToken.None);
        writes.Record(registeredAt: 0, appliedAt: 0);
        Assert.True(limiter.BeginTurnAsync(slot).IsCompletedSuccessfully);
        limiter.End();

        writes.Record(registeredAt: -Stopwatch.Frequency, appliedAt: 0);
        Task turn = limiter.BeginTurnAsync(slot);
        Assert.False(turn.IsCompleted);

        // Writes are still late, but the response must advance.
        time.Advance(TimeSpan.FromMilliseconds(1));
        await turn.Soon();
    }
}
