using System.Buffers;
using System.Runtime.CompilerServices;

namespace WebEtcd.Raft.Tests;

/// <summary>A log whose first entries are packed behaves like one without packed entries.</summary>
public sealed class PackedEntriesTests
{
    private static readonly int[] s_payloadLengths = [0, 1, 100, 4_096, 10_000, 84_000, 84_001];

    private readonly EntryStore _log = NewLog();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Reads_equal_those_of_a_log_that_is_never_packed(int seed)
    {
        var random = new Random(seed);
        EntryStore model = NewLog();
        ulong committed = 0;
        ulong Between(ulong low, ulong high) => (ulong)random.NextInt64((long)low, (long)high + 1);
        for (ulong term = 1; term < 600; term++)
        {
            ulong first = Between(committed + 1, model.LastIndex + 1);
            Entry[] added = [.. Enumerable.Range(0, random.Next(1, 8)).Select(i => NewEntry(term, first + (ulong)i, s_payloadLengths[random.Next(s_payloadLengths.Length)]))];
            model.Write(added);
            _log.Write(added);
            committed = Between(committed, model.LastIndex);
            _log.Pack(committed, random.Next(12));

            ulong low = Between(model.FirstIndex, model.LastIndex);
            ulong high = Between(low, model.LastIndex + 1) - 1;
            ulong maxBytes = random.Next(3) == 0 ? ulong.MaxValue : Between(0, 300_000);
            AssertEqual(model.Read(low, high, maxBytes), _log.Read(low, high, maxBytes));
            Assert.Equal((model.FindTerm(low), model.PayloadBytes(low)), (_log.FindTerm(low), _log.PayloadBytes(low)));
            if (random.Next(20) == 0)
            {
                ulong lastRemoved = random.Next(3) == 0 ? committed : Between(model.FirstIndex - 1, committed);
                model.DropThrough(lastRemoved);
                _log.DropThrough(lastRemoved);
            }

            Assert.Equal((model.FirstIndex, model.LastIndex, model.Bytes), (_log.FirstIndex, _log.LastIndex, _log.Bytes));
        }
    }

    [Fact]
    public void Entries_that_were_read_do_not_change_when_their_memory_is_used_again()
    {
        AppendAndPack(1, 100);
        IReadOnlyList<Entry> read = _log.Read(1, 100);
        _log.DropThrough(100);
        AppendAndPack(101, 100);
        AssertEqual([.. Enumerable.Range(1, 100).Select(index => NewEntry(1, (ulong)index, 100))], read);
    }

    [Fact]
    public void The_log_does_not_refer_to_packed_entries()
    {
        WeakReference[] entries = AppendAndPack(1, 1000);
        GC.Collect();
        Assert.DoesNotContain(entries, entry => entry.IsAlive);
        Assert.Equal(1000UL, _log.LastIndex);
    }

    [Fact]
    public void A_packed_entry_cannot_be_replaced()
    {
        AppendAndPack(1, 3);
        Assert.Throws<RaftInvariantException>(() => _log.Write([NewEntry(2, 3, 1)]));
    }

    [Fact]
    public void A_snapshot_replaces_packed_entries()
    {
        AppendAndPack(1, 3);
        _log.RestartAt(new Snapshot(new SnapshotMetadata(9, 1, new ConfState { Voters = [1] }), default));
        AppendAndPack(10, 1);
        Assert.Equal((10UL, 10UL), (_log.FirstIndex, _log.LastIndex));
        AssertEqual([NewEntry(1, 10, 100)], _log.Read(10, 10));
    }

    [Fact]
    public void Packed_entries_are_released_although_an_unpacked_one_follows()
    {
        WeakReference[] entries = AppendAndPack(1, 1000, unpacked: 1);
        GC.Collect();
        Assert.Equal([entries[^1]], entries.Where(entry => entry.IsAlive));
        Assert.Equal(1000UL, _log.LastIndex);
    }

    [Fact]
    public void A_compaction_releases_large_entries()
    {
        WeakReference[] entries = AppendAndPack(1, 3, payloadBytes: 300_000);
        _log.DropThrough(2);
        GC.Collect();
        Assert.Equal([false, false, true], entries.Select(entry => entry.IsAlive));
        Assert.Equal(3UL, _log.LastIndex);
    }

    [Fact]
    public void A_few_arrays_of_limited_size_hold_the_entries_and_return_to_their_pool()
    {
        var pool = new CountingPool();
        var log = new EntryStore(0, 0, new ConfState(), pool);
        byte[] payload = new byte[4096];
        log.Write([.. RaftTest.Numbers(1, 1100).Select(index => new Entry(1, index, EntryType.Normal, payload))]);
        log.Pack(1100, 1);
        Assert.Single(pool.Lent);
        log.Write([NewEntry(1, 1101, 3 << 20)]);
        log.Pack(1101, 1101);
        Assert.InRange(pool.Lent.Count, 3, 20);
        Assert.Equal(2 << 20, pool.Lent.Max(array => array.Length));
        log.DropThrough(1101);
        Assert.Empty(pool.Lent);
    }

    private static EntryStore NewLog() => new(0, 0, new ConfState { Voters = [1] });

    private static Entry NewEntry(ulong term, ulong index, int payloadBytes)
    {
        byte[] payload = new byte[payloadBytes];
        payload.AsSpan().Fill((byte)(term + index));
        return new Entry(term, index, index % 3 == 0 ? EntryType.ConfChangeV2 : EntryType.Normal, payload);
    }

    private static void AssertEqual(IReadOnlyList<Entry> expected, IReadOnlyList<Entry> found)
    {
        Assert.Equal(expected.Select(entry => (entry.Term, entry.Index, entry.Type)), found.Select(entry => (entry.Term, entry.Index, entry.Type)));
        Assert.All(expected.Zip(found), pair => Assert.True(pair.First.Data.Span.SequenceEqual(pair.Second.Data.Span), $"entry {pair.First.Index}"));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference[] AppendAndPack(int first, int count, int payloadBytes = 100, ulong unpacked = 0)
    {
        Entry[] entries = [.. Enumerable.Range(first, count).Select(index => NewEntry(1, (ulong)index, payloadBytes))];
        _log.Write(entries);
        _log.Pack(_log.LastIndex - unpacked, count);
        return [.. entries.Select(entry => new WeakReference(entry))];
    }

    private sealed class CountingPool : ArrayPool<byte>
    {
        public HashSet<byte[]> Lent { get; } = [];

        public override byte[] Rent(int minimumLength)
        {
            byte[] array = new byte[minimumLength];
            Lent.Add(array);
            return array;
        }

        public override void Return(byte[] array, bool clearArray = false) => Assert.True(Lent.Remove(array));
    }
}
