using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Scattered records are read at their cached addresses. FasterKV would read more than twice their bytes.</summary>
public sealed class AddressCacheTests
{
    private const int Records = 4000;
    private const int ValueBytes = 500;

    private static readonly string Directory = Path.GetFullPath("/store");
    private static readonly RevisionLayout s_layout = new(PageBits: 16, SegmentBits: 18, MemoryBits: 18, IndexBytes: 1 << 14);

    private readonly SimulatedDisk _disk = new();

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(Outline.LogBytesPerByte)]
    public void Addresses_are_known_after_appends_a_compaction_and_a_start(int logBytesPerOutlineByte)
    {
        RevisionLayout layout = s_layout with { LogBytesPerOutlineByte = logBytesPerOutlineByte };
        CheckpointRange range;
        using (RevisionStore store = Fill(layout))
        {
            Assert.InRange(ReadBytesPerRecord(store), 400, 700);
            store.Append(OutlineTests.Record(Records + 2, ValueBytes));
            store.Compact(revision => revision.Main == Records + 2, () => false);
            Assert.False(store.TryRead(new Revision(Records + 2, 0), out _));
            Assert.InRange(ReadBytesPerRecord(store), 400, 700);
            range = store.CurrentRange();
            store.MakeDurable(range);
            store.WriteOutlines(range, () => false);
        }

        using RevisionStore again = Open(layout, range);
        Assert.InRange(ReadBytesPerRecord(again), 400, 700);
    }

    [Fact]
    public void Records_without_a_cached_address_are_read_too()
    {
        using RevisionStore store = Fill(s_layout with { AddressCacheBytes = 0 });
        Assert.InRange(ReadBytesPerRecord(store), 1200, long.MaxValue);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(AddressCache.MaxRecordBytes + 1)]
    public void The_last_copy_of_a_revision_is_read(int valueBytes)
    {
        using RevisionStore store = Fill(s_layout);
        store.Append(OutlineTests.Record(2, valueBytes));
        Assert.True(store.TryRead(new Revision(2, 0), out RevisionRecord record));
        Assert.Equal(valueBytes, record.KeyValue.Value.Length);
    }

    [Fact]
    public void A_failed_read_is_an_error_and_no_damage()
    {
        using RevisionStore store = Fill(s_layout);
        _disk.FailAt(_disk.Operations + 1, DiskFault.Crash);
        Assert.Throws<SimulatedCrashException>(() => _disk.SyncDirectory(Directory));
        Exception error = Assert.ThrowsAny<Exception>(() => store.Visit([new Revision(2, 0)], new ModRevisions()));
        Assert.IsType<SimulatedCrashException>(error.GetBaseException());
    }

    [Theory]
    [InlineData(long.MaxValue, 1 << 18, 0.98)]
    [InlineData(100_000, 1 << 16, 0.4)]
    public void The_cache_grows_within_its_limit_also_where_its_addresses_wrap(long maxBytes, long sizeBytes, double foundShare)
    {
        const int Count = 20_000;
        static RecordPlace PlaceOf(int i) => new((1L << 40) + ((i - 15_000) * 96L), 96);
        static Revision RevisionOf(int i) => new(i / 100, i % 100);
        var cache = new AddressCache(records: 100, maxBytes);
        for (int i = 0; i < Count; i++)
        {
            cache.GrowFor(i);
            cache.Add(RevisionKey.Of(RevisionOf(i), 0), PlaceOf(i).Address, 96);
        }

        int found = Enumerable.Range(0, Count).Count(i => cache.Find(RevisionOf(i), PlaceOf(Count).Address) == PlaceOf(i));
        Assert.InRange(found, foundShare * Count, Count);
        Assert.Equal(sizeBytes, cache.SizeBytes);
    }

    private long ReadBytesPerRecord(RevisionStore store)
    {
        Revision[] revisions = [.. Enumerable.Range(2, Records).Select(main => new Revision(main, 0))];
        new Random(1).Shuffle(revisions);
        long before = _disk.CachedReadBytes;
        var listed = new ModRevisions();
        Assert.Equal(Records, store.Visit(revisions, listed));
        Assert.Equal(revisions.Select(revision => revision.Main), listed.Mains);
        foreach (Revision revision in revisions)
        {
            Assert.True(store.TryRead(revision, out RevisionRecord record));
            Assert.Equal(OutlineTests.Record(revision.Main, ValueBytes), record);
        }

        return (_disk.CachedReadBytes - before) / (2 * Records);
    }

    private RevisionStore Fill(RevisionLayout layout)
    {
        _disk.CreateDirectory(Directory);
        RevisionStore store = Open(layout, null);
        for (long main = 2; main < Records + 2; main++)
        {
            store.Append(OutlineTests.Record(main, ValueBytes));
        }

        return store;
    }

    private RevisionStore Open(RevisionLayout layout, CheckpointRange? range) =>
        RevisionStore.Open(_disk, Directory, layout, new FailureLatch(_ => { }), range);

    internal sealed class ModRevisions : IKeyValueVisitor
    {
        public List<long> Mains { get; } = [];

        public void Visit(in KeyValueView keyValue) => Mains.Add(keyValue.ModRevision);
    }
}
