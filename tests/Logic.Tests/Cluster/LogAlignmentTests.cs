using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Cluster;

/// <summary>In the leader's report, entry 1204 is the last one, and all members have acknowledged it.</summary>
public sealed class LogAlignmentTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void Reports_of_any_age_show_nothing_that_Raft_forbids(int size)
    {
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            ClusterView view = Views.Cluster(size);
            for (ulong id = 1; id <= (ulong)size; id++)
            {
                ulong index = Below(1250);
                view = view.With(id, At(index)).With(id, member => member with
                {
                    IsLearner = member.MemberId > 2 && random.Next(4) == 0,
                    Raft = member.Raft with { Progress = [.. member.Raft.Progress.Select(item => item with { Match = Below(index) })] },
                    Storage = member.Storage with
                    {
                        LastCheckpointIndex = Below(index),
                        Wal = member.Storage.Wal! with { SyncedIndex = Below(index) },
                    },
                });
            }

            view = LogAlignment.Of(view);
            ulong commit = view.Members[0].Raft.CommitIndex;
            MemberView[] voters = [.. view.Members.Where(member => !member.IsLearner)];
            Assert.True(voters.Count(member => member.Storage.Wal!.SyncedIndex >= commit) > voters.Length / 2, $"seed {seed}");
            foreach (MemberView shown in view.Members)
            {
                Assert.InRange(shown.Raft.AppliedIndex, shown.Storage.LastCheckpointIndex, shown.Raft.CommitIndex);
                Assert.True(shown.Raft.CommitIndex <= commit, $"seed {seed}");
            }

            ulong Below(ulong limit) => limit - (ulong)random.Next(30);
        }
    }

    [Theory]
    [InlineData("replicate", 2UL, 0UL)]
    [InlineData("replicate", 1UL, 54UL)]
    [InlineData("probe", 2UL, 54UL)]
    public void Uncommitted_entries_of_a_former_leader_do_not_hide_its_lag(string state, ulong term, ulong missing)
    {
        var progress = new ProgressView { MemberId = 2, State = state };
        ClusterView view = Views.Cluster(3)
            .With(1, member => member with { Raft = member.Raft with { Progress = [progress] } })
            .With(2, member => member with { Raft = member.Raft with { Term = term, CommitIndex = 1150, LastIndex = 1300 } });
        Assert.Equal(missing, Replication.EntriesMissing(view.Members[0], view.Members[1]));
    }

    [Fact]
    public void A_newer_report_does_not_put_a_follower_ahead_of_its_leader()
    {
        ClusterView view = Views.Cluster(3).With(2, At(1212));
        Assert.Equal([1204, 1204, 1204, 1204], IndexesOf(view, 2));
    }

    [Fact]
    public void A_commit_is_shown_only_as_far_as_a_quorum_is_known_to_have_synced()
    {
        ClusterView view = Views.Cluster(3).With(2, At(1195)).With(3, At(1190))
            .With(1, member => member with { Raft = member.Raft with { Progress = [] } });
        Assert.Equal([1204, 1204, 1195, 1195], IndexesOf(view, 1));
        Assert.Equal([1195, 1195, 1195, 1195], IndexesOf(view, 2));
    }

    [Fact]
    public void Older_reports_do_not_leave_a_commit_without_a_quorum() =>
        Assert.Equal([1204, 1204, 1190, 1190], IndexesOf(Views.Cluster(3).With(2, At(1190)).With(3, At(1190)), 2));

    [Theory]
    [InlineData("replicate", 1150UL, 1150UL)]
    [InlineData("probe", 1300UL, 1150UL)]
    public void A_real_lag_and_entries_of_an_earlier_leader_stay(string state, ulong last, ulong match)
    {
        var progress = new ProgressView { MemberId = 2, State = state, Match = match };
        ClusterView view = Views.Cluster(3)
            .With(1, member => member with { Raft = member.Raft with { Progress = [progress] } })
            .With(2, At(match))
            .With(2, member => member with { Raft = member.Raft with { LastIndex = last } });
        Assert.Equal([last, match, match, match], IndexesOf(view, 2));
    }

    [Theory]
    [InlineData(false, 2UL)]
    [InlineData(true, 1UL)]
    public void A_lost_or_deposed_leader_limits_no_member(bool isReachable, ulong term)
    {
        ClusterView view = Views.Cluster(3).With(2, At(1212))
            .With(1, member => member with { Reachable = isReachable, Raft = member.Raft with { Term = term } });
        Assert.Equal([1212, 1212, 1212, 1212], IndexesOf(view, 2));
    }

    [Fact]
    public void A_snapshot_is_never_ahead_of_the_commit_index()
    {
        ClusterView view = Views.Cluster(3).With(2, At(1212))
            .With(2, member => member with { Storage = member.Storage with { LastCheckpointIndex = 1210 } });
        Assert.Equal([1210, 1210, 1210, 1204], IndexesOf(view, 1));
        Assert.Equal([1210, 1210, 1210, 1210], IndexesOf(view, 2));
    }

    private static Func<MemberView, MemberView> At(ulong index) => member => member with
    {
        Raft = member.Raft with { LastIndex = index, CommitIndex = index, AppliedIndex = index },
        Storage = member.Storage with { Wal = member.Storage.Wal! with { SyncedIndex = index } },
    };

    private static List<ulong> IndexesOf(ClusterView view, ulong id)
    {
        MemberView member = LogAlignment.Of(view).Members.Single(item => item.MemberId == id);
        return [member.Raft.LastIndex, member.Storage.Wal!.SyncedIndex, member.Raft.CommitIndex, member.Raft.AppliedIndex];
    }
}
