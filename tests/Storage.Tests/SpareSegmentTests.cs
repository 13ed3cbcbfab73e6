using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>The writer of the log runs between the preparer's choice of a job and the start of that job.</summary>
public sealed class SpareSegmentTests : IDisposable
{
    private const string Folder = "/wal";
    private const int SegmentBytes = 16 << 10;
    private const int SectorBytes = 512;
    private readonly SimulatedDisk _disk = new();
    private readonly FailureLatch _latch = new(_ => { });
    private readonly SpaceReserve _reserve;
    private readonly WalSegments _segments;
    private long _address;

    public SpareSegmentTests()
    {
        _disk.CreateDirectory(Folder);
        _reserve = new SpaceReserve(_disk, "/reserve", 0);
        _segments = new WalSegments(
            new LatchedDisk(_disk, _latch), Folder, WalGeometry.For(SegmentBytes), _latch, _reserve, new NullObserver(), inlineBackground: true);
    }

    public void Dispose()
    {
        _segments.Dispose();
        _reserve.Dispose();
    }

    /// <summary>Jobs 1 and 2 recycle a segment each. Job 3 fills the current segment with zeros, a need that the writer then ends.</summary>
    [Theory]
    [InlineData(3, SectorBytes)]
    [InlineData(3, 2 * SectorBytes)]
    [InlineData(3, SegmentBytes + (2 * SectorBytes))]
    [InlineData(2, SectorBytes)]
    [InlineData(2, 2 * SectorBytes)]
    [InlineData(1, 2 * SectorBytes)]
    public void Each_counted_spare_exists_and_no_record_is_overwritten(int job, int writtenBytes)
    {
        // A burst without a sync enters three segments, none of them prepared.
        Write((3 * SegmentBytes) - SectorBytes);
        int chosen = 0;
        _segments.Preparer.JobChosen = () => Write(++chosen == job ? writtenBytes : 0);
        _segments.RetireBefore(2);

        Assert.True(chosen >= job);
        Assert.Null(_latch.Failure);
        Assert.Equal(_segments.SpareCount, _disk.List(Folder).Count(name => name.StartsWith(WalSegments.SpareName, StringComparison.Ordinal)));
        Write(3 * SegmentBytes);
        byte[] sector = new byte[SectorBytes];
        for (long address = 2 * SegmentBytes; address < _address; address += SectorBytes)
        {
            _segments.Read((int)(address / SegmentBytes), address % SegmentBytes, sector);
            Assert.Equal(SectorAt(address), sector);
        }
    }

    private static byte[] SectorAt(long address) => [.. Enumerable.Repeat((byte)(1 + (address / SectorBytes % 250)), SectorBytes)];

    private void Write(int bytes)
    {
        for (long end = _address + bytes; _address < end; _address += SectorBytes)
        {
            _segments.Write((int)(_address / SegmentBytes), _address % SegmentBytes, SectorAt(_address));
        }
    }
}
