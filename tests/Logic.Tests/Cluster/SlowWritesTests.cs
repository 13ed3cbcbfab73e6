using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Cluster;

public sealed class SlowWritesTests
{
    [Fact]
    public void A_slow_disk_of_a_released_leader_slows_all_writes_and_another_member_can_take_over()
    {
        ClusterView view = SlowDisk(Views.Cluster(3), 1, 505)
            .With(1, member => member with { Traffic = member.Traffic with { WriteLatency = Views.Latency(983, 1200, 1300) } })
            .With(2, member => member with { Storage = member.Storage with { RecentSyncLatency = Views.Latency(40, 90, 90) } });
        Finding finding = Assert.Single(ClusterFindings.Of(view));
        Assert.Equal((FindingLevel.Warning, "The disk of leader infra0 slows all writes"), (finding.Level, finding.Title));
        Assert.Equal(
            "Half of its latest disk syncs took 505 ms or longer. Each write waits for a sync. Half of the writes that infra0 received took 983 ms or longer.",
            finding.Cause);
        Assert.StartsWith("Make infra2 the leader: its disk is fast.", finding.NextStep, StringComparison.Ordinal);
        Assert.Equal(new LeaderMove(3, "infra2", "etcdctl --endpoints=http://127.0.0.1:2379 move-leader 3"), finding.LeaderMove);

        var summary = ClusterSummary.Of(view);
        Assert.Equal((ClusterHealth.Degraded, "Slow writes"), (summary.Health, summary.Word));
        Assert.Equal("3 of 3 voting members reachable. The disk of leader infra0 slows all writes.", summary.Sentence);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(5, false)]
    public void Other_trouble_does_not_hide_that_no_further_member_may_fail(int members, bool warns)
    {
        ClusterView view = Views.Cluster(members).With(3, member => member with { Reachable = false });
        ClusterSummary[] summaries =
        [
            ClusterSummary.Of(SlowDisk(view, 1, 505)),
            ClusterSummary.Of(view with { Alarms = [new AlarmView(1, "NOSPACE")] }),
            ClusterSummary.Of(view.With(3, member => member with { Storage = member.Storage with { Damage = "checksum" } })),
        ];
        Assert.Equal(["Slow writes", "Alarm", "Damage"], summaries.Select(summary => summary.Word));
        Assert.All(summaries, summary => Assert.Equal(warns, summary.Remark.Contains("cannot lose another", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_summary_names_hanging_disks_when_the_others_are_no_quorum()
    {
        static MemberView Hang(MemberView member) => member with { Storage = member.Storage with { LongestWait = TimeSpan.FromSeconds(20) } };
        ClusterView one = Views.Cluster(3).With(2, Hang);
        Assert.NotEqual("Disks hang", ClusterSummary.Of(one).Word);
        Assert.Equal("Disks hang", ClusterSummary.Of(one.With(3, Hang)).Word);
    }

    [Fact]
    public void A_leader_that_runs_ahead_of_its_slow_disk_slows_writes_only_in_a_quorum_or_at_its_limit()
    {
        static ClusterView Ahead(int members, bool isHeld = false) => SlowDisk(Views.Cluster(members), 1, 200)
            .With(1, member => member with { Raft = member.Raft with { UnsyncedEntries = 7, IsHeldByDisk = isHeld } });

        Finding alone = Assert.Single(ClusterFindings.Of(Ahead(3)));
        Assert.Equal("The disk of infra0 is slow", alone.Title);
        Assert.EndsWith(
            "Writes are committed without this disk as long as the other members form a quorum.", alone.Cause, StringComparison.Ordinal);

        Finding both = Assert.Single(ClusterFindings.Of(SlowDisk(Ahead(3), 2, 200)));
        Assert.Equal("The disks of infra0, infra1 slow all writes", both.Title);
        Assert.Null(both.LeaderMove);

        Assert.Equal("The disk of leader infra0 slows all writes", ClusterFindings.SlowWrites(Ahead(1))?.Title);
        Assert.Contains("so far behind", ClusterFindings.SlowWrites(Ahead(3, isHeld: true))?.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_its_disk_has_silenced_confirms_no_leader_and_is_no_spare_vote()
    {
        static ClusterView Silence(ClusterView view, ulong id) => view.With(id, member => member with { Raft = member.Raft with { IsSilencedByDisk = true } });

        ClusterView follower = Silence(Views.Cluster(3), 2);
        Assert.Equal("3 of 3 voting members reachable, but infra1 waits for its disk.", ClusterSummary.Of(follower).Sentence);
        Assert.Null(new ClusterEvidence(Silence(follower, 3)).Leader);
        Assert.Null(new ClusterEvidence(Silence(Views.Cluster(3), 1)).Leader);
    }

    [Fact]
    public void A_follower_that_cannot_take_over_is_not_offered()
    {
        ClusterView view = SlowDisk(SlowDisk(Views.Cluster(3), 1, 505), 2, 80);
        Assert.Equal("infra2", ClusterFindings.SlowWrites(view)?.LeaderMove?.Name);
        Assert.Null(ClusterFindings.SlowWrites(view.With(3, member => member with { Reachable = false }))?.LeaderMove);
        Assert.Null(ClusterFindings.SlowWrites(view.With(3, member => member with { IsLearner = true }))?.LeaderMove);
        ClusterView behind = view.With(1, member => member with
        {
            Raft = member.Raft with { Progress = [.. member.Raft.Progress.Select(progress => progress with { Match = 100 })] },
        });
        Assert.Null(ClusterFindings.SlowWrites(behind)?.LeaderMove);
    }

    [Fact]
    public void Writes_do_not_wait_for_one_slow_follower_but_for_two()
    {
        ClusterView one = SlowDisk(Views.Cluster(3), 2, 200);
        Assert.Equal("The disk of infra1 is slow", Assert.Single(ClusterFindings.Of(one)).Title);
        Assert.Equal(ClusterHealth.Healthy, ClusterSummary.Of(one).Health);

        Finding both = Assert.Single(ClusterFindings.Of(SlowDisk(one, 3, 200)));
        Assert.Equal("The disks of infra1, infra2 slow all writes", both.Title);
        Assert.Null(both.LeaderMove);

        ClusterView missing = one.With(3, member => member with { Reachable = false });
        Assert.Equal("The disk of infra1 slows all writes", ClusterFindings.SlowWrites(missing)?.Title);
    }

    [Fact]
    public void A_sync_that_hangs_counts_before_it_ends()
    {
        ClusterView view = Views.Cluster(3).With(1, member => member with { Storage = member.Storage with { RunningSync = TimeSpan.FromSeconds(4) } });
        Assert.StartsWith("A sync of its disk has lasted 4.0 s so far.", ClusterFindings.SlowWrites(view)?.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Few_syncs_and_those_after_a_start_are_ignored()
    {
        ClusterView view = SlowDisk(Views.Cluster(3), 1, 300);
        Assert.Empty(ClusterFindings.Of(view.With(1, member => member with { Storage = member.Storage with { RecentSyncCount = 2 } })));
        Assert.Empty(ClusterFindings.Of(view.With(1, member => member with { StartedAt = member.ObservedAt.AddSeconds(-4) })));
    }

    [Fact]
    public void Writes_that_are_slow_for_another_reason_are_reported_with_round_trips()
    {
        ClusterView view = Views.Cluster(3).With(2, member => member with { Traffic = member.Traffic with { WriteLatency = Views.Latency(700, 900, 900) } });
        Finding finding = Assert.Single(ClusterFindings.Of(view));
        Assert.Equal("Writes are slow", finding.Title);
        Assert.Contains("Half of the writes that infra1 received took 700 ms or longer. Round trips from leader infra0 to the others: 0.4 ms, 0.4 ms.", finding.Cause, StringComparison.Ordinal);
        Assert.Empty(ClusterFindings.Of(view.With(2, member => member with { Traffic = member.Traffic with { PutsPerSecond = 0.2, TxnsPerSecond = 0 } })));
    }

    private static ClusterView SlowDisk(ClusterView view, ulong id, double milliseconds) => view.With(id, member => member with
    {
        Storage = member.Storage with { RecentSyncCount = 20, RecentSyncLatency = Views.Latency(milliseconds, milliseconds * 2, milliseconds * 2) },
    });
}
