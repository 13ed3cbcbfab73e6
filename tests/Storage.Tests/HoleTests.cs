using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using static WebEtcd.Storage.Tests.StoredMachine;

namespace WebEtcd.Storage.Tests;

/// <summary>Zeros or copies replace whole records of the revision store, so that no checksum fails.</summary>
public sealed class HoleTests
{
    private const int Keys = 400;

    /// <summary>The third record of the second page of the first file.</summary>
    private const int InnerHole = PageBytes + (2 * RecordBytes);

    /// <summary>The last record of that page, which looks like its unused end.</summary>
    private const int EndHole = (2 * PageBytes) - RecordBytes;

    private static readonly RevisionLayout s_layout = RevisionLayout.For(Options, storedBits: null);
    private static readonly StorageOptions s_withoutOutlines = Options with { LogBytesPerOutlineByte = 1 << 20 };
    private readonly SimulatedDisk _disk = new();

    private string FirstFile => _disk.Named("rev.log.")[0];

    [Theory]
    [InlineData(8, 0, true)]
    [InlineData(1048, 0, true)]
    [InlineData(1056, 0, false)]
    [InlineData(PageBytes, 0, false)]
    [InlineData(128, 8, false)]
    public void Zeros_are_valid_only_at_the_end_of_a_page_and_if_a_record_could_be_longer(int zeros, int bytesToPageEnd, bool isValid)
    {
        Assert.Equal(1056, LogRecord.SizeOf(s_layout.MaxPartBytes + 1));
        long address = (2 * PageBytes) - bytesToPageEnd - zeros;
        Exception? error = Record.Exception(() => RawLog.ReadPage("file", address, new byte[zeros], s_layout, new RecordChecker()));
        Assert.Equal(isValid ? null : address, StorageException.FindDamage(error)?.Offset);
    }

    [Theory]
    [InlineData(InnerHole)]
    [InlineData(EndHole - RecordBytes)]
    public void A_start_and_the_scrub_find_a_hole_that_has_only_history(int hole)
    {
        using (var node = new StoredMachine(_disk, s_withoutOutlines))
        {
            node.Put(Keys);
            node.Put(Keys);
            node.Compact();
            node.Checkpoint();
            Assert.Null(node.Scrub());
            _disk.Zero(FirstFile, hole, RecordBytes);
            AssertNames(node.Scrub(), hole);
        }

        AssertNames(Refusal(_disk), hole);
        Assert.DoesNotContain(_disk.Named("rev.outline."), path => path.EndsWith("00000000", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(-RecordBytes)]
    [InlineData(RecordBytes)]
    public void A_read_names_the_place_of_a_record_that_a_copy_of_another_has_replaced(int distance)
    {
        Write(Keys);
        byte[] bytes = _disk.Contents(FirstFile);
        bytes.AsSpan(InnerHole + distance, RecordBytes).CopyTo(bytes.AsSpan(InnerHole));
        _disk.Put(FirstFile, bytes);

        using var node = new StoredMachine(_disk);
        var all = Google.Protobuf.ByteString.CopyFrom(0);
        Assert.Null(StorageException.FindDamage(node.Store.LossOf(new(2, 0))));
        Assert.Equal(Path.GetDirectoryName(FirstFile), Assert.IsType<StorageException>(node.Store.LossOf(new(2, 1))).Path);
        AssertNames(Assert.Throws<StorageException>(() => node.Machine.Range(new() { Key = all, RangeEnd = all })), InnerHole);
    }

    [Fact]
    public void A_lost_end_of_the_last_file_is_no_padding()
    {
        Write(Keys);
        string last = _disk.Named("rev.log.")[^1];
        int end = _disk.Contents(last).AsSpan().LastIndexOf((byte)'v') + 1;
        _disk.Zero(last, end - RecordBytes, RecordBytes);
        Assert.Equal(last, StorageException.FindDamage(Refusal(_disk))?.Path);
    }

    [Fact]
    public void The_digest_finds_a_live_record_at_the_end_of_a_page_after_each_restart()
    {
        Write(Keys, s_withoutOutlines);
        byte[] intact = _disk.Contents(FirstFile);
        _disk.Zero(FirstFile, EndHole, RecordBytes);
        for (int start = 0; start < 2; start++)
        {
            StorageException refusal = Refusal(_disk);
            Assert.True(refusal.IsDamage);
            Assert.Contains("rev.log.00000000 to rev.log.00000003 do not match tables-", refusal.Message);
        }

        // The refused starts have written an outline without that record.
        _disk.Put(FirstFile, intact);
        byte[] outlineWithHole = _disk.Contents(_disk.Named("rev.outline.")[0]);
        using (var node = new StoredMachine(_disk))
        {
            Assert.Equal(Keys, node.Machine.Range(new() { Key = Google.Protobuf.ByteString.CopyFrom(0), RangeEnd = Google.Protobuf.ByteString.CopyFrom(0) }).Kvs.Count);
        }

        Assert.True(_disk.Contents(_disk.Named("rev.outline.")[0]).Length > outlineWithHole.Length);
    }

    [Theory]
    [InlineData(64, 64 + RecordBytes)]
    [InlineData(InnerHole, InnerHole + RecordBytes)]
    [InlineData(3 * PageBytes, 4 * PageBytes)]
    public void An_outline_that_an_earlier_release_has_made_of_a_hole_is_not_used(int from, int to)
    {
        using (var node = new StoredMachine(_disk))
        {
            node.Put(Keys);
            node.Put(Keys);
            node.Compact();
            node.Checkpoint();
        }

        var outline = new OutlineBuilder(s_layout);
        outline.Clear();
        using (IDiskFile file = _disk.Open(FirstFile, DiskOpenMode.Existing))
        {
            RawLog.Read(file, CheckpointRange.FirstAddress, from, s_layout, outline);
            RawLog.Read(file, to, 4 * PageBytes, s_layout, outline);
        }

        _disk.Put(_disk.Named("rev.outline.")[0], outline.Finish(0).ToArray());
        _disk.Zero(FirstFile, from, to - from);
        AssertNames(Refusal(_disk), from);
    }

    [Fact]
    public void A_checkpoint_writes_no_outline_of_a_file_with_a_hole()
    {
        using var node = new StoredMachine(_disk);
        node.Put(100);
        node.Checkpoint();
        _disk.Zero(FirstFile, InnerHole, RecordBytes);
        node.Put(Keys, first: 100);
        node.Checkpoint();
        Assert.EndsWith("00000001", _disk.Named("rev.outline.")[0]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_compaction_stops_at_a_hole_and_frees_nothing_behind_it(bool hasOutlines)
    {
        using var node = new StoredMachine(_disk, hasOutlines ? Options : s_withoutOutlines);
        node.Put(Keys);
        node.Put(1, first: Keys - 1);
        node.Compact();
        node.Checkpoint();
        _disk.Zero(FirstFile, InnerHole, RecordBytes);

        node.Machine.Kv.RequestPurge();
        AssertNames(Assert.Throws<StorageException>(() => node.Machine.Kv.CompactPhysically(() => false)), InnerHole);
        Assert.Equal(CheckpointRange.FirstAddress, node.Store.CurrentRange().Begin);
    }

    [Theory]
    [InlineData(InnerHole, long.MaxValue)]
    [InlineData(EndHole, long.MaxValue)]
    [InlineData(EndHole, 0)]
    public void A_snapshot_with_a_hole_is_rejected_and_its_receiver_takes_the_next_one(int hole, long maxIndexBytes)
    {
        using var sender = new StoredMachine(_disk);
        sender.Put(Keys);
        sender.Compact();
        sender.Checkpoint();
        using var receiver = new StoredMachine(new SimulatedDisk());
        PreparedRestore Receive()
        {
            using StoredSnapshot stored = sender.Storage.OpenSnapshot(1)!;
            using IncomingSnapshot incoming = SnapshotReceiver.Transfer(stored, receiver.Storage, 7000, createVisitor: () =>
                receiver.Machine.BeginRestore(stored.Manifest.Tables, stored.Manifest.AppliedIndex, () => maxIndexBytes));
            incoming.Complete();
            return incoming.Read(store => ((PendingRestore)incoming.Records!).Finish(store));
        }

        byte[] intact = _disk.Contents(FirstFile);
        _disk.Zero(FirstFile, hole, RecordBytes);
        Assert.IsType(hole == InnerHole ? typeof(StorageException) : typeof(StoreMismatchException), Record.Exception(Receive));
        receiver.Put(1);

        _disk.Put(FirstFile, intact);
        Assert.Equal(sender.Machine.AppliedIndex, Receive().AppliedIndex);
    }

    private void Write(int keys, StorageOptions? options = null)
    {
        using var node = new StoredMachine(_disk, options);
        node.Put(keys);
        node.Compact();
        node.Checkpoint();
    }

    private void AssertNames(StorageException? error, long offset)
    {
        var damage = StorageException.FindDamage(error);
        Assert.Equal((FirstFile, offset), (damage?.Path, damage?.Offset));
    }
}
