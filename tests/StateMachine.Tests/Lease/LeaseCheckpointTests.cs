using WebEtcd.StateMachine.Lease;
using WebEtcd.Testing.State;

namespace WebEtcd.StateMachine.Tests.Lease;

/// <summary>Which remaining times the leader records, and when.</summary>
public sealed class LeaseCheckpointTests
{
    private const long Interval = 5 * 60 * 1000;

    private readonly Lessor _lessor = TestState.CreateLessor(minTtlSeconds: 1);

    public LeaseCheckpointTests()
    {
        _lessor.Promote(0, nowMs: 0);
        Grant(1, nowMs: 0);
    }

    [Theory]
    [InlineData(Interval - 1, "")]
    [InlineData(Interval, "1:701")]
    [InlineData(Interval + 1, "1:700")]
    [InlineData(Interval + 1000, "1:700")]
    [InlineData(Interval + 1001, "1:699")]
    [InlineData(1_000_000, "1:1")]
    [InlineData(1_000_001, "")]
    public void A_checkpoint_never_shortens_a_lease_or_revives_one(long nowMs, string expected) => Assert.Equal(expected, Take(nowMs));

    [Theory]
    [InlineData(1000, "2:702")]
    [InlineData(1001, "1:999")]
    public void A_lease_with_its_full_time_leaves_its_place_in_the_entry_to_the_next(long renewedAgoMs, string expected)
    {
        Assert.Null(_lessor.Grant(2, 1001, nowMs: 1, out _));
        _lessor.Renew(1, Interval + 1 - renewedAgoMs);

        Assert.Equal(expected, Take(Interval + 1, limit: 1));
        Assert.Contains("1:", Take((2 * Interval) + 1), StringComparison.Ordinal);
    }

    [Fact]
    public void A_revoked_lease_does_not_pass_its_turn_to_a_new_one_with_its_id()
    {
        Grant(2, nowMs: 1000);
        Grant(3, nowMs: 2000);
        _lessor.Revoke(2, out _);
        Grant(2, nowMs: 3000);

        Assert.Equal("1:698 3:700", Take(Interval + 2001));
        Assert.Equal("2:700", Take(Interval + 3001));
    }

    [Fact]
    public void A_lease_near_its_end_gets_checkpoints_again_after_a_renewal()
    {
        Assert.Equal("1:200", Take(800_001));
        _lessor.Checkpoint(1, 0);
        _lessor.Renew(1, 900_000);
        _lessor.Renew(1, 901_000);

        Assert.Equal("", Take(900_000 + Interval - 1));
        Assert.Equal("1:700", Take(901_001 + Interval));
    }

    [Fact]
    public void A_new_term_of_the_leader_begins_a_new_interval()
    {
        Grant(2, nowMs: 0);
        _lessor.Demote();
        _lessor.Revoke(2, out _);
        _lessor.Promote(0, nowMs: 5000);

        Assert.Equal("", Take(Interval));
        Assert.Equal("1:700", Take(Interval + 5001));
    }

    [Fact]
    public void A_lease_of_exactly_one_interval_gets_no_checkpoint()
    {
        _lessor.Revoke(1, out _);
        _lessor.Grant(2, Interval / 1000, nowMs: 0, out _);

        Assert.Equal("", Take(Interval));
    }

    private void Grant(long id, long nowMs) => Assert.Null(_lessor.Grant(id, 1000, nowMs, out _));

    private string Take(long nowMs, int limit = 10)
    {
        List<LeaseRecord> due = [];
        int count = _lessor.TakeDueCheckpoints(nowMs, limit, due);
        Assert.Equal(due.Count, count);
        return string.Join(' ', due.Select(lease => $"{lease.Id}:{lease.RemainingTtlSeconds}"));
    }
}
