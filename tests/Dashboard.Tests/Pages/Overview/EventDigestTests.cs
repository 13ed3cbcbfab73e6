using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Overview;

public sealed class EventDigestTests
{
    private const string Founded = "infra0, infra1 and infra2 started (infra0 became leader)";

    [Fact]
    public void The_founding_of_a_cluster_is_one_line()
    {
        ElectionScript script = new ElectionScript().Add(1, ClusterEventKind.MemberAdded, 0, 2).Founding().At(60_000);
        for (int i = 0; i < 300; i++)
        {
            script.Add(1, ClusterEventKind.CheckpointTaken, 1, 0);
        }

        Assert.Equal([Founded], Tell(script.Events, leader: 1));
    }

    [Theory]
    [InlineData(60_800, 2)]
    [InlineData(60_600, 1)]
    public void Outages_are_one_line_only_if_they_overlap(int secondStopMs, int lines)
    {
        ElectionScript script = new ElectionScript().Founding().At(60_000).Stopping(2).At(secondStopMs).Stopping(3).At(60_700).Started(2).At(61_500).Started(3);
        Assert.Equal(lines, Tell(script.Events, leader: 1).Count(line => line.Contains(" down for ", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_bootstrap_does_not_repeat_the_start() =>
        Assert.Equal([Founded], Tell(new ElectionScript().Add(1, ClusterEventKind.JoinStep, 0, 0).Founding().Events, leader: 1));

    [Fact]
    public void Defragmentations_fold_only_if_they_have_freed_the_same()
    {
        string[] texts = ["freed 6 MiB", "freed 0 bytes", "freed 0 bytes"];
        ClusterEvent[] events = [.. texts.Select((text, i) => Views.Happened(i + 1, ClusterEventKind.Defragmented, text, Views.Start.AddSeconds(i)))];
        Assert.Equal(["freed 0 bytes", "freed 6 MiB"], EventDigest.Important(Led(events, leader: 1), Views.Start.AddHours(1)).Select(line => line.Text));
    }

    [Fact]
    public void A_handover_is_one_line_that_links_to_its_election()
    {
        ElectionScript script = new ElectionScript().Founding().At(59_999).Add(1, ClusterEventKind.SlowDiskHandover, 1, 3).Transfer(60_000);
        Assert.Equal(["infra0 handed leadership to infra2 (the disk of infra0 was slow)", Founded], Tell(script.Events, leader: 3));
        Assert.Equal("ui/cluster?term=2", EventDigest.Important(Led(script.Events, 3), Views.Start.AddHours(1))[0].Link);
    }

    [Fact]
    public void Members_named_after_hosts_have_short_names()
    {
        ElectionScript script = new ElectionScript().Founding().At(59_999).Add(1, ClusterEventKind.SlowDiskHandover, 1, 3).Transfer(60_000);
        ClusterView view = CloudHosts.Rename(Led(script.Events, leader: 3));
        Incident handover = EventDigest.Important(view, Views.Start.AddHours(1))[0];
        Assert.Equal("ip-10-0-1-17 handed leadership to ip-10-0-3-17", handover.Text);
        Assert.Equal("the disk of ip-10-0-1-17 was slow", handover.Note);
        Assert.All(EventDigest.All(view), line => Assert.DoesNotContain(CloudHosts.Domain, line.Text + line.Note, StringComparison.Ordinal));
    }

    [Fact]
    public void A_handover_for_distance_names_its_cause()
    {
        ElectionScript script = new ElectionScript().Founding().At(59_999).Add(1, ClusterEventKind.DistanceHandover, 1, 3).Transfer(60_000);
        Assert.Equal(["infra0 handed leadership to infra2 (infra0 was far from the other voters)", Founded], Tell(script.Events, leader: 3));
    }

    [Fact]
    public void A_killed_leader_is_one_line_before_and_after_its_restart()
    {
        ElectionScript script = new ElectionScript().Founding().KillOfLeader(60_000).At(60_500).Misses(2, 1).Misses(3, 1);
        Assert.Equal(
            ["infra1 replaced infra0 as leader (no leader for 1.2 s · infra0 is unreachable)", Founded],
            Tell(script.Events, leader: 2, unreachable: 1));

        script.At(90_500).Started(1).At(90_700).Enters(1, 2, 2).Follows(1, 2, 2).At(91_000).Finds(2, 1).Finds(3, 1);
        Assert.Equal(["infra1 replaced infra0 as leader (no leader for 1.2 s · infra0 was down for 30 s)", Founded], Tell(script.Events, leader: 2));
    }

    [Fact]
    public void An_election_after_a_start_is_a_warning_if_it_ends_a_time_without_a_leader()
    {
        ElectionScript script = new ElectionScript().Founding()
            .At(50_000).Misses(2, 3).At(60_000).TimesOut(2, 2, 1, 1200, 1, 3).At(60_500).Misses(2, 1)
            .At(78_000).Started(3).Finds(2, 3)
            .At(79_000).Campaigns(2, 2, asked: [1, 3]).Grants(3, 2, 2).Hears(2, 3, 2).Leads(2, 2).Follows(3, 2, 2);
        Incident[] elections = [.. EventDigest.Important(Led(script.Events, leader: 2, unreachable: 1), Views.Start.AddHours(1))
            .Where(incident => incident.IsElection)];
        Assert.Equal([IncidentWeight.Warn, IncidentWeight.Plain], elections.Select(incident => incident.Weight));
        Assert.StartsWith("infra2 was down", elections[0].Text, StringComparison.Ordinal);
        Assert.Equal("no leader for 20 s · infra1 became leader", elections[0].Note);
    }

    [Fact]
    public void The_restart_of_a_single_member_is_no_warning()
    {
        ElectionScript script = new ElectionScript().Started(1).Campaigns(1, 1).Leads(1, 1)
            .At(60_000).Stopping(1).At(80_000).Started(1).At(80_100).Campaigns(1, 2).Leads(1, 2);
        ClusterView view = Views.Cluster(1) with { RecentEvents = [.. script.Events] };
        Incident restart = EventDigest.Important(view, Views.Start.AddHours(1))[0];
        Assert.Equal(("infra0 was down for 20 s", "", IncidentWeight.Plain), (restart.Text, restart.Note, restart.Weight));
    }

    [Fact]
    public void A_cut_that_isolates_the_serving_node_is_one_line()
    {
        ElectionScript script = new ElectionScript().Founding()
            .At(60_000).TimesOut(2, 2, 1, 1200, 1, 3).At(61_000).Misses(2, 1).Misses(2, 3).Misses(1, 2).Misses(3, 2)
            .At(72_000).GivesUp(2, 2, ClusterEventReason.HeardLeader, 1, preVote: true).Follows(2, 1, 1)
            .At(73_000).Finds(2, 1).Finds(2, 3).Finds(1, 2).Finds(3, 2);
        Assert.Equal(["infra1 was cut off for 12 s", Founded], Tell(script.Events, leader: 1));
    }

    [Fact]
    public void A_member_that_reaches_nobody_says_only_what_it_knows()
    {
        ElectionScript script = new ElectionScript().Founding().At(60_000).TimesOut(2, 2, 1, 1200, 1, 3).At(61_000).Misses(2, 1).Misses(2, 3);
        ClusterView view = Led(script.Events, leader: 0, unreachable: 1).With(3, member => member with { Reachable = false });
        Assert.Equal(
            ["infra1 cannot reach infra0 and infra2", "infra1 knows no leader"],
            EventDigest.Important(view, Views.Start.AddHours(1)).Take(2).Select(incident => incident.Text));
        Assert.Equal(["broken", "unknown", "broken"], TopologyLayout.Of(WithoutLinks(view)).Links.Select(link => link.State));

        static ClusterView WithoutLinks(ClusterView view) => view with { Members = [.. view.Members.Select(member => member with { Links = [] })] };
    }

    [Theory]
    [InlineData(false, "the process of infra0 ended")]
    [InlineData(true, "infra0 went silent")]
    public void Refused_connections_prove_an_ended_process_unless_it_reports_later(bool reportsLater, string cause)
    {
        ElectionScript script = new ElectionScript().Founding().At(59_800).Add(2, ClusterEventKind.PeerEnded, 1, 1).KillOfLeader(60_000);
        if (reportsLater)
        {
            script.At(61_500).StepsDown(1, 1, ClusterEventReason.QuorumLost);
        }

        Assert.Equal($"infra1 replaced infra0 as leader (no leader for 1.2 s · {cause})", Tell(script.Events, leader: 2).First());
    }

    [Fact]
    public void A_new_member_is_one_line_although_all_members_report_it()
    {
        IEnumerable<ClusterEvent> reports = Enumerable.Range(1, 3)
            .Select(member => Event(100, ClusterEventKind.MemberAdded, 60) with { MemberId = (ulong)member, OtherMemberId = 3, Text = "Member 3 is a voter" });
        Assert.Equal(["Member infra2 is a voter", Founded], Tell([.. new ElectionScript().Founding().Events, .. reports], leader: 1));
    }

    [Fact]
    public void Repetitions_are_counted_until_a_pause()
    {
        ClusterEvent[] events =
        [
            Event(2, ClusterEventKind.SlowSync, 10), Event(3, ClusterEventKind.AlarmRaised, 15),
            Event(4, ClusterEventKind.SlowSync, 20) with { MemberId = 3 }, Event(5, ClusterEventKind.SlowSync, 1000),
        ];
        Assert.Equal(["SlowSync (on infra0)", "SlowSync (on infra0 and infra2 · 2 times)", "AlarmRaised (on infra0)"], Tell(events, leader: 1));
    }

    [Fact]
    public void A_member_that_was_slow_earlier_is_not_named_with_a_later_one()
    {
        ClusterEvent[] events = [Event(2, ClusterEventKind.SlowSync, 10), Event(3, ClusterEventKind.SlowSync, 21) with { MemberId = 3 }];
        Assert.Equal(["SlowSync (on infra2)", "SlowSync (on infra0)"], Tell(events, leader: 1));
    }

    [Fact]
    public void The_downtime_of_a_killed_follower_begins_with_its_last_answer()
    {
        ElectionScript script = new ElectionScript().Founding()
            .At(61_600).Add(1, ClusterEventKind.PeerUnreachable, 0, 3, silence: 1600).At(66_100).Started(3).Finds(1, 3);
        Assert.Equal(["infra2 was down for 6.1 s", Founded], Tell(script.Events, leader: 1));
    }

    [Fact]
    public void A_member_that_was_not_missed_has_restarted() =>
        Assert.Equal(["infra2 restarted", Founded], Tell(new ElectionScript().Founding().At(60_000).Started(3).Events, leader: 1));

    private static IEnumerable<string> Tell(IReadOnlyList<ClusterEvent> events, ulong leader, ulong unreachable = 0) => EventDigest
        .Important(Led(events, leader, unreachable), Views.Start.AddHours(1))
        .Select(incident => incident.Note.Length > 0 ? $"{incident.Text} ({incident.Note})" : incident.Text);

    private static ClusterView Led(IReadOnlyList<ClusterEvent> events, ulong leader, ulong unreachable = 0)
    {
        ClusterView view = Views.Cluster(3, Views.Start.AddHours(1));
        return view with
        {
            ServingMemberId = 2,
            RecentEvents = [.. events],
            Members = [.. view.Members.Select(member => member with
            {
                Reachable = member.MemberId != unreachable,
                Raft = member.Raft with { Role = member.MemberId == leader ? "leader" : "follower", LeaderId = leader },
            })],
        };
    }

    private static ClusterEvent Event(long sequence, ClusterEventKind kind, int seconds) =>
        Views.Happened(sequence, kind, kind.ToString(), Views.Start + TimeSpan.FromSeconds(seconds));
}
