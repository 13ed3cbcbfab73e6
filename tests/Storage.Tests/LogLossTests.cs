using WebEtcd.Raft;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;
using static WebEtcd.Storage.Tests.StoredMachine;

namespace WebEtcd.Storage.Tests;

/// <summary>A WAL that is seen to lack records takes no append, and stays as it is, until that loss is accepted.</summary>
public sealed class LogLossTests
{
    private readonly SimulatedDisk _disk = new();

    private string Log => _disk.Named("raft.wal.")[^1];

    [Theory]
    [InlineData(1, 0, true, 1, false, "Lost")]
    [InlineData(1, 0, true, 2, false, "Whole")]
    [InlineData(1, 0, false, 1, false, "Whole")]
    [InlineData(9, 100, false, 9, false, "Lost")]
    [InlineData(9, 100, false, 9, true, "Whole")]
    [InlineData(9, 100, false, 10, false, "Whole")]
    [InlineData(9, 0, true, 9, false, "Whole")]
    public void A_start_that_must_have_records_needs_them(
        ulong startLsn, int offsetInPage, bool isInFirstStore, ulong endLsn, bool hasBytesBefore, string state)
    {
        var geometry = new WalGeometry(12, 14);
        var start = new WalStart(new WalPosition((1 << 14) + offsetInPage, 0, startLsn), default, Index: 5, Term: 1);
        var scan = new WalScanResult(start.Position with { NextLsn = endLsn }, HasIncompleteWrite: false, 0);
        Assert.Equal(state, new LogEndFacts(start, geometry, isInFirstStore, scan, hasBytesBefore, EndsWithinRecords: false).State.ToString());
    }

    [Fact]
    public void A_new_directory_needs_no_segment()
    {
        new StoredMachine(_disk).Dispose();
        Assert.Empty(_disk.Named("raft.wal."));
        Assert.Equal(0, KeysOf(_disk));
    }

    [Theory]
    [InlineData(0, 2048)]
    [InlineData(5, 2048)]
    [InlineData(5, 2050)]
    [InlineData(30, 2048)]
    public void A_cut_log_goes_on_only_when_the_loss_is_accepted(int checkpointKeys, int length)
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Put(checkpointKeys);
            if (checkpointKeys > 0)
            {
                node.Checkpoint();
            }

            node.Put(30, first: checkpointKeys);
        }

        _disk.Put(Log, _disk.Contents(Log)[..length]);
        long keys = AssertLoss(Log, isDamage: true);
        Assert.InRange(keys, Math.Max(checkpointKeys, 6), Math.Max(checkpointKeys, 15));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_log_that_begins_at_its_checkpoint_must_have_the_records_of_a_restore(bool isMissing)
    {
        using (var node = new StoredMachine(_disk, Options with { CatchUpEntries = 0 }))
        {
            node.Put(5);
            node.Checkpoint();
            node.Put(5, first: 5);
        }

        string log = Log;
        _disk.Put(log, isMissing ? null : new byte[4096]);
        Assert.Equal(5, AssertLoss(log, isDamage: !isMissing));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("empty")]
    [InlineData("zeros")]
    public void A_log_that_begins_behind_records_after_a_snapshot_must_have_them(string fate)
    {
        using (var sender = new StoredMachine(new SimulatedDisk()))
        using (var node = new StoredMachine(_disk))
        {
            sender.Put(9);
            sender.Checkpoint();
            node.Put(2);
            using StoredSnapshot snapshot = sender.Storage.OpenSnapshot(1)!;
            SnapshotTests.Install(snapshot, node.Storage);
        }

        Assert.Equal(9, KeysOf(_disk));
        string log = Log;
        _disk.Put(log, fate switch { "missing" => null, "empty" => [], _ => new byte[4096] });
        Assert.Equal(9, AssertLoss(log, isDamage: fate != "missing"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_store_without_a_checkpoint_shows_that_the_log_had_records_and_stays_until_the_loss_is_accepted(bool isMissing)
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Put(400);
        }

        string lastRecords = _disk.Named("rev.log.")[^1];
        string[] logs = [.. _disk.Named("raft.wal.")];
        byte[] cut = _disk.Contents(logs[0])[..2050];
        Array.ForEach(logs, log => _disk.Put(log, null));
        if (!isMissing)
        {
            _disk.Put(logs[0], cut);
        }

        Assert.Equal(isMissing, AssertLoss(logs[0], isDamage: !isMissing) == 0);
        Assert.DoesNotContain(lastRecords, _disk.Named("rev.log."));
    }

    [Fact]
    public void A_file_that_ends_in_the_unused_part_of_a_sector_was_cut()
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Put(30);
        }

        byte[] log = _disk.Contents(Log);
        int length = log.AsSpan().LastIndexOfAnyExcept((byte)0) + 41;
        Assert.InRange(length % 512, 41, 511);
        _disk.Put(Log, log[..length]);
        Assert.Equal(30, AssertLoss(Log, isDamage: true));
    }

    [Fact]
    public void A_log_that_ends_before_its_checkpoint_can_be_forced()
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Put(3);
            node.Checkpoint();
        }

        string log = Log;
        _disk.Put(log, null);
        Assert.Equal(3, AssertLoss(log, isDamage: false));
    }

    [Fact]
    public void A_cut_segment_before_the_start_does_not_count()
    {
        using (var node = new StoredMachine(_disk, Options with { CatchUpEntries = 0 }))
        {
            node.Put(400);
            node.Checkpoint();
        }

        string log = Log;
        Assert.EndsWith("00000001", log);
        _disk.Put(log[..^1] + "0", [1, 2, 3]);
        _disk.Put(log, null);
        using var storage = NodeStorage.Open(Options, _disk, TimeProvider.System, new NullObserver());
        Assert.Null(storage.Recovered.LogLoss);
    }

    /// <summary>Returns the number of keys that a forced start has.</summary>
    private long AssertLoss(string path, bool isDamage)
    {
        string[] Describe() => [.. _disk.DescribeData()];
        string[] before = Describe();
        using (var node = new StoredMachine(_disk))
        {
            StorageException refusal = Assert.Throws<StorageException>(() => node.Storage.Append(new HardState(2, 1, 0), [], sync: true));
            Assert.Equal((path, isDamage), (refusal.Path, StorageException.FindDamage(refusal) is not null));
            Assert.Contains("--force-new-cluster", refusal.Message);
        }

        Assert.Equal(before, Describe());
        long keys;
        using (var forced = new StoredMachine(_disk))
        {
            keys = forced.Machine.Kv.KeyCount;
            forced.Storage.AcceptLogLoss();
            forced.Put(1, first: 999);
            Assert.Null(forced.Scrub());
        }

        Assert.Equal(keys + 1, KeysOf(_disk));
        return keys;
    }
}
