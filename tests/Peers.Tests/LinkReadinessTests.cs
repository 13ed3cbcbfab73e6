using Microsoft.Extensions.Time.Testing;

namespace WebEtcd.Peers.Tests;

public sealed class LinkReadinessTests
{
    private static readonly PeerLinkView s_linked = new(2, true, default, null, null, 0, null, null) { HasName = true, Inbound = InboundState.Open };
    private static readonly PeerLinkView s_oneWay = s_linked with { Inbound = InboundState.None };
    private static readonly PeerLinkView s_silent = s_oneWay with { IsConnected = false, Failure = new DialFailure(DialOutcome.NoAnswer, "") };

    [Theory]
    [InlineData("linked", false)]
    [InlineData("has not called back", true)]
    [InlineData("has only called", true)]
    [InlineData("not yet dialed", true)]
    [InlineData("rejects the certificate", true)]
    [InlineData("silent", false)]
    [InlineData("port closed", false)]
    [InlineData("without a name", false)]
    public void A_voter_is_awaited_if_it_may_run_behind_an_old_name(string state, bool isAwaited)
    {
        var rejection = new DialFailure(DialOutcome.Rejected, "") { Certificate = new ShownCertificate("", default, default) };
        PeerLinkView leader = s_linked with { MemberId = 3, Inbound = InboundState.Open };
        PeerLinkView voter = state switch
        {
            "has not called back" => s_oneWay,
            "has only called" => s_silent with { Inbound = InboundState.Open },
            "not yet dialed" => s_silent with { Failure = null },
            "rejects the certificate" => s_silent with { Failure = rejection },
            "silent" => s_silent,
            "port closed" => s_silent with { Failure = new DialFailure(DialOutcome.PortClosed, "") },
            "without a name" => s_oneWay with { HasName = false },
            _ => s_linked,
        };
        ulong[] expected = isAwaited ? [2] : [];
        Assert.Equal(expected, new LinkReadiness(new FakeTimeProvider()).FindAwaited([leader, voter]));
    }

    [Fact]
    public void The_wait_has_a_limit()
    {
        var time = new FakeTimeProvider();
        var readiness = new LinkReadiness(time);
        time.SetUtcNow(time.Start + LinkReadiness.MaxWait - TimeSpan.FromSeconds(1));
        Assert.Single(readiness.FindAwaited([s_oneWay]));
        time.SetUtcNow(time.Start + LinkReadiness.MaxWait);
        Assert.Empty(readiness.FindAwaited([s_oneWay]));
    }

    [Fact]
    public void The_restart_of_the_next_member_leaves_this_one_ready()
    {
        var readiness = new LinkReadiness(new FakeTimeProvider());
        Assert.Empty(readiness.FindAwaited([s_linked]));
        Assert.Empty(readiness.FindAwaited([s_oneWay]));
    }
}
