using WebEtcd.Node.Services.Leases;
using WebEtcd.Peers;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

public sealed class ForwardingLimiterTests
{
    private readonly ForwardingLimiter _limiter = ForwardingLimiter.ForLeader();

    [Fact]
    public void All_streams_together_stay_at_half_the_call_limit_of_a_leader()
    {
        int taken = Enumerable.Range(0, 100).Sum(_ => Take(new CallContext(), 50).Count(turn => turn.IsCompleted));
        Assert.Equal(new PeerTransportOptions().MaxCallsInFlight / 2, taken);
    }

    [Fact]
    public void A_stream_whose_responses_hang_leaves_slots_for_others()
    {
        Assert.InRange(Take(new CallContext(), 5000).Count(turn => turn.IsCompleted), 400, 420);
        Assert.All(Take(new CallContext(), 50), turn => Assert.True(turn.IsCompleted));
    }

    [Fact]
    public async Task Waiting_streams_take_turns()
    {
        CallContext[] holders = Fill();
        CallContext busy = new();
        Task[] many = Take(busy, 100);
        Task single = Take(new CallContext(), 1)[0];

        _limiter.Release(holders[0]);
        await many[0].Soon();
        _limiter.Release(busy);
        await single.Soon();
        Assert.False(many[1].IsCompleted);
    }

    [Fact]
    public async Task A_canceled_stream_takes_no_slot()
    {
        CallContext[] holders = Fill();
        using var leaving = new CancellationTokenSource();
        Task[] canceled = Take(new CallContext { Cancellation = leaving.Token }, 10);
        Task next = Take(new CallContext(), 1)[0];
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(canceled).Soon());

        _limiter.Release(holders[0]);
        await next.Soon();
        _limiter.Release(holders[1]);
        Assert.True(Take(new CallContext(), 1)[0].IsCompleted);
    }

    [Fact]
    public async Task A_limit_for_each_stream_holds_back_no_other_stream()
    {
        var limiter = new ForwardingLimiter(maxSlots: int.MaxValue, maxSlotsPerStream: 1);
        CallContext stream = new();
        await limiter.TakeAsync(stream);
        Task second = limiter.TakeAsync(stream).AsTask();
        Assert.False(second.IsCompleted);
        Assert.True(limiter.TakeAsync(new CallContext()).AsTask().IsCompleted);

        limiter.Release(stream);
        await second.Soon();
    }

    private CallContext[] Fill()
    {
        CallContext[] holders = [.. Enumerable.Range(0, ForwardingLimiter.MaxCallsToLeader).Select(_ => new CallContext())];
        Assert.All(holders, holder => Assert.True(Take(holder, 1)[0].IsCompleted));
        return holders;
    }

    private Task[] Take(CallContext stream, int count) => [.. Enumerable.Range(0, count).Select(_ => _limiter.TakeAsync(stream).AsTask())];
}
