using WebEtcd.Raft;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Makes every single disk operation fail, in every way, on a disk that keeps working.</summary>
public sealed class FaultTests
{
    [Fact]
    public void A_failure_while_space_is_freed_stops_the_storage()
    {
        var disk = new SimulatedDisk();
        using IDiskFile file = new LatchedDisk(disk, new FailureLatch(_ => { })).Open("/file", DiskOpenMode.CreateNew);
        file.Write(0, new byte[8192]);
        disk.FailAt(disk.Operations + 1, DiskFault.InputOutputError);
        Assert.Contains("freeing space", Assert.Throws<StorageException>(() => file.TryFree(0, 4096)).Message, StringComparison.Ordinal);
        Assert.Throws<StorageException>(() => file.Write(0, [1]));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(DiskFault.InputOutputError)]
    [InlineData(DiskFault.ShortWrite)]
    public void After_a_failure_nothing_is_acknowledged_any_more_and_nothing_acknowledged_is_lost(DiskFault fault)
    {
        const int Seed = 43;
        var dry = new StorageWorld(Seed);
        dry.LiveUntilCrash(30);
        long operations = dry.Disk.Operations;
        dry.Storage!.Dispose();
        for (long at = 1; at <= operations; at++)
        {
            var world = new StorageWorld(Seed, $"{fault} at operation {at},");
            world.Disk.FailAt(at, fault);
            Exception? failure = world.LiveUntilFailure(30);
            Assert.True(failure is not null, $"{fault} at operation {at} ({world.Disk.FaultedOperation}) went unnoticed");
            Assert.Null(StorageException.FindDamage(failure));
            if (world.Storage is { } storage)
            {
                Assert.NotNull(world.Observer.Error);
                Assert.ThrowsAny<Exception>(() => storage.Append(new HardState(99, 1, 0), [], sync: true));
                Assert.ThrowsAny<Exception>(() => { storage.CheckpointAsync(1, 1, 2, new byte[1]).GetAwaiter().GetResult(); });
            }

            world.Restart((int)at, CrashStyle.LoseAll);
            world.Open();
            world.Storage!.Dispose();
        }
    }
}
