using static WebEtcd.Raft.Tests.RaftTest;

namespace WebEtcd.Raft.Tests;

/// <summary>Compares <see cref="EntryStore"/> with a list, for all short logs, compacted and packed up to each index.</summary>
public sealed class StoredLogTests
{
    private static IEnumerable<Stored> States =>
        from log in ShortLog.All
        from compacted in Numbers(0, log.Last)
        from packed in Numbers(compacted, log.Last)
        select new Stored(log, compacted, packed);

    [Fact]
    public void Each_range_reads_as_in_the_list() => Cases.Check(States, state =>
    {
        EntryStore storage = state.Create();
        Cases.Check(from low in Numbers(0, 5) from high in Numbers(Math.Max(low, 1) - 1, 5) select new { low, high }, c =>
        {
            if (c.low > state.Compacted && c.high <= state.Log.Last)
            {
                Expect.Log(state.Log.UpTo(c.high).Skip((int)c.low - 1), storage.Read(c.low, c.high));
                return;
            }

            string error = Assert.Throws<RaftInvariantException>(() => storage.Read(c.low, c.high)).Message;
            Assert.Contains(c.high > state.Log.Last ? "ends at" : "compacted", error, StringComparison.Ordinal);
        });
    });

    [Fact, Trait("Rule", "6")]
    public void Each_append_replaces_the_end_but_no_packed_entry_and_leaves_no_gap() => Cases.Check(
        from state in States
        from first in Numbers(1, state.Log.Last + 2)
        from count in Numbers(0, 2)
        select new { state, first, count },
        c =>
        {
            EntryStore storage = c.state.Create();
            Entry[] added = Entries.Of(c.first, Numbers(5, 4 + c.count));
            Entry[] list = c.state.Log.After(0);
            if (added.Length > 0 && (c.first <= c.state.Packed || c.first > c.state.Log.Last + 1))
            {
                Assert.Throws<RaftInvariantException>(() => storage.Write(added));
            }
            else
            {
                storage.Write(added);
                list = added.Length == 0 ? list : [.. c.state.Log.UpTo(c.first - 1), .. added];
            }

            AssertHolds(list, c.state.Compacted, storage);
        });

    [Fact]
    public void Each_compaction_removes_only_the_start() => Cases.Check(
        from state in States
        from index in Numbers(0, state.Log.Last + 1)
        select new { state, index },
        c =>
        {
            EntryStore storage = c.state.Create();
            if (c.index > c.state.Log.Last)
            {
                Assert.Throws<RaftInvariantException>(() => storage.DropThrough(c.index));
                return;
            }

            storage.DropThrough(c.index);
            AssertHolds(c.state.Log.After(0), Math.Max(c.index, c.state.Compacted), storage);
        });

    [Fact]
    public void A_compaction_to_a_size_stops_at_that_size_or_at_its_index() => Cases.Check(
        from kept in Numbers(0, 4)
        from maxIndex in Numbers(0, 5)
        select new { kept, maxIndex },
        c =>
        {
            Entry[] list = [.. Numbers(1, 4).Select(index => Entries.Text(1, index, new string('x', 100 * (int)index)))];
            var storage = new EntryStore(0, 0, new ConfState());
            storage.Write(list);
            storage.DropToFit(list.TakeLast((int)c.kept).Sum(EntryStore.BytesOf), c.maxIndex);
            AssertHolds(list, Math.Min(4 - c.kept, c.maxIndex), storage);
        });

    private static void AssertHolds(Entry[] list, ulong compacted, EntryStore storage)
    {
        ulong last = (ulong)list.Length;
        Expect.Equal((compacted + 1, last), (storage.FirstIndex, storage.LastIndex));
        Expect.Equal(list.Skip((int)compacted).Sum(EntryStore.BytesOf), storage.Bytes);
        Expect.Log(list.Skip((int)compacted), storage.ReadAll());
        for (ulong index = 0; index <= last + 1; index++)
        {
            ulong? expected = index < compacted || index > last ? null : index == 0 ? 0 : list[index - 1].Term;
            Expect.Equal(expected, storage.FindTerm(index));
        }
    }

    private sealed record Stored(ShortLog Log, ulong Compacted, ulong Packed)
    {
        public EntryStore Create()
        {
            var storage = new EntryStore(Compacted, Log.TermAt(Compacted), new ConfState());
            storage.Write(Log.After(Compacted));
            storage.Pack(Packed, int.MaxValue);
            return storage;
        }
    }
}
