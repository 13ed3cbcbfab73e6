using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.StateMachine;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Startup;

/// <summary>Power is lost while the entries that add three founders are written, and the log has only the first of them.</summary>
public sealed class TornFoundingTests
{
    private const ulong Founders = 3;
    private static readonly string[] Flags =
    [
        "--name=n1",
        "--initial-advertise-peer-urls=http://127.0.0.1:1",
        "--initial-cluster=n1=http://127.0.0.1:1,n2=http://127.0.0.1:2,n3=http://127.0.0.1:3",
    ];

    private readonly NodeOptions _options = NodeOptionsParser.Parse(Flags, new Dictionary<string, string?>()).Options!;
    private readonly SimulatedDisk _disk = new();

    /// <summary>A batch that replaces an incomplete one begins with the commit index 0.</summary>
    [Theory]
    [InlineData(0, Founders)]
    [InlineData(1, Founders)]
    [InlineData(2, Founders)]
    [InlineData(1, 0)]
    [InlineData(3, 0)]
    public async Task The_next_start_has_all_founders(int survivingEntries, ulong commit)
    {
        WriteIncompleteBatch(survivingEntries, commit);
        using (NodeStorage storage = Open())
        {
            // A founder does not ask a running cluster.
            ClusterStart start = await ClusterStart.FindAsync(
                _options, storage.Recovered, readMembers: null!, PeerUrlMatcher.WithoutRetries);
            Assert.Equal(Founders, RecoverLog(start, storage).LastIndex);
        }

        using NodeStorage founded = Open();
        Assert.Equal(new HardState(1, 0, Founders), founded.Recovered.HardState);
        Assert.True(Recovery.HasLog(founded.Recovered));
    }

    [Fact]
    public void A_founder_that_joins_instead_begins_without_entries()
    {
        WriteIncompleteBatch(survivingEntries: 1, commit: Founders);
        using NodeStorage storage = Open();

        Assert.Equal(0UL, RecoverLog(ClusterStart.Found(_options) with { Founders = [] }, storage).LastIndex);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_founder_without_a_checkpoint_refuses_a_missing_log_until_that_is_accepted(bool hasCrashedAfterBatch)
    {
        var start = ClusterStart.Found(_options);
        WriteIncompleteBatch(survivingEntries: hasCrashedAfterBatch ? 3 : 0, commit: Founders);
        using (NodeStorage storage = Open())
        {
            RecoverLog(start, storage);
        }

        DeleteLog();
        using (NodeStorage storage = Open())
        {
            Assert.Contains("--force-new-cluster", Assert.Throws<StorageException>(() => RecoverLog(start, storage)).Message, StringComparison.Ordinal);
            storage.AcceptLogLoss();
        }

        using NodeStorage accepted = Open();
        Assert.Null(accepted.Recovered.LogLoss);
    }

    [Fact]
    public void A_member_that_has_never_had_an_entry_needs_no_log()
    {
        var start = ClusterStart.Found(_options);
        using (NodeStorage storage = Open())
        {
            storage.Bootstrap(start.Identity);
            RecoverLog(start with { Founders = [] }, storage);
        }

        DeleteLog();
        using NodeStorage again = Open();
        Assert.Null(again.Recovered.LogLoss);
    }

    private void DeleteLog() => Array.ForEach(_disk.Named("raft.wal."), log => _disk.Put(log, null));

    private static EntryStore RecoverLog(ClusterStart start, NodeStorage storage)
    {
        var machine = new EtcdStateMachine(TestState.Options, new MemoryRevisionStore());
        machine.Restore(default, 0, 0);
        return Recovery.RecoverLog(start, forcedSelf: null, storage, machine).Entries;
    }

    private void WriteIncompleteBatch(int survivingEntries, ulong commit)
    {
        var start = ClusterStart.Found(_options);
        using NodeStorage storage = Open();
        storage.Bootstrap(start.Identity);
        storage.Append(new HardState(1, 0, commit), [.. ClusterStart.FirstEntries(start.Founders).Take(survivingEntries)], sync: true);
    }

    private NodeStorage Open() => NodeStorage.Open(
        new Storage.StorageOptions { DataDirectory = "/data", WalSegmentBytes = 1 << 16 },
        _disk,
        TimeProvider.System,
        new DeferredStorageObserver(new NodeMeters()));
}
