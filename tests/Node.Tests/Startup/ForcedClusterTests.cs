using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Startup;

public sealed class ForcedClusterTests
{
    [Fact]
    public void All_others_are_removed_after_the_last_committed_entry()
    {
        IReadOnlyList<Entry> tail = ForcedCluster.CreateEntries(Member(1), [Member(1), Member(2), Member(3)], 10, new HardState(4, 0, 12), []);

        Assert.Equal([(4UL, 13UL), (4UL, 14UL)], tail.Select(entry => (entry.Term, entry.Index)));
        Assert.Equal([(MembershipChangeKind.Remove, 2UL), (MembershipChangeKind.Remove, 3UL)], tail.Select(ChangeOf));
    }

    [Fact]
    public void Only_committed_membership_changes_count()
    {
        Entry[] log = [Change(11, MembershipChangeKind.Remove, 3), Change(12, MembershipChangeKind.Add, 4), Change(13, MembershipChangeKind.Add, 5)];
        IReadOnlyList<Entry> tail = ForcedCluster.CreateEntries(Member(1), [Member(1), Member(2), Member(3)], 10, new HardState(4, 0, 12), log);

        Assert.Equal([(MembershipChangeKind.Remove, 2UL), (MembershipChangeKind.Remove, 4UL)], tail.Select(ChangeOf));
    }

    [Fact]
    public void A_learner_is_promoted_first()
    {
        IReadOnlyList<Entry> tail = ForcedCluster.CreateEntries(Member(1), [Member(1) with { IsLearner = true }, Member(2)], 10, new HardState(4, 0, 10), []);

        Assert.Equal([(MembershipChangeKind.Promote, 1UL), (MembershipChangeKind.Remove, 2UL)], tail.Select(ChangeOf));
    }

    [Fact]
    public void A_single_member_needs_no_entries() =>
        Assert.Empty(ForcedCluster.CreateEntries(Member(1), [Member(1)], 10, new HardState(4, 0, 10), []));

    /// <summary>Members 1 and 2 are founded by entries 1 and 2, which are committed. Entry 3 is a write, and entry 4 removes a member.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(2, 4)]
    [InlineData(9, 5)]
    [InlineData(1, 4)]
    public void Entries_after_the_stored_commit_index_are_kept_up_to_a_removal_of_this_member(ulong removedId, ulong lastIndex)
    {
        var disk = new SimulatedDisk();
        var start = new ClusterStart(new NodeIdentity(7, 1), [], []);
        Entry write = new(4, 3, EntryType.Normal, "write"u8.ToArray());
        using (NodeStorage first = Open(disk))
        {
            first.Bootstrap(start.Identity);
            Entry[] log = [.. ClusterStart.FirstEntries([Member(1), Member(2)]), write, Change(4, MembershipChangeKind.Remove, removedId)];
            first.Append(new HardState(4, 0, 2), log, sync: true);
        }

        using (NodeStorage forced = Open(disk))
        {
            var machine = new EtcdStateMachine(TestState.Options, new MemoryRevisionStore());
            machine.Restore(default, 0, 0);
            Recovery.RecoverLog(start, Member(1), forced, machine);
        }

        using NodeStorage storage = Open(disk);
        Assert.Equal(lastIndex, storage.Recovered.HardState.Commit);
        Assert.Equal(write.Data.ToArray(), storage.Recovered.Entries[2].Data.ToArray());
        Assert.Equal((MembershipChangeKind.Remove, 2UL), ChangeOf(storage.Recovered.Entries[^1]));
    }

    [Fact]
    public void A_member_whose_removal_is_committed_is_refused_and_its_log_is_unchanged()
    {
        var disk = new SimulatedDisk();
        var start = new ClusterStart(new NodeIdentity(7, 1), [], []);
        using (NodeStorage first = Open(disk))
        {
            first.Bootstrap(start.Identity);
            Entry[] log = [.. ClusterStart.FirstEntries([Member(1), Member(2)]), Change(3, MembershipChangeKind.Remove, 1)];
            first.Append(new HardState(4, 0, 3), log, sync: true);
        }

        using (NodeStorage forced = Open(disk))
        {
            var machine = new EtcdStateMachine(TestState.Options, new MemoryRevisionStore());
            machine.Restore(default, 0, 0);
            IOException refusal = Assert.Throws<IOException>(() => Recovery.RecoverLog(start, Member(1), forced, machine));
            Assert.Contains("member 1 was removed", refusal.Message, StringComparison.Ordinal);
        }

        using NodeStorage storage = Open(disk);
        Assert.Equal(3, storage.Recovered.Entries.Count);
    }

    private static NodeStorage Open(SimulatedDisk disk) => NodeStorage.Open(
        new StorageOptions { DataDirectory = "/data", WalSegmentBytes = 1 << 20 },
        disk,
        TimeProvider.System,
        new DeferredStorageObserver(new NodeMeters()));

    private static (MembershipChangeKind Kind, ulong Id) ChangeOf(Entry entry)
    {
        var change = MembershipChange.Decode(ConfChange.Decode(entry.Type, entry.Data.Span).Context.Span);
        return (change.Kind, change.Member.Id);
    }

    private static Entry Change(ulong index, MembershipChangeKind kind, ulong id)
    {
        var change = new ConfChange(kind == MembershipChangeKind.Remove ? ConfChangeType.RemoveNode : ConfChangeType.AddNode, id)
        {
            Context = new MembershipChange(kind, Member(id)).Encode(),
        };
        return new Entry(4, index, EntryType.ConfChangeV2, change.Encode());
    }

    private static MemberRecord Member(ulong id) => new(id, "", [$"http://127.0.0.1:{id}"], [], IsLearner: false);
}
