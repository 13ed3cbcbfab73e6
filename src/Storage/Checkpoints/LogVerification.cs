using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>Reads the log as a start would, while it is written. It ends at the last record that was durable when the reading began.</summary>
/// <param name="pause">Called after each page.</param>
internal sealed class LogVerification(IDisk disk, string directory, MetaFile meta, long end, Action pause) : IWalPages
{
    public WalGeometry Geometry { get; } = meta.Current!.Geometry;

    public long EndPage => Geometry.PageOf(end - 1) + 1;

    private WalPosition Start => meta.Current!.LogStart.Position;

    /// <exception cref="StorageException">The log is damaged.</exception>
    public void Run()
    {
        for (WalPosition start = Start; start.Address < end; start = Start)
        {
            try
            {
                long reached = WalScanner.Scan(this, start, static _ => { }).End.Address;
                if (reached < end)
                {
                    string path = PathOf(Geometry.PageOf(reached));
                    throw StorageException.Damage("a record that was durable is missing", path, Geometry.OffsetInSegment(reached));
                }

                return;
            }
            catch (Exception error) when (error is StorageException or IOException && Geometry.SegmentOf(Start.Address) > Geometry.SegmentOf(start.Address))
            {
                // A checkpoint has released segments, and their files are being recycled. META names the new start before that begins.
            }
        }
    }

    public void Read(long page, Span<byte> buffer)
    {
        long address = page << Geometry.PageBits;
        using (var file = new UncachedFile(disk, PathOf(page)))
        {
            int read = file.Read(Geometry.OffsetInSegment(address), buffer[..(int)Math.Min(buffer.Length, end - address)]);
            buffer[read..].Clear();
        }

        pause();
    }

    public string PathOf(long page) => Path.Combine(directory, WalSegments.NameOf(Geometry.SegmentOf(page << Geometry.PageBits)));
}
