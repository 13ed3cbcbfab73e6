using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing;
using WebEtcd.Testing.State;

namespace WebEtcd.Storage.Tests;

/// <summary>Keys that come and go beside lasting ones cost no capacity, and do not prevent a start.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class ChurnTests
{
    /// <summary>A compaction decides in steps of four pages.</summary>
    private const int StepBytes = 16 << 10;

    private const int LongName = 900;

    /// <summary>Longer than a part of a record. Only the first part of such a deletion is copied early, so the second pass may move all again.</summary>
    private const int SplitName = 1500;

    /// <summary>The largest record takes this much of the memory for keys.</summary>
    private const int MostKeyBytes = 1700;

    public static TheoryData<int> Seeds => new(Enumerable.Range(SeedRange.First, LongRun.Count(quick: 6, medium: 30, large: 100)));

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Seeds))]
    public void Random_churn_with_compactions_defragmentations_and_crashes_keeps_all_bounds(int seed)
    {
        var random = new Random(seed);
        using var world = new ChurnWorld();
        int lastingKeys = Fill(world, random.Next(30, 450), valueBytes: random.Next(3000));
        var shortLived = new List<string>();
        bool splitsNames = seed % 3 == 0;
        for (int round = 0; round < 40; round++)
        {
            Churn(world, random, shortLived, lastingKeys, splitsNames ? SplitName : LongName);
            world.Compact(keptRevisions: world.FreeIndexBytes < 4 * MostKeyBytes ? 0 : random.Next(30));
            while (random.Next(3) == 0)
            {
                CrashDuringWork(world, random);
            }

            world.Work();
            AssertSettled(world);
            if (random.Next(10) == 0)
            {
                AssertOneDefragmentationFreesAll(world, rewrites: splitsNames ? 2 : 1);
            }
        }

        // The memory that compacted keys had is free for live ones, and a store that they fill is not rewritten again and again.
        world.Compact();
        world.Work();
        for (int key = 0; world.FreeIndexBytes > 500; key++)
        {
            world.Put($"new/{key}");
            world.Work();
            Assert.False(world.IsFull);
        }

        long movedBytes = world.MovedBytes;
        for (int round = 0; round < 15; round++)
        {
            world.Put("lasting/0");
            world.Compact();
            world.Work();
            Assert.False(world.IsFull);
        }

        Assert.InRange(world.MovedBytes - movedBytes, 0, 3 * world.Storage.Revisions.SizeInUseBytes);
        world.Crash(seed);
        Assert.Equal(1, world.StartScans);
        world.AssertEqualsModel();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_store_whose_deleted_keys_exceed_the_memory_starts_within_it_and_is_purged()
    {
        using var world = new ChurnWorld();
        world.Machine.IndexLimitBytes = long.MaxValue;
        Fill(world, keys: 400, valueBytes: 3000);
        ComeAndGo(world, keys: 150, LongName);
        world.Put(NameOf(7, LongName));
        world.Delete("lasting/399");
        world.Compact();
        world.Work();

        world.Crash(1);
        Assert.Equal(3, world.StartScans);
        Assert.InRange(world.StartPeakBytes, 1, ChurnWorld.StartLimitBytes);
        Assert.Equal(IndexSize.IndexedBytesOf(world.Model), IndexSize.IndexedBytesOf(world.Machine));
        Assert.Equal(world.Model.Kv.SizeInUseBytes, world.Machine.Kv.SizeInUseBytes);
        world.AssertEqualsModel();

        world.Work();
        world.Crash(2);
        Assert.Equal(1, world.StartScans);
        Assert.Equal(world.ModelStore.Count, world.Storage.Revisions.RecordCount);
    }

    [Fact]
    public void Obsolete_records_fill_the_memory_only_until_their_purge_has_run()
    {
        using var world = new ChurnWorld();
        Fill(world, keys: 300, valueBytes: 1000);
        ComeAndGo(world, keys: 90, nameBytes: 10);
        world.Compact();
        world.Work();
        Assert.False(world.Machine.Kv.IsPurgeDue);

        for (int key = 0; !world.IsFull; key++)
        {
            world.Put($"new/{key}");
        }

        Assert.True(world.FreeIndexBytes > 0);
        Assert.True(world.Machine.Kv.IsPurgeDue);
        world.Work();
        Assert.False(world.IsFull);
        world.AssertEqualsModel();
    }

    [Theory]
    [InlineData(700_000, true)]
    [InlineData(900_000, false)]
    public void A_store_near_its_quota_keeps_no_obsolete_record(long quotaBytes, bool isPurged)
    {
        using var world = new ChurnWorld(quotaBytes);
        Fill(world, keys: 200, valueBytes: 2500);
        ComeAndGo(world, keys: 20, nameBytes: 10, valueBytes: 2500);
        world.Compact();
        world.Work();
        Assert.Equal(isPurged, world.Storage.Revisions.RecordCount == world.ModelStore.Count);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_disk_that_fills_after_the_last_compaction_causes_a_purge()
    {
        using var world = new ChurnWorld();
        Fill(world, keys: 300, valueBytes: 8000);
        ComeAndGo(world, keys: 80, nameBytes: 10, valueBytes: 8000);
        world.Compact();
        world.Work();
        Assert.NotEqual(world.ModelStore.Count, world.Storage.Revisions.RecordCount);

        world.Disk.Capacity -= world.Disk.FreeBytes(StorageWorld.Root) - 1_000_000;
        world.Work();
        Assert.Equal(world.ModelStore.Count, world.Storage.Revisions.RecordCount);
        world.AssertEqualsModel();
    }

    [Fact]
    public void A_deletion_at_the_end_that_must_stay_for_one_pass_does_not_make_a_defragmentation_write_the_store_twice()
    {
        using var world = new ChurnWorld();
        world.Put("moved");
        world.Put("old");
        world.Put("old");
        Fill(world, keys: 200, valueBytes: 900);
        world.Delete("moved");
        world.Compact(keptRevisions: 1);
        world.Defragment();

        world.Put("old");
        world.Compact();
        AssertOneDefragmentationFreesAll(world);
        Assert.Equal(201, world.Storage.Revisions.RecordCount);
    }

    [Fact]
    public void A_purge_between_two_compactions_gives_way_to_the_next_one()
    {
        using var world = new ChurnWorld();
        Fill(world, keys: 300, valueBytes: 1000);
        ComeAndGo(world, keys: 90, nameBytes: 10);
        world.Compact();
        world.Work();
        world.Machine.IndexLimitBytes = IndexSize.IndexedBytesOf(world.Machine);

        world.WorkUntil(() =>
        {
            world.Put("next");
            world.Compact();
            world.Machine.SerializeTables();
            return false;
        });
        Assert.InRange(world.MovedBytes, 1, 2 * StepBytes);
        world.Work();
        Assert.Equal(world.ModelStore.Count, world.Storage.Revisions.RecordCount);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(10)]
    [InlineData(1500)]
    public void A_value_that_was_moved_behind_its_deletion_does_not_return_after_a_crash_at_any_step(int nameBytes)
    {
        bool isStopped = true;
        int steps = 1;
        for (; isStopped; steps++)
        {
            using var world = new ChurnWorld();
            world.Put(NameOf(0, nameBytes));
            world.Put("old");
            world.Put("old");
            world.Delete(NameOf(0, nameBytes));
            Fill(world, keys: 60, valueBytes: 900);
            world.Compact(keptRevisions: 61);
            world.Defragment();

            world.Compact();
            world.Machine.Kv.RequestPurge();
            int stepsLeft = steps;
            isStopped = false;
            world.WorkUntil(() => isStopped = --stepsLeft == 0);
            world.Checkpoint();
            world.Crash(steps);
            world.AssertEqualsModel();
            AssertOneDefragmentationFreesAll(world);
        }

        Assert.True(steps > 4, "the purge had too few steps");
    }

    private static void Churn(ChurnWorld world, Random random, List<string> shortLived, int lastingKeys, int longestName)
    {
        int[] lengths = random.Next(3) == 0 ? [10] : [10, LongName, LongName, longestName];
        for (int change = random.Next(80); change >= 0; change--)
        {
            bool hasRoom = world.FreeIndexBytes > 2 * MostKeyBytes;
            if (shortLived.Count > 0 && (!hasRoom || random.Next(12) < shortLived.Count) && world.FreeIndexBytes > 200)
            {
                int chosen = random.Next(shortLived.Count);
                world.Delete(shortLived[chosen]);
                shortLived.RemoveAt(chosen);
            }
            else if (hasRoom && random.Next(10) == 0)
            {
                world.Put($"lasting/{random.Next(lastingKeys)}", random.Next(3000));
            }
            else if (hasRoom)
            {
                // Some names come again after their deletion.
                shortLived.Add(NameOf(random.Next(random.Next(2) == 0 ? 5 : 100_000), lengths[random.Next(lengths.Length)]));
                world.Put(shortLived[^1], random.Next(2) * random.Next(1500));
            }
        }
    }

    private static void CrashDuringWork(ChurnWorld world, Random random)
    {
        if (random.Next(4) == 0)
        {
            world.Machine.Kv.RequestPurge();
        }

        world.WorkUntil(() => random.Next(8) == 0);
        if (random.Next(4) > 0)
        {
            world.Checkpoint();
        }

        world.Crash(random.Next());
        Assert.InRange(world.StartPeakBytes, 1, ChurnWorld.StartLimitBytes);
        world.AssertEqualsModel();
    }

    private static void AssertSettled(ChurnWorld world)
    {
        Assert.False(world.IsFull);
        Assert.Equal(world.Model.Kv.SizeInUseBytes, world.Machine.Kv.SizeInUseBytes);
        long liveBytes = DiskBytesOf(world.ModelStore);
        Assert.InRange(DiskBytesOf(world.Storage.Revisions) - liveBytes, 0, (liveBytes / 2) + (2 * StepBytes));
    }

    private static void AssertOneDefragmentationFreesAll(ChurnWorld world, int rewrites = 1)
    {
        // It writes the store once, and the deletions that must be copied first.
        long mostMovedBytes = world.MovedBytes + (rewrites * world.Storage.Revisions.SizeInUseBytes * 11 / 10) + StepBytes;
        world.Defragment();
        Assert.InRange(world.MovedBytes, 0, mostMovedBytes);
        Assert.InRange(world.Storage.Revisions.RecordCount, 0, world.ModelStore.Count);
        Assert.Equal(world.ModelStore.Revisions, world.Storage.Revisions.Scan().Select(record => record.Revision).Order());

        long movedBytes = world.MovedBytes;
        world.Defragment();
        Assert.Equal(movedBytes, world.MovedBytes);
    }

    private static long DiskBytesOf(IRevisionStore store)
    {
        var size = new DiskSize();
        store.Scan(size);
        return size.Bytes;
    }

    private static int Fill(ChurnWorld world, int keys, int valueBytes)
    {
        for (int key = 0; key < keys; key++)
        {
            world.Put($"lasting/{key}", valueBytes);
        }

        return keys;
    }

    private static void ComeAndGo(ChurnWorld world, int keys, int nameBytes, int valueBytes = 0)
    {
        for (int key = 0; key < keys; key++)
        {
            world.Put(NameOf(key, nameBytes), valueBytes);
            world.Delete(NameOf(key, nameBytes));
        }
    }

    private static string NameOf(int key, int bytes) => $"job/{key}/".PadRight(bytes, 'x');

    private sealed class DiskSize : IRevisionVisitor
    {
        private const int HeaderBytes = 88;

        public long Bytes { get; private set; }

        public void Visit(in RevisionRecordView record) => Bytes += HeaderBytes + record.Key.Length + record.ValueBytes;
    }
}
