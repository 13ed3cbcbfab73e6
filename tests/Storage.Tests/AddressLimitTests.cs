using WebEtcd.Shared.Observation;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;
using static WebEtcd.Storage.Tests.StoredMachine;

namespace WebEtcd.Storage.Tests;

/// <summary>An empty store is moved to a high address, as if it had written that much.</summary>
public sealed class AddressLimitTests
{
    /// <summary>FasterKV counts pages with 31 bits, so smaller ones would end earlier.</summary>
    private const int PageBits = 17;

    private static readonly StorageOptions s_options = Options with { RevisionPageBits = PageBits, RevisionSegmentBytes = 1 << 20 };
    private readonly SimulatedDisk _disk = new();

    [Fact]
    public void The_store_says_from_when_writes_must_be_refused()
    {
        using StoredMachine node = OpenAt(StorageView.RefusedFromWrittenBytes - (2 * RecordBytes));
        node.Put(1);
        Assert.False(node.Storage.IsOutOfAddresses);
        node.Put(1);
        Assert.True(node.Storage.IsOutOfAddresses);
        Assert.Equal(StorageView.RefusedFromWrittenBytes, node.Storage.View().StoreWrittenBytes);
    }

    [Theory]
    [InlineData(-1 << 16, true)]
    [InlineData(0, false)]
    public void Compactions_leave_the_last_addresses_to_deletions(long distance, bool compacts)
    {
        using StoredMachine node = OpenAt(AddressLimits.OfCompactions + distance);
        node.Put(100);
        node.Put(1, first: 99);
        node.Compact();
        node.Checkpoint();
        node.Machine.Kv.RequestPurge();
        Assert.Equal(compacts, node.Machine.Kv.CompactPhysically(() => false));
    }

    [Fact]
    public void A_record_in_the_last_page_stops_the_store()
    {
        using StoredMachine node = OpenAt(StorageView.MaxWrittenBytes - (1 << PageBits) - RecordBytes);
        node.Put(1);
        Assert.Contains("used up its addresses", Assert.Throws<StorageException>(() => node.Put(1)).Message);
    }

    private StoredMachine OpenAt(long address)
    {
        using (var empty = new StoredMachine(_disk, s_options))
        {
            empty.Checkpoint();
        }

        string store = Path.GetDirectoryName(_disk.Named("tables-")[0])!;
        (RecoveredCheckpoint checkpoint, CheckpointRange range) = CheckpointFile.Read(_disk, store, 0);
        CheckpointFile.Write(_disk, store, checkpoint, range with { Begin = address, End = address });
        return new StoredMachine(_disk, s_options);
    }
}
