using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Shared.Tests.Findings;

public sealed class MissingMemberStepsTests
{
    private const string Reason = "its certificate is rejected: it was revoked";

    [Fact]
    public void A_member_whose_port_is_closed_is_told_to_start_unless_its_log_names_damage()
    {
        Finding finding = Assert.Single(ClusterFindings.Of(Lose(Views.Cluster(3), 3, link => link with { IsPortClosed = true })));
        Assert.StartsWith(
            "If the last log lines of a stopped member report damaged data, follow the steps in that log. "
                + "Otherwise start the member again with its data.",
            finding.NextStep,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true, true)]
    [InlineData("infra2", true, false)]
    [InlineData("", false, false)]
    public void A_member_that_was_added_and_never_started_gets_its_command(string name, bool isNeverSeen, bool hasCommand)
    {
        ClusterView view = Lose(Views.Cluster(3), 3, link => link with { IsPortClosed = true })
            .With(3, member => member with { Name = name, ObservedAt = isNeverSeen ? DateTimeOffset.MinValue : member.ObservedAt });
        string step = Assert.Single(ClusterFindings.Of(view)).NextStep;
        Assert.Equal(hasCommand, step.Contains("--initial-cluster-state=existing", StringComparison.Ordinal));
        Assert.Equal(!hasCommand, step.Contains("again with its data", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, true)]
    public void A_member_that_has_reported_damage_is_told_to_start_only_with_join(int clusterSize, bool isToldToStart)
    {
        ClusterView view = Lose(Views.Cluster(3), 3, link => link with { IsPortClosed = true })
            .With(3, member => member with { ClusterSize = clusterSize, Storage = member.Storage with { Damage = "META at offset 0" } });
        Finding finding = ClusterFindings.Of(view).Single(finding => finding.Code == FindingCodes.MemberUnreachable);
        Assert.Equal(isToldToStart, finding.NextStep.Contains("start the member again", StringComparison.Ordinal));
    }

    [Fact]
    public void A_member_whose_release_is_too_old_gets_one_finding_and_is_not_told_to_start()
    {
        static LinkView TooOld(LinkView link) => link with { IsReleaseTooOld = true, Rejection = "it runs release 0.1.0" };

        Finding finding = Assert.Single(ClusterFindings.Of(Lose(Views.Cluster(3), 3, TooOld)));
        Assert.Equal((FindingCodes.MemberReleaseTooOld, "This node refuses infra2: it runs release 0.1.0."), (finding.Code, finding.Cause));
        Assert.StartsWith("Stop it, and start it with this release.", finding.NextStep, StringComparison.Ordinal);

        Finding[] withoutQuorum = [.. ClusterFindings.Of(Lose(Lose(Views.Cluster(3), 3, TooOld), 2, TooOld))];
        Assert.Equal(2, withoutQuorum.Count(other => other.Code == FindingCodes.MemberReleaseTooOld));
        Assert.Equal("Stop infra1, and start it with this release.", withoutQuorum.Single(other => other.Code == FindingCodes.NoQuorum).FirstStep);
    }

    [Fact]
    public void A_silent_member_may_run()
    {
        Finding finding = Assert.Single(ClusterFindings.Of(Lose(Views.Cluster(3), 3, link => link)));
        Assert.StartsWith("Check whether the member is running.", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_answers_is_neither_started_nor_emptied()
    {
        Finding finding = Assert.Single(ClusterFindings.Of(Lose(Views.Cluster(3), 3, link => link with { Rejection = Reason })));
        Assert.Equal($"A process answers at the peer URL of infra2, but there is no connection: {Reason}. Its log may say more.", finding.NextStep);
        Assert.Empty(finding.MembersToStart);
    }

    [Fact]
    public void A_member_that_another_one_reaches_runs()
    {
        ClusterView view = Lose(Views.Cluster(3), 3, link => link).With(2, member => member with { Links = [Views.Link(3, member.ObservedAt)] });
        Assert.StartsWith(
            "infra2 is running, since infra1 reaches it.", Assert.Single(ClusterFindings.Of(view)).NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(Reason, false)]
    public void A_forced_start_is_no_way_out_while_a_missing_member_runs(string rejection, bool isOffered)
    {
        ClusterView view = Lose(Lose(Views.Cluster(3), 2, link => link with { IsPortClosed = true }), 3, link => link with { Rejection = rejection });
        Finding finding = Assert.Single(ClusterFindings.Of(view));
        Assert.Equal(isOffered, finding.NextStep.Contains("--force-new-cluster", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "closed", "Start infra2.")]
    [InlineData("", "silent", "Check whether infra2 is running.")]
    [InlineData("", "rejects", "Read in the log of infra2 why the connection fails.")]
    [InlineData("", "witnessed", "Repair the network between infra2 and this node.")]
    [InlineData("", "connected", "Check the disk, the CPU usage and the log of infra2.")]
    [InlineData("", "damaged", "Follow the steps in the finding about the damaged data of infra2.")]
    [InlineData("closed", "closed", "Start infra1 and infra2.")]
    [InlineData("silent", "closed", "Start infra2.")]
    [InlineData("closed", "damaged", "Start infra1.")]
    [InlineData("silent", "silent", "Check whether infra1 and infra2 are running.")]
    [InlineData("closed", "rejects", "Read in the log of infra2 why the connection fails.")]
    public void The_first_step_is_one_action_and_starts_no_member_that_runs(string second, string third, string step)
    {
        ClusterView view = Fail(Fail(Views.Cluster(3), 2, second), 3, third);
        FindingCode code = second.Length == 0 ? FindingCodes.MemberUnreachable : FindingCodes.NoQuorum;
        Assert.Equal(step, ClusterFindings.Of(view).Single(finding => finding.Code == code).FirstStep);

        static ClusterView Fail(ClusterView view, ulong id, string how) => how switch
        {
            "closed" => Lose(view, id, link => link with { IsPortClosed = true }),
            "silent" => Lose(view, id, link => link),
            "rejects" => Lose(view, id, link => link with { Rejection = Reason }),
            "witnessed" => Fail(view, id, "closed").With(2, member => member with { Links = [Views.Link(id, member.ObservedAt)] }),
            "connected" => Fail(view, id, "silent").With(1, member => member with { Links = [Views.Link(id, member.ObservedAt)] }),
            "damaged" => Fail(view, id, "closed").With(id, member => member with { Storage = member.Storage with { Damage = "META" } }),
            _ => view,
        };
    }

    [Theory]
    [InlineData(2, "", null)]
    [InlineData(3, "", "has sent it 3 snapshots in a row. A member gets a snapshot when it needs entries")]
    [InlineData(4, "no space left", "The last one failed: no space left.")]
    public void Repeated_snapshots_are_a_finding_on_the_receiver_too(int count, string failure, string? cause)
    {
        ClusterView view = Views.Cluster(3).With(1, leader => leader with
        {
            Links = [Views.Link(3, leader.ObservedAt) with { SnapshotsInARow = count, SnapshotFailure = failure }],
        });
        foreach (ulong serving in new ulong[] { 1, 3 })
        {
            Finding? finding = ClusterFindings.Of(view with { ServingMemberId = serving }).SingleOrDefault();
            Assert.Equal(cause is null ? null : "infra2", finding?.Subject);
            Assert.Contains(cause ?? "", finding?.Cause ?? "", StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(60, false)]
    public void Repeated_snapshots_need_a_recent_report_of_the_leader_but_no_quorum(int ageSeconds, bool isFound)
    {
        ClusterView view = (Views.Cluster(2) with { ServingMemberId = 2 }).With(1, leader => leader with
        {
            ObservedAt = leader.ObservedAt.AddSeconds(-ageSeconds),
            Raft = leader.Raft with { Progress = [new ProgressView { MemberId = 2, State = "snapshot" }] },
            Links = [Views.Link(2, leader.ObservedAt) with { SnapshotsInARow = 3 }],
        });
        Assert.Equal(isFound, ClusterFindings.Of(view).Any(finding => finding.Code == FindingCodes.SnapshotsRepeat));
    }

    /// <summary>No member has a connection to the lost one.</summary>
    private static ClusterView Lose(ClusterView view, ulong id, Func<LinkView, LinkView> failure) => view with
    {
        Members =
        [
            .. view.Members.Select(member => member with
            {
                Reachable = member.Reachable && member.MemberId != id,
                Links = [.. member.Links.Select(link => link.MemberId == id ? failure(link with { IsConnected = false }) : link)],
            }),
        ],
    };
}
