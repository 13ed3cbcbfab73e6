using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Memory;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Pacing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

public sealed class LargeReadLimiterTests : IDisposable
{
    private readonly SteppedTime _time = new();
    private readonly MemoryShare _share = new("responses", 2 * LargeReadSlot.BytesFor(0));
    private readonly LargeReadLimiter _limiter;

    public LargeReadLimiterTests() => _limiter = new LargeReadLimiter(new WritePressure(_time), new ClientBuffers(_share, _time));

    public void Dispose() => _limiter.Dispose();

    [Fact]
    public async Task Only_a_stalled_response_loses_its_slot_and_only_when_another_waits()
    {
        using LargeReadSlot moving = await _limiter.TakeSlotAsync(CancellationToken.None);
        LargeReadSlot stalled = await _limiter.TakeSlotAsync(CancellationToken.None);
        _time.Advance(ClientBuffers.StallTime);
        await _limiter.BeginTurnAsync(moving);
        _limiter.End();
        Assert.False(stalled.IsEnded);

        Task<LargeReadSlot> next = _limiter.TakeSlotAsync(CancellationToken.None).AsTask();
        await SmallNode.PassGraceAsync(_time);
        await SmallNode.UntilAsync(() => stalled.Cancellation.IsCancellationRequested);
        Assert.Equal((true, true, false), (stalled.IsEnded, stalled.Cancellation.IsCancellationRequested, moving.IsEnded));
        Assert.False(next.IsCompleted);
        stalled.Dispose();
        using LargeReadSlot taken = await next.Soon();
        Assert.False(taken.Cancellation.IsCancellationRequested);
    }

    [Fact]
    public async Task A_piece_with_a_large_value_is_counted_and_a_cancelled_call_stops_waiting()
    {
        LargeReadSlot first = await _limiter.TakeSlotAsync(CancellationToken.None);
        first.Fit(1 << 20);
        using var call = new CancellationTokenSource();
        Task<LargeReadSlot> next = _limiter.TakeSlotAsync(call.Token).AsTask();
        await call.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next.Soon());
        first.Dispose();
        Assert.Equal(0, _share.UsedBytes);
    }

    [Fact]
    public async Task A_turn_begins_with_a_pause_only_while_writes_are_late()
    {
        using LargeReadSlot slot = await _limiter.TakeSlotAsync(CancellationToken.None);
        _limiter.Pressure.RecordWrite(TimeSpan.Zero);
        Assert.True(_limiter.BeginTurnAsync(slot).IsCompletedSuccessfully);
        _limiter.End();

        _limiter.Pressure.RecordWrite(TimeSpan.FromSeconds(1));
        Task turn = _limiter.BeginTurnAsync(slot);
        Assert.False(turn.IsCompleted);

        // Writes are still late, but the response must advance.
        _time.Advance(TimeSpan.FromMilliseconds(1));
        await turn.Soon();
    }
}
