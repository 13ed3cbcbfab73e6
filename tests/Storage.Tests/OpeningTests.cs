using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using static WebEtcd.Storage.Tests.StoredMachine;

namespace WebEtcd.Storage.Tests;

/// <summary>A start deletes what META does not name. So it must refuse a META that does not fit the other files, and change none of them.</summary>
public sealed class OpeningTests
{
    private const int Keys = 20;
    private static readonly string s_member = Path.Combine(StorageWorld.Root, "member");
    private static readonly string s_meta = Path.Combine(s_member, "META");
    private readonly SimulatedDisk _disk = new();
    private readonly byte[] _metaWithoutCheckpoint;
    private readonly byte[] _halfLog;

    public OpeningTests()
    {
        using var node = new StoredMachine(_disk);
        node.Put(Keys - 1);
        (_metaWithoutCheckpoint, _halfLog) = (_disk.Contents(s_meta), _disk.Contents(Log));
        node.Put(1, first: Keys - 1);
        node.Checkpoint();
        _disk.Put(Path.Combine(s_member, "wal", "raft.spare"), [1]);
    }

    private string Log => _disk.Named("raft.wal.")[0];

    private string Tables => _disk.Named("tables-")[0];

    [Theory]
    [InlineData("tables-", "store-1")]
    [InlineData("rev.log.", "store-1")]
    [InlineData("tables-", "store-2")]
    public void A_store_without_META_and_the_WAL_is_kept(string kept, string store)
    {
        string file = _disk.Named(kept)[0];
        byte[] content = _disk.Contents(file);
        Array.ForEach([s_meta, .. _disk.Named("raft."), .. _disk.Named("rev."), Tables], path => _disk.Put(path, null));
        _disk.CreateDirectory(Path.Combine(s_member, store));
        _disk.Put(Path.Combine(s_member, store, Path.GetFileName(file)), content);
        AssertRefused(s_meta, "is missing");
    }

    [Fact]
    public void Empty_folders_and_unfinished_tables_are_no_data()
    {
        string unfinished = Tables + ".tmp";
        Array.ForEach([s_meta, .. _disk.Named("raft."), .. _disk.Named("rev."), Tables], path => _disk.Put(path, null));
        _disk.Put(unfinished, [1]);
        Assert.Equal(0, KeysOf(_disk));
    }

    [Fact]
    public void Unnamed_tables_are_left_over_if_the_WAL_reaches_them_and_refused_if_it_ends_one_entry_earlier()
    {
        byte[] whole = _disk.Contents(Log);
        _disk.Put(s_meta, _metaWithoutCheckpoint);
        _disk.Put(Log, _halfLog);
        AssertRefused(s_meta, "is newer than the WAL");

        _disk.Put(Log, whole);
        Assert.Equal(Keys, KeysOf(_disk));
        Assert.Empty(_disk.Named("tables-"));
    }

    [Fact]
    public void No_crash_during_the_first_checkpoint_leaves_tables_beyond_the_WAL()
    {
        for (int at = 1; ; at++)
        {
            var disk = new SimulatedDisk();
            var storage = NodeStorage.Open(Options, disk, TimeProvider.System, new NullObserver());
            storage.Bootstrap(StorageWorld.Identity);
            storage.Enqueue(new Raft.HardState(1, 1, 1), [new Raft.Entry(1, 1, Raft.EntryType.Normal, default)]);
            disk.FailAt(disk.Operations + at, DiskFault.Crash);
            bool isOver = Record.Exception(() => storage.CheckpointAsync(1, 1, 1, default).GetAwaiter().GetResult()) is null;
            using var again = NodeStorage.Open(Options, disk.Restart(at, CrashStyle.LoseAll), TimeProvider.System, new NullObserver());
            Assert.Null(again.Recovered.LogLoss);
            if (isOver)
            {
                Assert.NotNull(again.Recovered.Checkpoint);
                return;
            }
        }
    }

    [Fact]
    public void A_restored_directory_must_name_a_checkpoint()
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Storage.RestoreFile.Write([1]);
        }

        Assert.Equal(Keys, KeysOf(_disk));
        _disk.Put(s_meta, _metaWithoutCheckpoint);
        AssertRefused(s_meta, "a restore");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public void The_first_checkpoint_is_in_both_slots_of_META(int slot)
    {
        _disk.Zero(s_meta, slot, 512);
        using var node = new StoredMachine(_disk);
        Assert.NotNull(node.Storage.Recovered.Checkpoint);
    }

    [Fact]
    public void Zeros_in_the_newer_slot_of_META_are_damage_of_META()
    {
        byte[] before;
        using (var node = new StoredMachine(_disk))
        {
            node.Put(1);
            before = _disk.Contents(s_meta);
            node.Checkpoint();
        }

        _disk.Zero(s_meta, before.AsSpan().CommonPrefixLength(_disk.Contents(s_meta)) / 4096 * 4096, 512);
        Assert.Equal(s_meta, StorageException.FindDamage(Refusal(_disk))?.Path);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(8192)]
    public void The_scrub_finds_zeros_in_a_slot_that_was_written(int slot)
    {
        using (var young = new StoredMachine(new SimulatedDisk()))
        {
            Assert.Null(young.Scrub());
        }

        using var node = new StoredMachine(_disk);
        node.Storage.Remember(DirectoryIdentities.None with { Own = 7 });
        Assert.Null(node.Scrub());
        _disk.Zero(s_meta, slot, 512);
        Assert.Equal((s_meta, slot), (node.Scrub()?.Path, node.Scrub()?.Offset));
    }

    [Fact]
    public void The_tables_of_another_cluster_are_refused()
    {
        _disk.Put(Tables, WriteOther(clusterId: 0xC2).Contents(Tables));
        AssertRefused(Tables, "belongs to cluster c2, but META to cluster c1");
    }

    [Fact]
    public void The_WAL_of_another_directory_is_refused_even_if_its_cluster_has_the_same_ID()
    {
        _disk.Put(Log, WriteOther(clusterId: 0xC1).Contents(Log));
        AssertRefused(Log, "from another data directory", isDamage: true);
    }

    [Fact]
    public void The_space_before_a_checkpoint_is_freed_only_once_its_records_fit_its_tables()
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Put(300);
            node.Put(300);
            node.Compact();
            node.Checkpoint();
        }

        // The tables of a store whose compaction has freed the first file, and the same without the last page.
        string store = Path.GetDirectoryName(Tables)!;
        (RecoveredCheckpoint checkpoint, CheckpointRange range) = CheckpointFile.Read(_disk, store, Keys + 601);
        range = range with { Begin = 4 * PageBytes };
        CheckpointFile.Write(_disk, store, checkpoint, range with { End = range.End / PageBytes * PageBytes });
        string[] files = _disk.Named("rev.log.");
        Assert.True(Refusal(_disk).IsDamage);
        Assert.Equal(files, _disk.Named("rev.log."));

        CheckpointFile.Write(_disk, store, checkpoint, range);
        Assert.Equal(300, KeysOf(_disk));
        Assert.Equal(files[1..], _disk.Named("rev.log."));
    }

    [Theory]
    [InlineData("scratch-join", "--force-new-cluster was used already")]
    [InlineData("scratch-damage", "on another timeline")]
    [InlineData("scratch-restore", "that it was restored")]
    public void A_damaged_note_is_not_absent(string name, string forgotten)
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Storage.JoinFile.Write([]);
            node.Storage.DamageMark.Clear();
            node.Storage.RestoreFile.Write([]);
        }

        string note = Path.Combine(s_member, name);
        _disk.Put(note + ".tmp", [1]);
        Assert.Equal(Keys, KeysOf(_disk));

        _disk.FlipBit(note, 3);
        AssertRefused(note, forgotten);
        new StoredMachine(_disk, Options with { ToleratesDamagedNotes = true }).Dispose();
        using (var damaged = new DamagedDirectory(_disk, StorageWorld.Root))
        {
            Assert.Equal((0xC1UL, name == "scratch-restore"), (damaged.Identity?.ClusterId, damaged.AreNotesKnown));
        }

        _disk.Put(note, null);
        Assert.Equal(Keys, KeysOf(_disk));
    }

    [Theory]
    [InlineData("scratch-verify")]
    [InlineData("scratch-addresses")]
    public void The_other_notes_are_made_again(string name)
    {
        _disk.Put(Path.Combine(s_member, name), [1]);
        using var node = new StoredMachine(_disk);
        Assert.Empty(node.Storage.AddressFile.Read());
        Assert.Null(node.Scrub());
        Assert.Null(node.Storage.Verifier.Failure);
    }

    private static SimulatedDisk WriteOther(ulong clusterId)
    {
        var other = new SimulatedDisk();
        using var node = new StoredMachine(other, clusterId: clusterId);
        node.Put(Keys);
        node.Checkpoint();
        return other;
    }

    private void AssertRefused(string path, string reason, bool isDamage = false)
    {
        string[] before = _disk.DescribeData();
        StorageException refusal = Refusal(_disk);
        Assert.Equal((path, isDamage), (refusal.Path, StorageException.FindDamage(refusal) is not null));
        Assert.Contains(reason, refusal.Message);
        Assert.Equal(before, _disk.DescribeData());
    }
}
