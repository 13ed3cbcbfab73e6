using Microsoft.Extensions.Time.Testing;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Pacing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class LeaderPresenceTests
{
    /// <summary>So long that only the test's clock lets it pass.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _clock = new();
    private readonly ConsensusState _state;

    public LeaderPresenceTests() =>
        _state = new ConsensusState(new MonotonicClock(_clock), (int)ElectionTimeout.TotalMilliseconds, new WritePressure(_clock));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_call_waits_for_the_end_of_a_handover()
    {
        _state.LeaderId = 1;
        _clock.Advance(10 * ElectionTimeout);
        _state.LeaderId = 0;

        Task<bool> call = _state.Leader.WaitAsync(Cancellation).AsTask();
        Assert.Equal((false, false), (call.IsCompleted, _state.Leader.IsLost));
        _state.LeaderId = 2;

        Assert.True(await call.Soon());
    }

    [Fact]
    public async Task The_leader_is_lost_after_three_election_timeouts_although_the_member_campaigns_meanwhile()
    {
        _state.LeaderId = 1;
        for (int i = 0; i < 3; i++)
        {
            _state.LeaderId = 0;
            Assert.False(_state.Leader.IsLost);
            _clock.Advance(ElectionTimeout);
        }

        Assert.Equal((true, false), (_state.Leader.IsLost, await _state.Leader.WaitAsync(Cancellation)));
        _state.LeaderId = 2;
        Assert.Equal((false, true), (_state.Leader.IsLost, await _state.Leader.WaitAsync(Cancellation)));
    }

    [Fact]
    public void A_long_start_does_not_count()
    {
        _clock.Advance(10 * ElectionTimeout);

        _state.Leader.CountFromNow();

        Assert.False(_state.Leader.IsLost);
        _clock.Advance(3 * ElectionTimeout);
        Assert.True(_state.Leader.IsLost);
    }

    [Fact]
    public async Task A_wait_ends_with_its_time_or_with_its_call()
    {
        Assert.False(await new LeaderPresence(TimeProvider.System, TimeSpan.FromMilliseconds(10)).WaitAsync(Cancellation).AsTask().Soon());

        using var call = new CancellationTokenSource();
        Task<bool> wait = _state.Leader.WaitAsync(call.Token).AsTask();
        await call.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait.Soon());
    }
}
