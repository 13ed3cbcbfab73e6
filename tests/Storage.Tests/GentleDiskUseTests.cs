using WebEtcd.Raft;
using WebEtcd.Shared.Pacing;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>Background work leaves the disk free for the syncs of the log, for which clients wait.</summary>
public sealed class GentleDiskUseTests
{
    private static readonly string Directory = Path.GetFullPath("/store");
    private const int PageBytes = 1 << 12;
    private static readonly RevisionLayout s_layout = new(PageBits: 12, SegmentBits: 24, MemoryBits: 15, IndexBytes: 1 << 12);

    private readonly ObservedDisk _disk = new();

    [Fact]
    public void A_compaction_does_not_write_faster_than_the_disk()
    {
        using RevisionStore store = Open();
        for (long main = 2; main < 3000; main++)
        {
            store.Append(OutlineTests.Record(main, valueBytes: 500));
        }

        _disk.WaitedUntil = _disk.WrittenUntil;
        _disk.MostBytesAhead = 0;
        Assert.Equal(1499, store.Compact(revision => revision.Main % 2 == 0, () => false, isLazy: false, NewClients()).DeletedRecords);
        Assert.True(_disk.Waits > 100, $"only {_disk.Waits} waits");
        Assert.True(_disk.MostBytesAhead <= 4 * PageBytes, $"the disk was {_disk.MostBytesAhead} bytes behind");
        Assert.Equal(1499, store.Scan().Count);
    }

    [Fact]
    public void A_compaction_waits_for_its_own_writes_and_not_for_each_page_that_clients_fill()
    {
        _disk.CreateDirectory(Directory);
        _disk.Open($"{Directory}/{RevisionDevice.NameOf(0)}", DiskOpenMode.CreateNew).Dispose();
        using var device = new RevisionDevice(_disk, Directory, s_layout, new FailureLatch(_ => { }));
        var writes = new CompactionWrites(device, static () => { }, PageBytes, flushedUntil: 0, totalBytes: 0);
        for (int i = 1; i <= 100; i++)
        {
            writes.Written(PageBytes / 10, i * PageBytes);
        }

        Assert.InRange(_disk.Waits, 9, 10);
    }

    [Theory]
    [InlineData(500, 1)]
    [InlineData(501, 0)]
    public void A_compaction_stops_giving_way_when_clients_have_written_half_of_its_length(long clientPages, int expectedPauses)
    {
        _disk.CreateDirectory(Directory);
        using var device = new RevisionDevice(_disk, Directory, s_layout, new FailureLatch(_ => { }));
        int pauses = 0;
        var writes = new CompactionWrites(device, () => pauses++, PageBytes, flushedUntil: 0, totalBytes: 1000L * PageBytes);
        writes.Pause(clientPages * PageBytes);
        Assert.Equal(expectedPauses, pauses);
    }

    [Fact]
    public void A_failure_while_a_compaction_waits_for_the_disk_stops_the_node()
    {
        Exception? failure = null;
        _disk.CreateDirectory(Directory);
        var latch = new FailureLatch(e => failure = e);
        using var store = RevisionStore.Open(new LatchedDisk(_disk, latch), Directory, s_layout, latch, null);
        for (long main = 2; main < 3000; main++)
        {
            store.Append(OutlineTests.Record(main, valueBytes: 500));
        }

        _disk.FailsToWrite = true;
        Assert.Throws<StorageException>(() => store.Compact(revision => revision.Main % 2 == 0, () => false, isLazy: false, NewClients()));
        Assert.NotNull(failure);
    }

    [Fact]
    public async Task A_busy_log_overwrites_old_segments_whenever_they_retire()
    {
        var observer = new NullObserver();
        using var storage = NodeStorage.Open(StorageWorld.Options, new SimulatedDisk(), TimeProvider.System, observer);
        storage.Bootstrap(StorageWorld.Identity);
        for (ulong index = 1; observer.Cut.Count < 40; index++)
        {
            storage.Append(new HardState(1, 1, index), [new Entry(1, index, EntryType.Normal, new byte[1000])], sync: true);
            if (index % 7 == 0)
            {
                await storage.CheckpointAsync(index, 1, 1, StorageWorld.TablesOf(index));
            }
        }

        Assert.InRange(storage.View().RecycledSegments, 36, 40);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public void The_space_of_a_large_file_is_freed_in_steps(bool isCheckpointDue)
    {
        using RevisionStore store = Open();
        Append(store, 17 << 20);
        store.Compact(_ => true, () => false);
        Checkpoint(store, isCheckpointDue);

        Assert.InRange(_disk.FreedAtOnce.Max(), 1, 8 << 20);
        Assert.DoesNotContain("rev.log.00000000", _disk.List(Directory));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void While_checkpoints_are_due_each_frees_more_than_was_written_but_not_all_at_once()
    {
        using RevisionStore store = Open();
        Append(store, 40 << 20);
        Checkpoint(store, isCheckpointDue: true);
        store.Compact(_ => true, () => false);
        long before = store.SizeBytes;

        Append(store, 6 << 20);
        Checkpoint(store, isCheckpointDue: true);
        Assert.InRange(store.SizeBytes, 16 << 20, before - (6 << 20));
        Assert.True(store.HasFreeableSpace);

        Checkpoint(store, isCheckpointDue: false);
        Assert.InRange(store.SizeBytes, 6 << 20, 7 << 20);
        Assert.False(store.HasFreeableSpace);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Space_that_was_pinned_is_freed_in_steps_too()
    {
        using RevisionStore store = Open();
        Append(store, 17 << 20);
        store.Pin(CheckpointRange.FirstAddress);
        store.Compact(_ => true, () => false);
        Checkpoint(store, isCheckpointDue: false);
        Assert.False(store.HasFreeableSpace);

        store.Unpin(CheckpointRange.FirstAddress);
        Assert.Empty(_disk.FreedAtOnce);
        Assert.True(store.HasFreeableSpace);
        Checkpoint(store, isCheckpointDue: false);
        Assert.InRange(_disk.FreedAtOnce.Max(), 1, 8 << 20);
        Assert.DoesNotContain("rev.log.00000000", _disk.List(Directory));
    }

    private static void Append(RevisionStore store, long bytes)
    {
        for (long end = store.CurrentRange().End + bytes; store.CurrentRange().End < end;)
        {
            store.Append(OutlineTests.Record(main: store.CurrentRange().End, valueBytes: 900));
        }
    }

    private static void Checkpoint(RevisionStore store, bool isCheckpointDue)
    {
        CheckpointRange range = store.CurrentRange();
        store.MakeDurable(range);
        store.FreeBefore(range, () => isCheckpointDue);
    }

    private RevisionStore Open()
    {
        _disk.CreateDirectory(Directory);
        return RevisionStore.Open(_disk, Directory, s_layout, new FailureLatch(_ => { }), null);
    }

    private static WritePressure NewClients() =>
        new(TimeProvider.System, new SyncLatency(new NullObserver(), TimeSpan.FromSeconds(1), TimeProvider.System));

    /// <summary>Records how far the first file is written, and how far the writer has waited for that.</summary>
    private sealed class ObservedDisk : IDisk
    {
        private readonly SimulatedDisk _inner = new();

        internal long WrittenUntil { get; set; }

        internal long WaitedUntil { get; set; }

        internal long MostBytesAhead { get; set; }

        internal int Waits { get; set; }

        internal bool FailsToWrite { get; set; }

        /// <summary>Bytes of each range that was freed, and of each file that was deleted.</summary>
        internal List<long> FreedAtOnce { get; } = [];

        /// <summary>Bytes of a file that were freed before it was deleted.</summary>
        internal Dictionary<string, long> FreedBefore { get; } = [];

        public IDiskFile Open(string path, DiskOpenMode mode) => new ObservedFile(this, _inner.Open(path, mode));

        public bool FileExists(string path) => _inner.FileExists(path);

        public bool DirectoryExists(string path) => _inner.DirectoryExists(path);

        public IReadOnlyList<string> List(string directory) => _inner.List(directory);

        public void CreateDirectory(string path) => _inner.CreateDirectory(path);

        public void Rename(string from, string to) => _inner.Rename(from, to);

        public void Delete(string path)
        {
            FreedAtOnce.Add(_inner.Open(path, DiskOpenMode.Existing).Length - FreedBefore.GetValueOrDefault(path));
            _inner.Delete(path);
        }

        public void DeleteDirectory(string path) => _inner.DeleteDirectory(path);

        public void SyncDirectory(string path) => _inner.SyncDirectory(path);

        public IDisposable Lock(string path) => _inner.Lock(path);

        public long FreeBytes(string path) => _inner.FreeBytes(path);
    }

    private sealed class ObservedFile(ObservedDisk disk, IDiskFile inner) : IDiskFile
    {
        public string Path => inner.Path;

        public long Length => inner.Length;

        public int Read(long offset, Span<byte> buffer) => inner.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            inner.Write(offset, data);
            disk.WrittenUntil = Math.Max(disk.WrittenUntil, offset + data.Length);
            disk.MostBytesAhead = Math.Max(disk.MostBytesAhead, disk.WrittenUntil - disk.WaitedUntil);
        }

        public void WaitForWriting(long offset, long length)
        {
            disk.Waits++;
            disk.WaitedUntil = Math.Max(disk.WaitedUntil, offset + length);
            if (disk.FailsToWrite)
            {
                throw new IOException("input/output error");
            }
        }

        public void SetLength(long length) => inner.SetLength(length);

        public bool TryFree(long offset, long length)
        {
            disk.FreedAtOnce.Add(length);
            disk.FreedBefore[Path] = disk.FreedBefore.GetValueOrDefault(Path) + length;
            return inner.TryFree(offset, length);
        }

        public void Sync() => inner.Sync();

        public void Dispose() => inner.Dispose();
    }
}
