using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>What a member reports about its WAL and its snapshots.</summary>
public sealed class WalViewTests
{
    private readonly SnapshotReceiver _member = new();
    private ulong _last;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_segments_equal_the_files_through_checkpoints_and_crashes(int seed)
    {
        var world = new StorageWorld(seed);
        for (int life = 0; life < 3; life++)
        {
            world.Open();
            for (int step = 0; step < 60; step++)
            {
                AssertEqualsFiles(world.Storage!.View(), world.Disk);
                world.Step();
            }

            world.Restart(seed, CrashStyle.Shuffle);
        }
    }

    [Fact]
    public void A_file_that_is_shorter_than_a_segment_counts_with_its_length()
    {
        using NodeStorage storage = _member.Open(StorageWorld.Options with { WalSegmentBytes = 64 << 20 });
        Append(storage, 3);
        StorageView view = storage.View();
        AssertEqualsFiles(view, _member.Disk);
        Assert.InRange(view.LogBytes, 1, 16 << 20);
        SegmentView segment = Assert.Single(view.Wal!.Segments);
        Assert.Equal((3UL, WalGeometry.FirstAddress + view.Wal.WrittenBytes), (segment.LastIndex, segment.UsedBytes));
    }

    [Fact]
    public async Task Only_the_newest_segments_are_listed_and_a_snapshot_lets_the_old_ones_go()
    {
        using NodeStorage storage = _member.Open();
        Append(storage, 400);
        StorageView full = storage.View();
        Assert.True(full.ActiveSegments > WalView.MaxSegments);
        AssertEqualsFiles(full, _member.Disk);
        Assert.Equal(400UL, full.Wal!.Segments[^1].LastIndex);
        Assert.Null(full.Wal.Snapshot);
        Assert.NotNull(full.Wal.DueAt);

        await storage.CheckpointAsync(400, 1, 2, new byte[1]);
        WalView wal = storage.View().Wal!;
        Assert.InRange(wal.Segments.Count, 1, 2);
        Assert.Equal((400UL, 1L, 0L, 396UL), (wal.Snapshot!.Index, wal.SnapshotCount, wal.BytesSinceSnapshot, wal.FirstIndex));
        Assert.Equal(full.Wal.WrittenBytes, wal.WrittenBytes);
        Assert.Null(wal.DueAt);
    }

    [Fact]
    public async Task A_snapshot_is_seen_while_it_is_taken_and_has_no_time_after_a_restart()
    {
        SnapshotView taken;
        using (NodeStorage storage = _member.Open())
        {
            Append(storage, 5);
            var seen = new List<ulong?>();
            _member.Disk.BeforeSync = _ => seen.Add(storage.View().Wal!.TakingIndex);
            await storage.CheckpointAsync(4, 1, 2, new byte[100]);
            _member.Disk.BeforeSync = null;
            Assert.Contains(4UL, seen);
            Assert.Null(storage.View().Wal!.TakingIndex);
            taken = storage.View().Wal!.Snapshot!;
            Assert.True(taken is { At: not null, Duration: not null, IsReceived: false });
        }

        using NodeStorage again = _member.Reopen();
        Assert.Equal(taken with { At = null, Duration = null }, again.View().Wal!.Snapshot);
        Assert.Equal(0, again.View().Wal!.SnapshotCount);
    }

    [Fact]
    public void A_received_snapshot_has_the_size_that_was_sent()
    {
        using var sender = new SnapshotSender();
        sender.Live(entries: 100, compactBelow: 50);
        using StoredSnapshot stored = sender.Storage.OpenSnapshot(1)!;
        using NodeStorage storage = _member.Open();
        IncomingSnapshot incoming = SnapshotReceiver.Transfer(stored, storage, chunk: 4096);
        incoming.Complete();
        storage.InstallSnapshot(incoming, new HardState(9, 3, stored.Manifest.AppliedIndex));

        SnapshotView received = storage.View().Wal!.Snapshot!;
        Assert.Equal((stored.Manifest.AppliedIndex, true), (received.Index, received.IsReceived));
        Assert.Equal(stored.Manifest.Encode().Length + stored.Length, received.Bytes);
        Assert.Equal(sender.Storage.View().Wal!.Snapshot!.Bytes, received.Bytes);
    }

    private static void AssertEqualsFiles(StorageView view, SimulatedDisk disk)
    {
        (string Name, long Bytes)[] files =
        [
            .. disk.Files()
                .Where(path => Path.GetFileName(path).StartsWith("raft.wal.", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Select(path => (Path.GetFileName(path), disk.Contents(path).LongLength)),
        ];
        Assert.Equal(files.TakeLast(WalView.MaxSegments), view.Wal!.Segments.Select(segment => (WalSegments.NameOf(segment.Number), segment.FileBytes)));
        Assert.Equal((files.Length, files.Sum(file => file.Bytes)), (view.ActiveSegments, view.LogBytes));
    }

    private void Append(NodeStorage storage, int count)
    {
        for (int i = 0; i < count; i++)
        {
            _last++;
            storage.Append(new HardState(1, 1, 0), [new Entry(1, _last, EntryType.Normal, new byte[700])], sync: true);
        }
    }
}
