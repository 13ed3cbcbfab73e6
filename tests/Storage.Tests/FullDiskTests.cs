using WebEtcd.Raft;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>
/// A full disk is not a broken one: acknowledged data is kept, operations that free space still work, and all others do again when there is space.
/// </summary>
public sealed class FullDiskTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_operation_without_room_stops_nothing_unless_it_was_a_sync()
    {
        const int Seed = 43;
        const int Steps = 30;
        var dry = new StorageWorld(Seed);
        dry.LiveUntilCrash(Steps);
        long operations = dry.Disk.Operations;
        dry.Storage!.Dispose();
        int full = 0;
        for (long at = 1; at <= operations; at++)
        {
            var world = new StorageWorld(Seed, $"no room at operation {at},");
            world.Disk.FailAt(at, DiskFault.NoSpace);
            Exception? failure = world.LiveUntilFailure(Steps);
            string faulted = world.Disk.FaultedOperation!;
            bool isFirstStart = failure is not null && world.Storage is null;
            Assert.True(isFirstStart || failure is not null == faulted.StartsWith("sync", StringComparison.Ordinal), $"{faulted}: {failure}");
            full += failure is null ? 1 : 0;
            world.Restart((int)at, CrashStyle.LoseAll);
            world.Open();
            world.Storage!.Dispose();
        }

        Assert.True(full > operations / 3, $"only {full} of {operations} went on");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_full_disk_accepts_operations_that_free_space_and_then_all_others(int seed)
    {
        var world = new StorageWorld(seed, "full disk,");
        world.Disk.Capacity = 400 << 10;
        world.Open();
        for (int i = 0; !world.Storage!.IsDiskFull; i++)
        {
            Assert.True(i < 10_000, "the disk does not get full");
            world.Append(3, skipSync: false);
            world.Apply();
        }

        // What a node still does on a full disk: deletions and hard states in the log, checkpoints, compactions.
        for (int i = 0; i < 5; i++)
        {
            world.Append(1, skipSync: false);
            world.Checkpoint();
            world.Compact();
        }

        Assert.Null(world.Observer.Error);
        world.RestartProcess();
        world.Open();
        world.Checkpoint();
        world.Disk.Capacity *= 4;
        world.Storage!.CheckFreeSpace();
        Assert.False(world.Storage.IsDiskFull);
        world.Append(10, skipSync: false);
        world.Restart(seed, CrashStyle.LoseAll);
        world.Open();
        Assert.False(world.Storage.IsDiskFull);
        world.Storage.Dispose();
    }

    [Fact]
    public void Writes_that_wait_for_space_are_read_back_and_have_a_limit()
    {
        var disk = new SimulatedDisk();
        using var file = new HoldingFile(new LatchedDisk(disk, new FailureLatch(static _ => { })).Open("/file", DiskOpenMode.CreateNew), maxHeldBytes: 6);
        file.Write(0, "abc"u8);
        disk.IsFilledByRoot = true;
        file.Write(2, "CDE"u8);
        file.Write(4, "efg"u8);
        byte[] bytes = new byte[9];
        Assert.Equal(6, file.Read(1, bytes));
        Assert.Equal("bCDefg"u8, bytes.AsSpan(0, 6));
        Assert.False(file.TryWriteHeld());

        disk.IsFilledByRoot = false;
        Assert.True(file.TryWriteHeld());
        Assert.Equal("abCDefg"u8.ToArray(), disk.Contents("/file"));
        disk.IsFilledByRoot = true;
        Assert.Throws<StorageException>(() => file.Write(7, "too long"u8));
    }

    [Fact]
    public void A_start_remembers_that_the_disk_was_full()
    {
        var world = new StorageWorld(5);
        world.Disk.Capacity = 400 << 10;
        world.Open();
        while (!world.Storage!.IsDiskFull)
        {
            world.Append(3, skipSync: false);
        }

        world.RestartProcess();
        world.Open();
        Assert.True(world.Storage!.IsDiskFull);
        world.Storage.Append(new HardState(99, 1, 0), [], sync: true);
        world.Storage.Dispose();
    }

    [Fact]
    public void Spare_segments_have_no_old_records_and_are_deleted_when_the_disk_gets_full()
    {
        var world = new StorageWorld(seed: 1);
        world.Open();
        for (int i = 0; world.Storage!.View().SpareSegments < 2; i++)
        {
            Assert.True(i < 1000, "there is never a second spare");
            world.Append(3, skipSync: false);
            world.Checkpoint();
        }

        string[] Spares() => [.. world.Disk.Files().Where(file => file.Contains("raft.spare", StringComparison.Ordinal))];
        Assert.Equal([-1, -1], Spares().Select(file => world.Disk.Contents(file).AsSpan().IndexOfAnyExcept((byte)0)));

        world.Disk.Capacity = world.Disk.Files().Sum(file => (long)world.Disk.Contents(file).Length) + 1000;
        for (int i = 0; !world.Storage.IsDiskFull; i++)
        {
            Assert.True(i < 10_000, "the disk does not get full");
            world.Append(1, skipSync: false);
            world.Apply();
        }

        world.Append(1, skipSync: false);
        Assert.Empty(Spares());
        world.Storage.Dispose();
    }

    [Fact]
    public void The_log_does_without_a_spare_segment_where_room_is_short()
    {
        var disk = new SimulatedDisk { Capacity = 300 << 10 };
        using var storage = NodeStorage.Open(StorageWorld.Options, disk, TimeProvider.System, new NullObserver());
        storage.Bootstrap(StorageWorld.Identity);
        for (ulong index = 1; storage.View().ActiveSegments < 10; index++)
        {
            storage.Append(new HardState(1, 1, 0), [new Entry(1, index, EntryType.Normal, new byte[1000])], sync: true);
        }

        Assert.Equal(0, storage.View().SpareSegments);
        Assert.False(storage.IsDiskFull);
    }
}
