using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>A start with large values reads the outlines of their files instead of the files.</summary>
public sealed class OutlineTests
{
    private static readonly string Directory = Path.GetFullPath("/store");
    private static readonly string FirstLog = Path.Combine(Directory, "rev.log.00000000");
    private const int Records = 3000;
    private static readonly RevisionLayout s_layout = new(PageBits: 14, SegmentBits: 18, MemoryBits: 16, IndexBytes: 1 << 14);

    [Fact]
    public void A_start_does_not_read_the_values_of_complete_files()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        Assert.True(Outlines(disk).Length > 8, $"{Outlines(disk).Length} outlines");
        disk.FlipBit(FirstLog, (64 + 28 + 56 + 200) * 8);

        using RevisionStore store = Open(disk, cut);
        Assert.Equal(Enumerable.Range(2, Records).Select(main => (long)main), Scan(store));
        Assert.True(store.TryRead(new Revision(900, 0), out RevisionRecord record));
        Assert.Equal(Record(900, 2000), record);
        Assert.Throws<StorageException>(() => store.TryRead(new Revision(2, 0), out _));
    }

    [Fact]
    public void Without_outlines_a_start_reads_the_files_and_finds_the_damage()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        disk.Delete(Outlines(disk)[0]);
        disk.FlipBit(FirstLog, (64 + 28 + 56 + 200) * 8);

        using RevisionStore store = Open(disk, cut);
        StorageException error = Assert.Throws<StorageException>(() => Scan(store));
        Assert.Equal((FirstLog, 64), (error.Path, error.Offset));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_live_record_that_has_become_zeros_is_neither_missed_nor_dropped_in_silence(bool compacts)
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        using IDiskFile file = disk.Open(FirstLog, DiskOpenMode.Existing);
        file.Write(0, new byte[s_layout.PageBytes]);

        using RevisionStore store = Open(disk, cut);
        StorageException error = compacts
            ? Assert.Throws<StorageException>(() => store.Compact(revision => revision.Main != 3, () => false))
            : Assert.Throws<StorageException>(() => store.TryRead(new Revision(3, 0), out _));
        Assert.Equal((true, FirstLog), (error.IsDamage, error.Path));
    }

    [Fact]
    public void A_start_finds_a_page_that_has_lost_its_records()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 100);
        using IDiskFile file = disk.Open(FirstLog, DiskOpenMode.Existing);
        file.Write(s_layout.PageBytes, new byte[s_layout.PageBytes]);

        using RevisionStore store = Open(disk, cut);
        StorageException error = Assert.Throws<StorageException>(() => Scan(store));
        Assert.Equal((FirstLog, s_layout.PageBytes), (error.Path, error.Offset));
    }

    [Fact]
    public void A_compaction_does_not_take_a_record_with_a_damaged_revision_for_obsolete()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 100);
        using RevisionStore store = Open(disk, cut);

        // Revision 2, the only live one, becomes 3.
        disk.FlipBit(FirstLog, (64 + 8) * 8);

        StorageException error = Assert.Throws<StorageException>(() => store.Compact(revision => revision.Main > 2, () => false));
        Assert.Equal((FirstLog, 64), (error.Path, error.Offset));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_damaged_or_incomplete_outline_is_made_again()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        string[] outlines = Outlines(disk);
        byte[][] before = [.. outlines.Select(disk.Contents)];
        for (int i = 0; i < outlines.Length; i++)
        {
            using IDiskFile file = disk.Open(outlines[i], DiskOpenMode.Existing);
            if (i % 2 == 0)
            {
                file.SetLength(i * 40);
            }
            else
            {
                disk.FlipBit(outlines[i], i * 800);
            }
        }

        using RevisionStore store = Open(disk, cut);
        Assert.Equal(Records, Scan(store).Length);
        Assert.Equal(before, outlines.Select(disk.Contents));
    }

    [Fact]
    public void The_outline_of_another_members_file_is_not_used()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        (SimulatedDisk other, _) = Write(valueBytes: 2100);
        foreach (string path in Outlines(disk))
        {
            byte[] bytes = other.Contents(path);
            using IDiskFile file = disk.Open(path, DiskOpenMode.Existing);
            file.SetLength(bytes.Length);
            file.Write(0, bytes);
        }

        using RevisionStore store = Open(disk, cut);
        Assert.Equal(Records, Scan(store).Length);
        for (long main = 2; main < Records + 2; main += 50)
        {
            Assert.True(store.TryRead(new Revision(main, 0), out RevisionRecord record), $"revision {main}");
            Assert.Equal(Record(main, 2000), record);
        }
    }

    [Fact]
    public void An_outline_takes_no_space_that_others_need()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        foreach (string outline in Outlines(disk))
        {
            disk.Delete(outline);
        }

        disk.Capacity -= disk.FreeBytes(Directory) - (1 << 20);
        using RevisionStore store = Open(disk, cut);
        Assert.Equal(Records, Scan(store).Length);
        Assert.Empty(Outlines(disk));
    }

    [Fact]
    public void A_damaged_file_gets_no_outline_so_that_the_next_start_finds_the_damage()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000, written => written.FlipBit(FirstLog, (64 + 28 + 30) * 8));
        Assert.DoesNotContain(Outlines(disk), path => path.EndsWith("00000000", StringComparison.Ordinal));
        Assert.NotEmpty(Outlines(disk));
        using RevisionStore again = Open(disk, cut);
        Assert.Throws<StorageException>(() => Scan(again));
    }

    [Fact]
    public void Outlines_of_files_after_an_older_checkpoint_are_deleted()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        int before = Outlines(disk).Length;
        using RevisionStore older = Open(disk, CheckpointRange.Empty);
        Assert.True(before > 0);
        Assert.Empty(Outlines(disk));
    }

    [Fact]
    public void Small_values_have_no_outlines()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 100);
        Assert.Empty(Outlines(disk));
        using RevisionStore store = Open(disk, cut);
        Assert.Equal(Records, Scan(store).Length);
        Assert.Empty(Outlines(disk));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_outline_is_deleted_with_its_file_also_if_an_older_release_deleted_only_the_file()
    {
        (SimulatedDisk disk, CheckpointRange cut) = Write(valueBytes: 2000);
        using (RevisionStore store = Open(disk, cut))
        {
            store.Compact(revision => revision.Main < 2500, () => false);
            cut = store.CurrentRange();
            store.MakeDurable(cut);
            store.FreeBefore(cut, isCheckpointDue: () => false);
            Assert.DoesNotContain(disk.Files(), path => path.EndsWith(".00000000", StringComparison.Ordinal));
        }

        string stale = "/store/rev.outline.00000001";
        disk.Open(stale, DiskOpenMode.CreateNew).Dispose();
        using RevisionStore again = Open(disk, cut);
        Assert.False(disk.FileExists(stale));
        Assert.Equal(Records + 2 - 2500, Scan(again).Length);
    }

    /// <summary>Writes records and a checkpoint, as a node does. <paramref name="damage"/> is called before the outlines are written.</summary>
    private static (SimulatedDisk Disk, CheckpointRange Cut) Write(int valueBytes, Action<SimulatedDisk>? damage = null)
    {
        var disk = new SimulatedDisk();
        disk.CreateDirectory(Directory);
        using RevisionStore store = Open(disk, null);
        for (long main = 2; main < Records + 2; main++)
        {
            store.Append(Record(main, valueBytes));
        }

        CheckpointRange cut = store.CurrentRange();
        store.MakeDurable(cut);
        damage?.Invoke(disk);
        store.WriteOutlines(cut, () => false);
        return (disk, cut);
    }

    private static long[] Scan(RevisionStore store)
    {
        var keys = new Keys();
        store.Scan(keys);
        return [.. keys.Mains.Order()];
    }

    private static string[] Outlines(SimulatedDisk disk) => [.. disk.Files().Where(path => path.Contains("outline", StringComparison.Ordinal)).Order()];

    internal static RevisionRecord Record(long main, int valueBytes) => new(new Revision(main, 0), (ulong)main, false, new KeyValue
    {
        Key = ByteString.CopyFromUtf8($"/key/{main}"),
        Value = ByteString.CopyFrom(new byte[valueBytes]),
        CreateRevision = main,
        ModRevision = main,
        Version = 1,
    });

    private static RevisionStore Open(SimulatedDisk disk, CheckpointRange? cut) => RevisionStore.Open(disk, Directory, s_layout, new FailureLatch(_ => { }), cut);

    private sealed class Keys : IRevisionVisitor
    {
        internal List<long> Mains { get; } = [];

        public void Visit(in RevisionRecordView record)
        {
            Assert.Equal($"/key/{record.Revision.Main}", System.Text.Encoding.UTF8.GetString(record.Key));
            Mains.Add(record.Revision.Main);
        }
    }
}
