using static WebEtcd.Raft.Tests.RaftTest;

namespace WebEtcd.Raft.Tests;

/// <summary>Compares <see cref="MemoryLogStorage"/> with a list, for all short logs, compacted and packed up to each index.</summary>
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
        MemoryLogStorage storage = state.Create();
        Cases.Check(from low in Numbers(0, 5) from high in Numbers(low, 6) select new { low, high }, c =>
        {
            LogReadError error = c.low <= state.Compacted ? LogReadError.Compacted
                : c.high > state.Log.Last + 1 ? LogReadError.Unavailable
                : LogReadError.None;
            Expect.Equal(error, storage.Entries(c.low, c.high, ulong.MaxValue, out IReadOnlyList<Entry> read));
            Expect.Log(error == LogReadError.None ? state.Log.UpTo(c.high - 1).Skip((int)c.low - 1) : [], read);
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
            MemoryLogStorage storage = c.state.Create();
            Entry[] added = Entries.Of(c.first, Numbers(5, 4 + c.count));
            Entry[] taken = [.. added.Where(entry => entry.Index > c.state.Compacted)];
            Entry[] list = c.state.Log.After(0);
            if (taken.Length > 0 && (taken[0].Index <= c.state.Packed || c.first > c.state.Log.Last + 1))
            {
                Assert.Throws<RaftInvariantException>(() => storage.Append(added));
            }
            else
            {
                storage.Append(added);
                list = taken.Length == 0 ? list : [.. c.state.Log.UpTo(taken[0].Index - 1), .. taken];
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
            MemoryLogStorage storage = c.state.Create();
            if (c.index > c.state.Log.Last)
            {
                Assert.Throws<RaftInvariantException>(() => storage.Compact(c.index));
                return;
            }

            storage.Compact(c.index);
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
            var storage = new MemoryLogStorage(default, new ConfState(), 0, 0);
            storage.Append(list);
            storage.CompactToSize(list.TakeLast((int)c.kept).Sum(MemoryLogStorage.BytesOf), c.maxIndex);
            AssertHolds(list, Math.Min(4 - c.kept, c.maxIndex), storage);
        });

    private static void AssertHolds(Entry[] list, ulong compacted, MemoryLogStorage storage)
    {
        ulong last = (ulong)list.Length;
        Expect.Equal((compacted + 1, last), (storage.FirstIndex, storage.LastIndex));
        Expect.Equal(list.Skip((int)compacted).Sum(MemoryLogStorage.BytesOf), storage.Bytes);
        storage.Entries(compacted + 1, last + 1, ulong.MaxValue, out IReadOnlyList<Entry> read);
        Expect.Log(list.Skip((int)compacted), read);
        for (ulong index = 0; index <= last + 1; index++)
        {
            (LogReadError, ulong) expected = index < compacted ? (LogReadError.Compacted, 0)
                : index > last ? (LogReadError.Unavailable, 0)
                : (LogReadError.None, index == 0 ? 0 : list[index - 1].Term);
            Expect.Equal(expected, (storage.Term(index, out ulong term), term));
        }
    }

    private sealed record Stored(ShortLog Log, ulong Compacted, ulong Packed)
    {
        public MemoryLogStorage Create()
        {
            var storage = new MemoryLogStorage(default, new ConfState(), Compacted, Log.TermAt(Compacted));
            storage.Append(Log.After(Compacted));
            storage.Pack(Packed, int.MaxValue);
            return storage;
        }
    }
}
