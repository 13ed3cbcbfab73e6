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

/// <summary>Power is lost during the sync of a batch that replaces entries with membership changes.</summary>
public sealed class TornBatchTests
{
    private static readonly ClusterStart Start = new(new NodeIdentity(7, 1), [], []);
    private static readonly IReadOnlyList<Entry> Bootstrap = ClusterStart.FirstEntries([Member(1), Member(2), Member(3)]);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_member_starts_at_most_one_change_behind_its_log()
    {
        Entry[] batch = [Add(3, 4, id: 4), Add(3, 5, id: 5), Write(3, 6, bytes: 1500)];
        int tornAfterBoth = 0;
        for (int seed = 1; seed <= 40; seed++)
        {
            SimulatedDisk disk = DiskWith(new HardState(2, 0, 3), [.. Bootstrap, Write(2, 4, bytes: 1)]);
            disk = Tear(disk, seed, storage => storage.Append(new HardState(3, 0, 6), batch, sync: true));

            ulong expected;
            using (NodeStorage storage = Open(disk))
            {
                bool isTornAfterBoth = storage.Recovered is { Entries.Count: >= 5, HardState.Commit: 3 };
                tornAfterBoth += isTornAfterBoth ? 1 : 0;
                expected = isTornAfterBoth ? 4 : storage.Recovered.HardState.Commit;
                Assert.Equal(expected, Recover(storage).HardState.Commit);
            }

            using NodeStorage reopened = Open(disk);
            Assert.Equal(expected, reopened.Recovered.HardState.Commit);
        }

        Assert.InRange(tornAfterBoth, 1, 39);
    }

    /// <summary>After the three bootstrap entries, each c is a change and each w is a write.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("ww", 3, 3)]
    [InlineData("wcw", 3, 3)]
    [InlineData("cwc", 5, 5)]
    [InlineData("cc", 5, 5)]
    [InlineData("wcwcw", 3, 5)]
    [InlineData("ccc", 3, 5)]
    [InlineData("", 0, 0)]
    [InlineData("w", 0, 0)]
    [InlineData("wc", 0, 3)]
    public void Only_a_later_change_of_a_leader_proves_a_commit(string kinds, ulong stored, ulong expected)
    {
        IEnumerable<Entry> later = kinds.Select((kind, i) =>
            kind == 'c' ? Add(2, 4 + (ulong)i, id: 4 + (ulong)i) : Write(2, 4 + (ulong)i, bytes: 1));
        using NodeStorage storage = Open(DiskWith(new HardState(2, 0, stored), [.. Bootstrap, .. later]));

        Assert.Equal(expected, Recover(storage).HardState.Commit);
    }

    /// <summary>The forced batch replaces the uncommitted removal of this member. The padding moves the tear.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_torn_forced_start_can_be_repeated()
    {
        HashSet<(int Entries, ulong Commit)> tears = [];
        for (int padding = 0; padding < 512; padding += 16)
        {
            Entry removal = Change(2, 5, ConfChangeType.RemoveNode, MembershipChange.OfId(MembershipChangeKind.Remove, 1));
            SimulatedDisk disk = DiskWith(new HardState(2, 0, 4), [.. Bootstrap, Write(2, 4, padding), removal]);
            disk = Tear(disk, seed: 1, storage => Recover(storage, Member(1)), CrashStyle.KeepFirstSector);
            using (NodeStorage torn = Open(disk))
            {
                tears.Add((torn.Recovered.Entries.Count, torn.Recovered.HardState.Commit));
                Recover(torn, Member(1));
            }

            using NodeStorage forced = Open(disk);
            Assert.Equal(6UL, forced.Recovered.HardState.Commit);
            Assert.Equal(1UL, Assert.Single(ForcedCluster.FindMembers([], 0, forced.Recovered.Entries)).Id);
        }

        Assert.Contains((6, 4UL), tears);
    }

    private static SimulatedDisk DiskWith(HardState hardState, Entry[] log)
    {
        var disk = new SimulatedDisk();
        using NodeStorage storage = Open(disk);
        storage.Bootstrap(Start.Identity);
        storage.Append(hardState, log, sync: true);
        return disk;
    }

    private static SimulatedDisk Tear(
        SimulatedDisk disk, int seed, Action<NodeStorage> write, CrashStyle style = CrashStyle.Shuffle)
    {
        using (NodeStorage storage = Open(disk))
        {
            disk.BeforeSync = _ => disk.FailAt(disk.Operations + 1, DiskFault.Crash);
            Assert.NotNull(Record.Exception(() => write(storage)));
        }

        return disk.Restart(seed, style);
    }

    private static RecoveredLog Recover(NodeStorage storage, MemberRecord? forcedSelf = null)
    {
        var machine = new EtcdStateMachine(TestState.Options, new MemoryRevisionStore());
        machine.Restore(default, 0, 0);
        return Recovery.RecoverLog(Start, forcedSelf, storage, machine);
    }

    private static NodeStorage Open(SimulatedDisk disk) => NodeStorage.Open(
        new StorageOptions { DataDirectory = "/data", WalSegmentBytes = 1 << 16 },
        disk,
        TimeProvider.System,
        new DeferredStorageObserver(new NodeMeters()));

    private static Entry Write(ulong term, ulong index, int bytes) =>
        new(term, index, EntryType.Normal, Enumerable.Repeat((byte)'w', bytes).ToArray());

    private static Entry Add(ulong term, ulong index, ulong id) =>
        Change(term, index, ConfChangeType.AddNode, new MembershipChange(MembershipChangeKind.Add, Member(id)));

    private static Entry Change(ulong term, ulong index, ConfChangeType type, MembershipChange membership)
    {
        var change = new ConfChange(type, membership.Member.Id) { Context = membership.Encode() };
        return new Entry(term, index, EntryType.ConfChangeV2, change.Encode());
    }

    private static MemberRecord Member(ulong id) => new(id, "", [$"http://127.0.0.1:{id}"], [], IsLearner: false);
}
