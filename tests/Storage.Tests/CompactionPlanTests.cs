using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>A compaction moves live records only where that frees enough space, and does not read what it drops.</summary>
public sealed class CompactionPlanTests
{
    private static readonly string Directory = Path.GetFullPath("/store");
    private const int Records = 2000;
    private static readonly RevisionLayout s_layout = new(PageBits: 14, SegmentBits: 18, MemoryBits: 16, IndexBytes: 1 << 14);

    private readonly SimulatedDisk _disk = new();

    [Fact]
    public void A_few_obsolete_records_do_not_make_a_large_store_move_its_live_ones()
    {
        using RevisionStore store = Fill(Records);
        CheckpointRange before = store.CurrentRange();
        static bool IsObsolete(Revision revision) => revision.Main < 1000 || revision.Main % 100 == 99;

        CompactionResult result = store.Compact(IsObsolete, () => false, isLazy: true);
        long deleted = result.DeletedRecords;
        Assert.InRange(deleted, 960, 998);
        Assert.True(result.FirstPosition < result.ObsoleteEnd);
        Assert.Equal(before.End, store.CurrentRange().End);

        result = store.Compact(IsObsolete, () => false);
        Assert.Equal((1008, result.ObsoleteEnd), (deleted + result.DeletedRecords, result.FirstPosition));
        Assert.Equal(Enumerable.Range(2, Records).Where(main => !IsObsolete(new Revision(main, 0))), store.Scan().Select(record => (int)record.Revision.Main).Order());
    }

    [Theory]
    [InlineData(1000, true)]
    [InlineData(1500, false)]
    public void Live_records_are_moved_if_they_are_at_most_twice_the_obsolete_ones_behind_them(int liveRecords, bool isMoved)
    {
        using RevisionStore store = Fill(Records);

        CompactionResult result = store.Compact(revision => revision.Main > liveRecords, () => false, isLazy: true);
        Assert.Equal(isMoved ? Records + 1 - liveRecords : 0, result.DeletedRecords);
    }

    [Fact]
    public void Obsolete_records_in_a_mostly_live_last_step_stay_until_a_purge()
    {
        using RevisionStore store = Fill(Records);
        static bool IsObsolete(Revision revision) => revision.Main is > 1000 and < Records - 10;

        Assert.Equal(985, store.Compact(IsObsolete, () => false, isLazy: true).DeletedRecords);
        Assert.Equal(4, store.Compact(IsObsolete, () => false).DeletedRecords);
    }

    [Theory]
    [InlineData(8, 1, true, true)]
    [InlineData(100, 30, true, false)]
    [InlineData(100, 34, true, true)]
    [InlineData(100, 1, false, true)]
    public void A_store_of_more_than_a_page_is_written_again_only_for_a_fair_share_or_a_purge(int records, int obsolete, bool isLazy, bool isMoved)
    {
        using RevisionStore store = Fill(records);
        long end = store.CurrentRange().End;
        bool IsObsolete(Revision revision) => revision.Main >= records + 2 - obsolete;

        CompactionResult result = store.Compact(IsObsolete, () => false, isLazy);
        Assert.Equal(isMoved ? obsolete : 0, result.DeletedRecords);
        Assert.Equal(isMoved ? 0 : obsolete, Math.Round(result.Left.DiskBytes / 2000.0));
        Assert.Equal(isMoved, store.CurrentRange().End > end);
    }

    [Fact]
    public void Many_small_obsolete_records_do_not_stay_behind_large_live_ones()
    {
        using RevisionStore store = Fill(Records);
        for (long main = Records + 2; main < 3 * Records; main++)
        {
            store.Append(OutlineTests.Record(main, valueBytes: 1));
        }

        Assert.Equal((2 * Records) - 2, store.Compact(revision => revision.Main > Records + 1, () => false, isLazy: true).DeletedRecords);
    }

    [Fact]
    public void Obsolete_records_between_few_live_ones_are_not_read()
    {
        using RevisionStore store = Fill(Records);
        using (IDiskFile file = _disk.Open($"{Directory}/{RevisionDevice.NameOf(1)}", DiskOpenMode.Existing))
        {
            file.Write(0, Enumerable.Repeat((byte)0xFF, 20_000).ToArray());
        }

        Assert.Equal(989, store.Compact(revision => revision.Main < 1000 && revision.Main % 100 != 0, () => false).DeletedRecords);
        Assert.True(store.TryRead(new Revision(200, 0), out RevisionRecord moved));
        Assert.Equal(OutlineTests.Record(200, valueBytes: 1900), moved);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_record_that_a_crash_left_half_moved_never_looks_damaged()
    {
        for (int crashAt = 1; crashAt < 90; crashAt++)
        {
            var disk = new SimulatedDisk();
            CheckpointRange? cut = null;
            using (RevisionStore store = Open(disk, null))
            {
                for (long main = 2; main < 22; main++)
                {
                    store.Append(OutlineTests.Record(main, valueBytes: 10_000));
                }

                // The checkpoint falls between any two parts that the compaction moves. The first 60 calls are those of the plan.
                int calls = 0;
                store.Compact(
                    revision =>
                    {
                        cut = ++calls == 60 + crashAt ? store.CurrentRange() : cut;
                        return revision.Main == 21;
                    },
                    () => false);
                cut ??= store.CurrentRange();
                store.MakeDurable(cut.Value);
            }

            for (int steps = 1; steps < 6; steps++)
            {
                SimulatedDisk restarted = disk.Restart(1, CrashStyle.KeepAll);
                using RevisionStore again = Open(restarted, cut);
                int left = steps;
                again.Compact(revision => revision.Main != 20, () => left-- == 0);
                Assert.Contains(again.Scan(), record => record.Revision.Main == 20);
            }
        }
    }

    private RevisionStore Fill(int records)
    {
        RevisionStore store = Open(_disk, null);
        for (long main = 2; main < records + 2; main++)
        {
            store.Append(OutlineTests.Record(main, valueBytes: 1900));
        }

        Checkpoint(store);
        return store;
    }

    private static void Checkpoint(RevisionStore store)
    {
        CheckpointRange range = store.CurrentRange();
        store.MakeDurable(range);
        store.FreeBefore(range, () => false);
        store.WriteOutlines(range, () => false);
    }

    private static RevisionStore Open(SimulatedDisk disk, CheckpointRange? cut)
    {
        disk.CreateDirectory(Directory);
        disk.SyncDirectory("/");
        return RevisionStore.Open(disk, Directory, s_layout, new FailureLatch(_ => { }), cut);
    }
}
