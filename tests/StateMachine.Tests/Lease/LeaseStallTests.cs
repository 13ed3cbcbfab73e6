using WebEtcd.StateMachine.Lease;

namespace WebEtcd.StateMachine.Tests.Lease;

/// <summary>The grace after a stall. The revoker's last round is at 1 s, so its next one is due at 1.5 s.</summary>
public sealed class LeaseStallTests
{
    private const long RoundMs = 500;

    [Theory]
    [InlineData(100, 2499, 0)]
    [InlineData(100, 2500, 2)]
    [InlineData(1000, 3499, 0)]
    [InlineData(1000, 3500, 3)]
    [InlineData(1000, 600_000, 3)]
    [InlineData(5000, 11_499, 0)]
    [InlineData(5000, 11_500, 15)]
    public void Only_a_round_that_is_much_too_late_is_a_stall(long electionMs, long nowMs, long expectedSeconds)
    {
        Lessor lessor = Start(electionMs);
        Assert.Equal(expectedSeconds, lessor.Lookup(1, nowMs, withKeys: false)!.RemainingTtlSeconds);
        Assert.Equal(expectedSeconds > 0, Start(electionMs).Renew(1, nowMs).TtlSeconds > 0);
        Assert.Equal(expectedSeconds > 0, Round(Start(electionMs), nowMs).Count == 0);
    }

    [Fact]
    public void The_grace_counts_from_the_end_of_the_stall()
    {
        Lessor lessor = Start();
        Assert.False(lessor.Lookup(1, 5000, withKeys: false)!.IsExpired);
        for (long nowMs = 20_000; nowMs < 23_000; nowMs += RoundMs)
        {
            Assert.Empty(Round(lessor, nowMs));
        }

        Assert.Equal([1], Round(lessor, 23_000));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_second_stall_gives_a_grace_only_after_a_renewal(bool isRenewed)
    {
        Lessor lessor = Start();
        Assert.Empty(Round(lessor, 10_000));
        if (isRenewed)
        {
            lessor.Renew(1, 10_000);
        }

        Assert.Equal(isRenewed, Round(lessor, 20_000).Count == 0);
    }

    [Fact]
    public void A_stall_that_a_lease_outlasts_does_not_use_its_grace()
    {
        Lessor lessor = Start();
        lessor.Grant(2, 20, 1000, out _);
        Round(lessor, 10_000);
        Assert.DoesNotContain(2, Round(lessor, 30_000));
    }

    [Fact]
    public void A_lease_that_was_seen_expired_gets_no_grace()
    {
        Lessor lessor = Start();
        Assert.True(lessor.Lookup(1, 2001, withKeys: false)!.IsExpired);
        Assert.Equal(LeaseRenewalOutcome.RevocationIsLate, lessor.Renew(1, 10_000).Outcome);
        Assert.Equal([1], Round(lessor, 10_000));
    }

    [Fact]
    public void A_lease_that_expired_before_the_stall_gets_no_grace()
    {
        Lessor lessor = Start();

        // The revoker has a backlog, and does not reach the lease.
        lessor.BeginRound(2001, RoundMs);
        Assert.Equal([1], Round(lessor, 10_000));
    }

    [Fact]
    public void A_renewal_ends_the_grace()
    {
        Lessor lessor = Start(electionMs: 5000);
        Assert.Empty(Round(lessor, 20_000));
        lessor.Renew(1, 20_000);
        Assert.Empty(Round(lessor, 22_000));
        Assert.Equal([1], Round(lessor, 22_001));
    }

    [Fact]
    public void A_standby_keeps_its_leases_through_renewals_and_stalls()
    {
        Lessor lessor = Start();
        lessor.HoldExpiry();
        lessor.Renew(1, 1000);
        Assert.Empty(Round(lessor, 100_000));
        Assert.Empty(Round(lessor, 200_000));
        lessor.ReleaseExpiry(200_000);
        Assert.Equal([1], Round(lessor, 202_001));
    }

    [Fact]
    public void The_source_of_a_takeover_can_extend_an_expired_lease_beyond_its_ttl()
    {
        Lessor lessor = Start();
        Assert.Equal([1], Round(lessor, 2001));
        lessor.Extend(1, 60_000);
        Assert.False(lessor.AdmitExpiry(1));
        Assert.Equal(LeaseRenewalOutcome.Renewed, lessor.Renew(1, 2000).Outcome);
        Assert.Equal(58, lessor.Lookup(1, 2000, withKeys: false)!.RemainingTtlSeconds);
    }

    /// <summary>Lease 1 expires a millisecond after 2 s.</summary>
    private static Lessor Start(long electionMs = 1000)
    {
        var lessor = new Lessor(minTtlSeconds: 1, LeaseTimes.Of(electionMs));
        lessor.Promote(0, 0);
        lessor.Grant(1, 2, 0, out _);
        lessor.BeginRound(1000, RoundMs);
        return lessor;
    }

    private static List<long> Round(Lessor lessor, long nowMs)
    {
        List<long> ids = [];
        lessor.BeginRound(nowMs, RoundMs);
        lessor.TakeExpired(nowMs, 100, ids);
        return ids;
    }
}
