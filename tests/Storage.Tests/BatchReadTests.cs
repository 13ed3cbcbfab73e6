using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing;

namespace WebEtcd.Storage.Tests;

/// <summary>Batches of reads from real files. The process has few contexts for them, so no other test may run meanwhile.</summary>
[CollectionDefinition(nameof(BatchReadTests), DisableParallelization = true)]
[Collection(nameof(BatchReadTests))]
public sealed class BatchReadTests : IDisposable
{
    private const int Records = 4000;

    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-batch-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_batch_succeeds_only_if_each_read_is_complete()
    {
        Assert.SkipUnless(Environment.Is64BitProcess && File.Exists("/proc/sys/fs/aio-max-nr"), "needs 64-bit Linux with AIO");
        byte[] buffer = new byte[5];
        IDiskFile file = new PhysicalDisk().Open(Path.Combine(_directory, "file"), DiskOpenMode.CreateNew);
        using (file)
        {
            file.Write(0, "0123456789"u8);
            for (int round = 0; round < 10; round++)
            {
                Assert.False(file.TryReadMany([new(0, 2, 0), new(8, 3, 2)], buffer));
                Assert.False(file.TryReadMany([new(0, 2, 0), new(-5, 3, 2)], buffer));
                Assert.True(file.TryReadMany([new(1, 2, 3), new(7, 3, 0)], buffer));
                Assert.Equal("78912"u8.ToArray(), buffer);
            }

            Assert.Throws<ArgumentOutOfRangeException>(() => file.TryReadMany([new(0, 2, 4)], buffer));
        }

        Assert.False(file.TryReadMany([new(0, 1, 0)], buffer));
    }

    [Fact]
    public async Task Scattered_lists_are_complete_while_compactions_delete_their_files()
    {
        using RevisionStore store = Fill();
        var lists = Task.WhenAll(Enumerable.Range(0, 8).Select(seed => Task.Run(() => List(store, seed))));
        for (long last = Records + 2; !lists.IsCompleted; last++)
        {
            store.Append(OutlineTests.Record(last, valueBytes: 1));
            store.Compact(revision => revision.Main >= Records + 2, () => false);
            CheckpointRange range = store.CurrentRange();
            store.MakeDurable(range);
            store.FreeBefore(range, () => false);
        }

        await lists;
    }

    [Fact]
    public void Appends_continue_while_a_list_is_at_records_from_disk()
    {
        using RevisionStore store = Fill();

        // The first record is still in memory. The appends need more pages than the memory has.
        Revision[] revisions = [new(Records + 1, 0), new(200, 0), new(2, 0)];
        Task appends = Task.CompletedTask;
        bool hasAppended = false;
        store.Visit(revisions, new WaitingVisitor(revision: 2, () =>
        {
            appends = Task.Run(() =>
            {
                for (long main = Records + 2; main < Records + 100; main++)
                {
                    store.Append(OutlineTests.Record(main, valueBytes: 10_000));
                }
            });
            hasAppended = SpinWait.SpinUntil(() => appends.IsCompleted, Patience.Long);
        }));
        SpinWait.SpinUntil(() => appends.IsCompleted);
        Assert.True(hasAppended && appends.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scattered_list_reports_a_changed_or_truncated_file(bool truncates)
    {
        using RevisionStore store = Fill();
        using IDiskFile file = new PhysicalDisk().Open(Path.Combine(_directory, RevisionDevice.NameOf(0)), DiskOpenMode.Existing);
        List(store, seed: 1);
        if (truncates)
        {
            file.SetLength(100_000);
        }
        else
        {
            file.Write(300, [1]);
        }

        Assert.True(Assert.Throws<StorageException>(() => List(store, seed: 1)).IsDamage);
    }

    private static void List(RevisionStore store, int seed)
    {
        Revision[] revisions = [.. Enumerable.Range(2, Records).Select(main => new Revision(main, 0))];
        new Random(seed).Shuffle(revisions);
        var listed = new AddressCacheTests.ModRevisions();
        Assert.Equal(Records, store.Visit(revisions, listed));
        Assert.Equal(revisions.Select(revision => revision.Main), listed.Mains);
    }

    private RevisionStore Fill()
    {
        var layout = new RevisionLayout(PageBits: 16, SegmentBits: 20, MemoryBits: 18, IndexBytes: 1 << 16);
        var store = RevisionStore.Open(new PhysicalDisk(), _directory, layout, new FailureLatch(_ => { }), null);
        for (long main = 2; main < Records + 2; main++)
        {
            store.Append(OutlineTests.Record(main, valueBytes: main % 300 == 0 ? 40_000 : 500));
        }

        return store;
    }

    private sealed class WaitingVisitor(long revision, Action wait) : IKeyValueVisitor
    {
        public void Visit(in KeyValueView keyValue)
        {
            if (keyValue.ModRevision == revision)
            {
                wait();
            }
        }
    }
}
