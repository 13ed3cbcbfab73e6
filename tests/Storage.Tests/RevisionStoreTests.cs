using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>The revision store alone, with little memory, so that most reads go to the disk.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class RevisionStoreTests
{
    private static readonly string Directory = Path.GetFullPath("/store");
    private static readonly RevisionLayout s_small = new(PageBits: 14, SegmentBits: 18, MemoryBits: 17, IndexBytes: 1 << 14);

    [Fact]
    public void Records_are_read_from_memory_and_disk_by_any_thread_while_others_are_appended()
    {
        using RevisionStore store = Open(new SimulatedDisk(), null);
        for (long main = 2; main < 5000; main++)
        {
            store.Append(Record(main, 0));
        }

        Parallel.For(0, 4, reader =>
        {
            if (reader == 0)
            {
                for (long main = 5000; main < 12000; main++)
                {
                    store.Append(Record(main, 0));
                }

                return;
            }

            var random = new Random(reader);
            for (int i = 0; i < 5000; i++)
            {
                long main = random.NextInt64(2, 5000);
                Assert.True(store.TryRead(new Revision(main, 0), out RevisionRecord record), $"revision {main}");
                Assert.Equal(Record(main, 0), record);
            }
        });
        Assert.False(store.TryRead(new Revision(12000, 0), out _));
        Assert.Equal(11998, store.Scan().Count);
    }

    [Fact]
    public void Records_read_one_after_the_other_are_those_that_are_there_while_more_are_written()
    {
        using RevisionStore store = Open(new SimulatedDisk(), null);
        long written = 1;
        for (int round = 0; round < 40; round++)
        {
            for (int i = 0; i < 300; i++)
            {
                store.Append(Record(++written, 0));
            }

            // Up to the newest record, which the pages on the disk do not contain yet.
            for (long main = Math.Max(2, written - 2500); main <= written; main++)
            {
                Assert.True(store.TryRead(new Revision(main, 0), out RevisionRecord record), $"revision {main} of {written}");
                Assert.Equal(Record(main, 0), record);
            }
        }
    }

    [Fact]
    public void Adding_a_revision_again_leaves_one_equal_record()
    {
        using RevisionStore store = Open(new SimulatedDisk(), null);
        for (int round = 0; round < 2; round++)
        {
            for (long main = 2; main < 3000; main++)
            {
                store.Append(Record(main, 1));
            }
        }

        Assert.Equal(2998, store.Scan().Count);
        Assert.True(store.TryRead(new Revision(2, 1), out RevisionRecord first));
        Assert.Equal(Record(2, 1), first);
    }

    [Fact]
    public void A_value_that_imitates_the_header_of_a_record_is_no_damage()
    {
        // The second part would begin with the header of this very revision.
        var imitation = new RevisionRecord(new Revision(7, 0), 6, false, new KeyValue { Key = ByteString.CopyFromUtf8("k"), ModRevision = 7 });
        int headerBytes = RevisionCodec.EncodedLength(imitation);
        byte[] value = new byte[3 * s_small.MaxPartBytes];
        RevisionCodec.Encode(imitation, 1, value.AsSpan(s_small.MaxPartBytes - headerBytes, headerBytes));
        imitation.KeyValue.Value = ByteString.CopyFrom(value);
        var disk = new SimulatedDisk();
        CheckpointRange cut;
        using (RevisionStore store = Open(disk, null))
        {
            store.Append(imitation);
            cut = store.CurrentRange();
            store.MakeDurable(cut);
        }

        using RevisionStore again = Open(disk.Restart(1, CrashStyle.LoseAll), cut);
        Assert.Equal([imitation], again.Scan());
        Assert.Equal(1, again.Compact(_ => true, () => false).DeletedRecords);
    }

    [Fact]
    public void A_value_larger_than_a_page_and_an_empty_one_come_back()
    {
        var disk = new SimulatedDisk();
        var large = new RevisionRecord(new Revision(7, 0), 6, false, new KeyValue { Key = ByteString.CopyFromUtf8("large"), Value = Bytes(1_000_000), ModRevision = 7 });
        var empty = new RevisionRecord(new Revision(8, 0), 7, true, new KeyValue { Key = ByteString.CopyFromUtf8("k"), ModRevision = 8 });
        CheckpointRange cut;
        using (RevisionStore store = Open(disk, null))
        {
            store.Append(large);
            store.Append(empty);
            cut = store.CurrentRange();
            store.MakeDurable(cut);
        }

        using RevisionStore again = Open(disk.Restart(1, CrashStyle.LoseAll), cut);
        Assert.Equal([large, empty], again.Scan().OrderBy(record => record.Revision));
        Assert.True(again.TryRead(new Revision(7, 0), out RevisionRecord read));
        Assert.Equal(large, read);
        Assert.Equal(1, again.Compact(revision => revision.Main == 8, () => false).DeletedRecords);
        Assert.True(again.TryRead(new Revision(7, 0), out read));
        Assert.Equal(large, read);
    }

    [Fact]
    public void Records_are_shown_in_the_order_asked_for_from_memory_and_disk_small_and_large()
    {
        using RevisionStore store = Open(new SimulatedDisk(), null);
        for (long main = 2; main < 6000; main++)
        {
            store.Append(main % 500 == 0
                ? new RevisionRecord(new Revision(main, 0), 1, false, new KeyValue { Key = ByteString.CopyFromUtf8("large"), Value = Bytes(50_000), ModRevision = main })
                : Record(main, 0));
        }

        var random = new Random(4);
        for (int round = 0; round < 50; round++)
        {
            Revision[] asked = [.. Enumerable.Range(0, 200).Select(_ => new Revision(random.NextInt64(2, 6000), 0))];
            var seen = new KeyValueList();
            Assert.Equal(asked.Length, store.Visit(asked, seen));
            Assert.Equal(asked.Select(revision => Read(store, revision)), seen.KeyValues);
        }

        Assert.Equal(1, store.Visit([new Revision(2, 0), new Revision(6000, 0), new Revision(3, 0)], new KeyValueList()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compaction_leaves_the_records_after_the_last_obsolete_one_in_place(bool hasOutlines)
    {
        var disk = new SimulatedDisk();
        using RevisionStore store = Open(disk, null, s_small with { LogBytesPerOutlineByte = 1 });
        CheckpointRange first = AppendDurably(store, 2, 3000);
        CheckpointRange all = AppendDurably(store, 3000, 9000);
        store.WriteOutlines(all, () => !hasOutlines);
        Assert.Equal(hasOutlines, disk.Files().Any(path => path.Contains("outline", StringComparison.Ordinal)));

        Assert.Equal(0, store.Compact(_ => false, () => false).DeletedRecords);
        Assert.Equal(all, store.CurrentRange());

        Assert.Equal(1499, store.Compact(revision => revision.Main < 3000 && revision.Main % 2 == 1, () => false).DeletedRecords);
        Assert.Equal(first.End, store.CurrentRange().Begin);
        Assert.Equal(Enumerable.Range(2, 8998).Where(main => main >= 3000 || main % 2 == 0), store.Scan().Select(record => (int)record.Revision.Main).Order());
    }

    [Fact]
    public void Ascending_revisions_are_visited_across_gaps_and_moved_records()
    {
        using RevisionStore store = Open(new SimulatedDisk(), null);
        AppendDurably(store, 2, 9000);
        static bool IsObsolete(Revision revision) => revision.Main < 3000 && revision.Main % 50 == 0;
        store.Compact(IsObsolete, () => false);
        var random = new Random(1);
        Revision[] wanted = [.. Enumerable.Range(2, 8998).Select(main => new Revision(main, 0)).Where(revision => !IsObsolete(revision) && random.Next(10) > 0)];
        var visited = new KeyValueList();

        Assert.Equal(wanted.Length, store.Visit(wanted, visited));
        Assert.Equal(wanted.Select(revision => Record(revision.Main, 0).KeyValue), visited.KeyValues);
        Assert.Equal(49, store.Visit([.. Enumerable.Range(51, 80).Select(main => new Revision(main, 0))], visited));
    }

    [Fact]
    public void A_damaged_record_among_its_neighbours_is_reported()
    {
        var disk = new SimulatedDisk();
        using RevisionStore store = Open(disk, null);
        AppendDurably(store, 2, 3000);
        string file = Path.Combine(Directory, RevisionDevice.NameOf(0));
        disk.FlipBit(file, 8L * disk.Contents(file).AsSpan().IndexOf(Bytes(40).Span));
        var visited = new KeyValueList();

        StorageException error = Assert.Throws<StorageException>(() => store.Visit([.. Enumerable.Range(2, 100).Select(main => new Revision(main, 0))], visited));
        Assert.Contains("checksum", error.Message, StringComparison.Ordinal);
        Assert.Equal(39, visited.KeyValues[^1].ModRevision);
    }

    private static CheckpointRange AppendDurably(RevisionStore store, long first, long end)
    {
        for (long main = first; main < end; main++)
        {
            store.Append(Record(main, 0));
        }

        CheckpointRange range = store.CurrentRange();
        store.MakeDurable(range);
        return range;
    }

    private static KeyValue Read(RevisionStore store, Revision revision)
    {
        Assert.True(store.TryRead(revision, out RevisionRecord record));
        return record.KeyValue;
    }

    private sealed class KeyValueList : IKeyValueVisitor
    {
        public List<KeyValue> KeyValues { get; } = [];

        public void Visit(in KeyValueView keyValue) => KeyValues.Add(new KeyValue
        {
            Key = ByteString.CopyFrom(keyValue.Key),
            CreateRevision = keyValue.CreateRevision,
            ModRevision = keyValue.ModRevision,
            Version = keyValue.Version,
            Value = ByteString.CopyFrom(keyValue.Value),
            Lease = keyValue.Lease,
        });
    }

    [Fact]
    public void One_revision_may_delete_more_than_a_million_keys()
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        var disk = new SimulatedDisk();
        using RevisionStore store = Open(disk, null, new RevisionLayout(20, 26, 24, 1 << 20));
        const int Keys = 1_100_000;
        var keyValue = new KeyValue { Key = ByteString.CopyFromUtf8("k"), ModRevision = 9 };
        for (int sub = 0; sub < Keys; sub++)
        {
            store.Append(new RevisionRecord(new Revision(9, sub), 8, true, keyValue));
        }

        Assert.True(store.TryRead(new Revision(9, Keys - 1), out _));
        Assert.True(store.TryRead(new Revision(9, 1 << 20), out _));
        Assert.False(store.TryRead(new Revision(10, 0), out _));
        Assert.Equal(Keys, store.Scan().Count);
    }

    [Fact]
    public void A_checkpoint_ends_exactly_where_it_was_cut_and_the_index_may_have_grown_before()
    {
        var disk = new SimulatedDisk();
        CheckpointRange cut;
        using (RevisionStore store = Open(disk, null))
        {
            for (long main = 2; main < 20_000; main++)
            {
                store.Append(Record(main, main % 3));
            }

            cut = store.CurrentRange();
            for (long main = 20_000; main < 21_000; main++)
            {
                store.Append(Record(main, 0));
            }

            store.MakeDurable(cut);
            Assert.True(cut.IndexBytes > s_small.IndexBytes, "the index has not grown");
        }

        using RevisionStore again = Open(disk.Restart(3, CrashStyle.LoseAll), cut);
        HashSet<Revision> found = [.. again.Scan().Select(record => record.Revision)];
        Assert.Equal(19_998, found.Count);
        Assert.DoesNotContain(new Revision(20_000, 0), found);
        for (long main = 2; main < 20_000; main += 7)
        {
            Assert.True(again.TryRead(new Revision(main, main % 3), out RevisionRecord record), $"revision {main}");
            Assert.Equal(Record(main, main % 3), record);
        }
    }

    [Fact]
    public void A_compaction_during_reads_and_writes_drops_only_obsolete_records()
    {
        var disk = new SimulatedDisk();
        CheckpointRange cut;
        using (RevisionStore store = Open(disk, null))
        {
            for (long main = 2; main < 8000; main++)
            {
                store.Append(Record(main, 0));
            }

            long before = store.SizeInUseBytes;
            long dropped = 0;
            Parallel.Invoke(
                () => dropped = store.Compact(revision => revision.Main < 8000 && revision.Main % 5 != 0, () => false).DeletedRecords,
                () =>
                {
                    for (long main = 8000; main < 10_000; main++)
                    {
                        store.Append(Record(main, 0));
                    }
                },
                () =>
                {
                    for (long main = 5; main < 8000; main += 5)
                    {
                        Assert.True(store.TryRead(new Revision(main, 0), out RevisionRecord record), $"revision {main}");
                        Assert.Equal(Record(main, 0), record);
                    }
                });
            Assert.Equal(7998 - 1599, dropped);
            Assert.True(store.SizeInUseBytes < before, "nothing was given back");
            cut = store.CurrentRange();
            store.MakeDurable(cut);
            store.FreeBefore(cut, isCheckpointDue: () => false);
        }

        using RevisionStore again = Open(disk.Restart(5, CrashStyle.LoseAll), cut);
        long[] expected = [.. Enumerable.Range(2, 9998).Select(main => (long)main).Where(main => main >= 8000 || main % 5 == 0)];
        Assert.Equal(expected, again.Scan().Select(record => record.Revision.Main).Order());
    }

    [Fact]
    public void Compaction_stops_when_asked_and_loses_nothing()
    {
        using RevisionStore store = Open(new SimulatedDisk(), null);
        for (long main = 2; main < 8000; main++)
        {
            store.Append(Record(main, 0));
        }

        int asked = 0;
        store.Compact(revision => revision.Main % 2 == 0, () => asked++ > 1);
        Assert.Equal(3999, store.Scan().Count(record => record.Revision.Main % 2 == 1));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Interrupted_compactions_leave_no_large_record_that_looks_damaged()
    {
        for (int firstSteps = 1; firstSteps < 12; firstSteps += 2)
        {
            for (int secondSteps = 1; secondSteps < 12; secondSteps += 2)
            {
                var disk = new SimulatedDisk();
                CheckpointRange cut;
                using (RevisionStore store = Open(disk, null))
                {
                    for (long main = 2; main < 22; main++)
                    {
                        store.Append(Large(main));
                    }

                    // The first compaction moves some records whole and one in part, the second drops some of them.
                    int left = firstSteps;
                    store.Compact(_ => false, () => left-- == 0);
                    left = secondSteps;
                    store.Compact(revision => revision.Main % 5 != 0, () => left-- == 0);
                    cut = store.CurrentRange();
                    store.MakeDurable(cut);
                }

                using RevisionStore again = Open(disk.Restart(1, CrashStyle.LoseAll), cut);
                Assert.Equal([5L, 10, 15, 20], again.Scan().Select(record => record.Revision.Main).Where(main => main % 5 == 0).Order());
                again.Compact(revision => revision.Main % 5 != 0, () => false);
                Assert.Equal([Large(5), Large(10), Large(15), Large(20)], again.Scan().OrderBy(record => record.Revision));
            }
        }

        static RevisionRecord Large(long main) => Record(main, 0) with { KeyValue = new KeyValue { Key = Bytes(10), Value = Bytes(30_000), ModRevision = main, Version = 1 } };
    }

    [Theory]
    [InlineData(700)]
    [InlineData(701)]
    [InlineData(703)]
    [InlineData(1507)]
    public void A_store_whose_beginning_was_given_back_opens_whole(int records)
    {
        var disk = new SimulatedDisk();
        CheckpointRange cut;
        long size;
        using (RevisionStore store = Open(disk, null))
        {
            for (long main = 2; main < records; main++)
            {
                store.Append(Record(main, 0));
            }

            size = store.SizeBytes;
            store.Compact(revision => revision.Main % 10 != 0, () => false);
            cut = store.CurrentRange();
            store.MakeDurable(cut);
            Assert.True(store.HasFreeableSpace);
            store.FreeBefore(cut, isCheckpointDue: () => false);
            Assert.False(store.HasFreeableSpace);
            Assert.InRange(store.SizeBytes, 1, size / 2);
        }

        using RevisionStore again = Open(disk.Restart(1, CrashStyle.KeepAll), cut);
        Assert.Equal((records - 1) / 10, again.Scan().Count(record => record == Record(record.Revision.Main, 0)));
    }

    [Fact]
    public void A_flipped_bit_in_a_value_is_an_error_and_stays_one()
    {
        var disk = new SimulatedDisk();
        CheckpointRange cut;
        using (RevisionStore store = Open(disk, null))
        {
            for (long main = 2; main < 50; main++)
            {
                store.Append(Record(main, 0));
            }

            cut = store.CurrentRange();
            store.MakeDurable(cut);
        }

        disk = disk.Restart(1, CrashStyle.LoseAll);
        disk.FlipBit("/store/rev.log.00000000", (64 + 24 + 4 + 60) * 8);
        StorageException error = Assert.Throws<StorageException>(() => Open(disk, cut));
        Assert.Equal((true, 64), (error.IsDamage, error.Offset));
    }

    [Fact]
    public void A_missing_file_is_named()
    {
        var disk = new SimulatedDisk();
        disk.CreateDirectory(Directory);
        StorageException error = Assert.Throws<StorageException>(() => Open(disk, new CheckpointRange(64, 1000, 3, 0)));
        Assert.Equal(Path.Combine(Directory, "rev.log.00000000"), error.Path);
    }

    private static RevisionRecord Record(long main, long sub) => new(new Revision(main, sub), (ulong)main - 1, main % 11 == 0, new KeyValue
    {
        Key = ByteString.CopyFromUtf8($"/registry/{main % 100}"),
        Value = Bytes((int)(main % 200)),
        CreateRevision = 1,
        ModRevision = main,
        Version = main % 9,
        Lease = main % 4,
    });

    private static ByteString Bytes(int count)
    {
        byte[] bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return ByteString.CopyFrom(bytes);
    }

    private static RevisionStore Open(SimulatedDisk disk, CheckpointRange? cut, RevisionLayout? layout = null)
    {
        disk.CreateDirectory(Directory);
        disk.SyncDirectory("/");
        return RevisionStore.Open(disk, Directory, layout ?? s_small, new FailureLatch(_ => { }), cut);
    }
}
