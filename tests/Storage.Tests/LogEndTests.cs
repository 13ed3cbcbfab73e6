using WebEtcd.Raft;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Tells a log that was cut short from one that a crash has interrupted.</summary>
public sealed class LogEndTests
{
    private static readonly string Segment = Path.Combine(StorageWorld.Root, "member", "wal", "raft.wal.00000000");
    private const int Entries = 20;
    private static readonly StorageOptions Options = StorageWorld.Options with { WalSegmentBytes = 1 << 20 };

    [Fact]
    public void Every_cut_that_loses_an_entry_is_found()
    {
        SimulatedDisk whole = Write(out int usedBytes);
        for (int length = 4; length < usedBytes; length += 12)
        {
            using var disk = new OverlayDisk(whole);
            disk.Open(Segment, DiskOpenMode.Existing).SetLength(length);
            using NodeStorage storage = Open(disk);
            StorageException loss = storage.Recovered.LogLoss!;
            Assert.Equal((Segment, length, true), (loss.Path, loss.Offset, loss.IsDamage));
        }

        using NodeStorage untouched = Open(whole);
        Assert.Equal(Entries, untouched.Recovered.Entries.Count);
        Assert.Null(untouched.Recovered.DiscardedLogEnd);
    }

    [Fact]
    public void A_file_that_an_earlier_release_has_ended_with_its_last_sector_is_whole()
    {
        SimulatedDisk disk = Write(out int usedBytes);
        Assert.NotEqual(0, usedBytes % WalGeometry.SectorBytes);
        using (IDiskFile file = disk.Open(Segment, DiskOpenMode.Existing))
        {
            file.SetLength(usedBytes + WalGeometry.SectorBytes - (usedBytes % WalGeometry.SectorBytes));
        }

        using NodeStorage storage = Open(disk);
        Assert.Null(storage.Recovered.DiscardedLogEnd);
        Assert.Null(storage.Recovered.LogLoss);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void No_crash_looks_like_a_cut_and_its_incomplete_write_is_named()
    {
        int incompleteWrites = 0;
        for (int seed = 0; seed < 40; seed++)
        {
            var disk = new SimulatedDisk();
            NodeStorage running = Open(disk);
            running.Bootstrap(StorageWorld.Identity);

            // The first batch comes before any zeros are prepared, and fills pages that are written at once.
            running.Append(new HardState(1, 0, 0), [new Entry(1, 1, EntryType.Normal, new byte[300_000 + (seed * 9000)])], sync: false);
            using NodeStorage storage = Open(disk.Restart(seed, seed % 2 == 0 ? CrashStyle.KeepAll : CrashStyle.Shuffle));
            Assert.True(storage.Recovered.LogLoss is null, $"seed {seed}");
            incompleteWrites += storage.Recovered.DiscardedLogEnd is null ? 0 : 1;
            Assert.Throws<StorageException>(running.Dispose);
        }

        Assert.NotEqual(0, incompleteWrites);
    }

    private static NodeStorage Open(IDisk disk) => NodeStorage.Open(Options, disk, TimeProvider.System, new NullObserver());

    private static SimulatedDisk Write(out int usedBytes)
    {
        var disk = new SimulatedDisk();
        using (NodeStorage storage = Open(disk))
        {
            storage.Bootstrap(StorageWorld.Identity);
            for (ulong index = 1; index <= Entries; index++)
            {
                storage.Append(null, [new Entry(1, index, EntryType.Normal, new byte[100])], sync: true);
            }
        }

        usedBytes = disk.Contents(Segment).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        return disk;
    }
}
