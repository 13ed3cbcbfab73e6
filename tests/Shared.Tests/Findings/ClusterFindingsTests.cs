using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Shared.Tests.Findings;

public sealed class ClusterFindingsTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_healthy_cluster_has_none(int members) => Assert.Empty(ClusterFindings.Of(Views.Cluster(members)));

    [Fact]
    public void A_lost_quorum_names_the_missing_members_and_their_last_contact()
    {
        Finding finding = Assert.Single(ClusterFindings.Of(
            Lose(Lose(Views.Cluster(3), 2), 3).With(1, member => member with { ObservedAt = member.ObservedAt.AddSeconds(14) })));
        Assert.Equal((FindingLevel.Error, "No quorum: writes wait"), (finding.Level, finding.Title));
        Assert.Equal("Writes need 2 of 3 voting members, and this node cannot reach infra1 (last seen 14 s ago), infra2 (last seen 14 s ago).", finding.Cause);
    }

    [Fact]
    public void One_missing_member_is_a_warning_with_the_effect_of_another_loss()
    {
        Finding finding = Assert.Single(ClusterFindings.Of(Lose(Views.Cluster(3), 2)));
        Assert.Equal((FindingLevel.Warning, "infra1 cannot be reached"), (finding.Level, finding.Title));
        Assert.EndsWith("if one more voting member fails, writes stop.", finding.Cause, StringComparison.Ordinal);
        Assert.EndsWith(
            "The others form a quorum.", Assert.Single(ClusterFindings.Of(Lose(Views.Cluster(5), 2))).Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "Too few of the others are seen to follow a leader, so writes may wait.")]
    [InlineData(5, "since infra2 is not seen to follow it. If one more fails, writes may stop.")]
    [InlineData(7, "The others form a quorum.")]
    public void A_member_that_answers_but_follows_no_leader_is_no_part_of_the_quorum(int members, string ending)
    {
        ClusterView view = Lose(Views.Cluster(members), 2).With(3, diverged => diverged with { Raft = diverged.Raft with { LeaderId = 0 } });
        Assert.EndsWith(ending, Assert.Single(ClusterFindings.Of(view)).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_learner_costs_no_quorum()
    {
        ClusterView view = Lose(Views.Cluster(2).With(2, member => member with { IsLearner = true }), 2);
        Assert.Equal(FindingLevel.Warning, Assert.Single(ClusterFindings.Of(view)).Level);
    }

    [Theory]
    [InlineData(5, 0)]
    [InlineData(15, 1)]
    public void A_member_that_never_connected_is_reported_after_a_delay(int secondsSinceStart, int findings)
    {
        ClusterView view = Lose(Views.Cluster(3), 2)
            .With(1, member => member with { StartedAt = member.ObservedAt - TimeSpan.FromSeconds(secondsSinceStart) })
            .With(2, member => member with { ObservedAt = DateTimeOffset.MinValue });
        Assert.Equal(findings, ClusterFindings.Of(view).Count);
        Assert.Single(ClusterFindings.Of(Lose(view, 3)), finding => finding.Cause.Contains("infra2 (last seen", StringComparison.Ordinal));
    }

    [Fact]
    public void An_election_is_a_finding()
    {
        ClusterView view = Views.Cluster(3).With(1, member => member with { Raft = member.Raft with { LeaderId = 0, Role = "candidate" } });
        Finding finding = Assert.Single(ClusterFindings.Of(view));
        Assert.Equal((FindingTopic.Election, "No leader: writes wait"), (finding.Topic, finding.Title));
    }

    [Theory]
    [InlineData(new ulong[] { 2, 3 }, "Writes need 2 of 3 voting members. This node has just started, and has not reached infra1, infra2 yet.")]
    [InlineData(new ulong[] { 3 }, "Enough members respond, but none of them is the leader.")]
    public void Just_after_a_start_only_members_that_were_seen_are_said_to_respond(ulong[] unseen, string cause)
    {
        ClusterView view = Views.Cluster(3)
            .With(1, member => member with { StartedAt = member.ObservedAt, Raft = member.Raft with { LeaderId = 0, Role = "candidate" } });
        view = unseen.Aggregate(view, (rest, id) => Lose(rest, id).With(id, member => member with { ObservedAt = DateTimeOffset.MinValue }));

        Assert.Equal(cause, Assert.Single(ClusterFindings.Of(view)).Cause);
    }

    [Fact]
    public void A_finding_with_the_ID_of_a_member_is_about_that_member_although_the_view_has_a_name()
    {
        var finding = new Finding(FindingLevel.Warning, FindingCodes.MemberLostData, "title", "cause", "step") { Subject = "3" };

        Assert.Equal("infra2", FindingEnds.FindSubject(finding, Views.Cluster(3))?.Name);
    }

    [Fact]
    public void Alarms_of_one_kind_are_one_finding_and_come_before_warnings()
    {
        ClusterView view = Lose(Views.Cluster(3), 3) with { Alarms = [new AlarmView(1, "NOSPACE"), new AlarmView(2, "NOSPACE")] };
        Assert.Equal(["No space: writes are refused", "infra2 cannot be reached"], ClusterFindings.Of(view).Select(finding => finding.Title));
        Assert.StartsWith("The alarm was raised by infra0, infra1.", ClusterFindings.Of(view)[0].Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void The_fence_of_a_takeover_is_not_reported_as_damage()
    {
        AlarmView fence = new(Fence.MemberId, "CORRUPT");
        Assert.Equal([Fence.Finding], ClusterFindings.Of(Views.Cluster(3) with { Alarms = [fence] }));

        IReadOnlyList<Finding> both = ClusterFindings.Of(Views.Cluster(3) with { Alarms = [fence, new AlarmView(2, "CORRUPT")] });
        Assert.Contains(Fence.Finding, both);
        Assert.Contains(both, finding => finding.Cause.StartsWith("The store of infra1 differs", StringComparison.Ordinal));
    }

    [Fact]
    public void Stores_without_an_agreeing_quorum_blame_no_member()
    {
        Finding finding = Assert.Single(ClusterFindings.Of(Views.Cluster(3) with { Alarms = [new AlarmView(0, "CORRUPT")] }));
        Assert.Contains("no quorum", finding.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_near_its_quota_is_a_finding()
    {
        ClusterView view = Views.Cluster(1).With(1, member => member with { Store = member.Store with { SizeInUseBytes = 81, QuotaBytes = 100 } });
        Assert.Equal("It uses 81 % of its quota. At 100 %, writes are refused.", Assert.Single(ClusterFindings.Of(view)).Cause);
        Assert.Empty(ClusterFindings.Of(Views.Cluster(1).With(1, member => member with { Store = member.Store with { SizeBytes = 99, SizeInUseBytes = 70, QuotaBytes = 100 } })));
        Assert.Empty(ClusterFindings.Of(Views.Cluster(1).With(1, member => member with { Store = member.Store with { SizeInUseBytes = 81, QuotaBytes = 0 } })));
    }

    [Theory]
    [InlineData((64L << 40) - 1, null)]
    [InlineData(64L << 40, FindingLevel.Warning)]
    [InlineData((120L << 40) - 1, FindingLevel.Warning)]
    [InlineData(120L << 40, FindingLevel.Error)]
    public void A_store_that_has_used_half_of_its_addresses_is_a_finding(long writtenBytes, FindingLevel? level)
    {
        ClusterView view = Views.Cluster(1).With(1, member => member with { Storage = member.Storage with { StoreWrittenBytes = writtenBytes } });
        Assert.Equal(level, ClusterFindings.Of(view).SingleOrDefault(finding => finding.Code == FindingCodes.AddressesRunOut)?.Level);
    }

    [Fact]
    public void A_nearly_full_disk_is_a_finding()
    {
        ClusterView view = Views.Cluster(1).With(1, member => member with { Storage = member.Storage with { DiskFreeBytes = 300 << 20 } });
        Assert.Equal(["The disk of infra0 is nearly full"], ClusterFindings.Of(view).Select(finding => finding.Title));
    }

    [Fact]
    public void Different_clocks_and_versions_are_findings()
    {
        ClusterView view = Views.Cluster(3)
            .With(2, member => member with { ClockAhead = TimeSpan.FromSeconds(-2.5) })
            .With(3, member => member with { Version = "0.2.0" });
        IReadOnlyList<Finding> findings = ClusterFindings.Of(view);
        Assert.Equal(["Clocks differ", "Members run different versions"], findings.Select(finding => finding.Title));
        Assert.Contains("infra1 is 2.5 s behind", findings[0].Cause, StringComparison.Ordinal);
        Assert.Equal("infra0, infra1: 0.1.0; infra2: 0.2.0.", findings[1].Cause);
    }

    private static ClusterView Lose(ClusterView view, ulong id) => view.With(id, member => member with { Reachable = false });
}
