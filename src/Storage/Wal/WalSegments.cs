using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Wal;

/// <summary>
/// The segment files of the log. <c>raft.wal.NNNNNNNN</c> contains the addresses from N to N+1 times the segment size, and zeros where nothing is written
/// yet. Only one thread at a time writes records: the thread that writes the log, or a checkpoint that syncs it. <see cref="SegmentPreparer"/> prepares and
/// recycles files on another thread.
/// </summary>
internal sealed class WalSegments : IWalPages, IDisposable
{
    private const string Prefix = "raft.wal.";
    internal const string SpareName = "raft.spare";
    internal const string UnfinishedSpareName = "raft.spare.tmp";
    private const long ExtensionBytes = 256 << 10;
    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, WalSegment> _segments = [];
    private readonly IStorageObserver _observer;
    private readonly SegmentPreparer _preparer;
    private readonly SpaceReserve _reserve;
    private volatile WalSegment[] _active;
    private bool _hasUnsyncedNames;

    internal WalSegments(LatchedDisk disk, string directory, WalGeometry geometry, FailureLatch latch, SpaceReserve reserve, IStorageObserver observer, bool inlineBackground)
    {
        Disk = disk;
        Directory = directory;
        Geometry = geometry;
        Latch = latch;
        _observer = observer;
        _reserve = reserve;
        _preparer = new SegmentPreparer(this, reserve, observer, inlineBackground);
        foreach (string name in disk.List(directory))
        {
            if (NumberedName.TryParse(name, Prefix, out int number))
            {
                IDiskFile file = disk.Open(PathOf(name), DiskOpenMode.Existing);
                _segments.Add(number, new WalSegment(number, file, Math.Min(file.Length, geometry.SegmentBytes)));
            }
        }

        _active = [.. _segments.Values];
    }

    public WalGeometry Geometry { get; }

    public long EndPage => (EndAddress + Geometry.PageBytes - 1) >> Geometry.PageBits;

    public long EndAddress
    {
        get
        {
            lock (_gate)
            {
                if (_segments.Count == 0)
                {
                    return 0;
                }

                WalSegment last = _segments.Values.Last();
                return ((long)last.Number << Geometry.SegmentBits) + Math.Min(last.File.Length, Geometry.SegmentBytes);
            }
        }
    }

    internal LatchedDisk Disk { get; }

    internal string Directory { get; }

    internal FailureLatch Latch { get; }

    /// <summary>A copy of the list of segments, oldest first. It takes no lock, because a sync holds it.</summary>
    internal IReadOnlyList<WalSegment> Active => _active;

    internal SegmentPreparer Preparer => _preparer;

    internal int SpareCount => _preparer.SpareCount;

    internal long RecycledCount => _preparer.RecycledCount;

    /// <summary>The segment that is being written; null before the first write.</summary>
    internal WalSegment? Current { get; private set; }

    internal static string NameOf(int segment) => NumberedName.Of(Prefix, segment);

    internal string PathOf(string name) => Path.Combine(Directory, name);

    public string PathOf(long page) => PathOf(NameOf((int)((page << Geometry.PageBits) >> Geometry.SegmentBits)));

    public void Read(long page, Span<byte> buffer)
    {
        long address = page << Geometry.PageBits;
        Read(Geometry.SegmentOf(address), Geometry.OffsetInSegment(address), buffer);
    }

    internal void Read(int segment, long offset, Span<byte> buffer)
    {
        WalSegment? file;
        lock (_gate)
        {
            _segments.TryGetValue(segment, out file);
        }

        int read = file is null ? 0 : file.File.Read(offset, buffer);
        buffer[read..].Clear();
    }

    /// <summary>Throws if a segment between the first and the last is missing.</summary>
    internal void RequireContiguous(int first)
    {
        int expected = first;
        foreach (int number in _segments.Keys)
        {
            if (number < first)
            {
                continue;
            }

            if (number != expected)
            {
                throw new StorageException("the log's segment is missing", PathOf(NameOf(expected)));
            }

            expected++;
        }
    }

    internal void Write(int segment, long offset, ReadOnlySpan<byte> data)
    {
        WalSegment target = Current is { } current && current.Number == segment ? current : EnterSegment(segment);
        lock (target.Gate)
        {
            KeepZerosAfter(target, offset + data.Length);
            target.File.Write(offset, data);
            target.IsDirty = true;
            target.WrittenUntil = Math.Max(target.WrittenUntil, offset + data.Length);
            target.ZeroedUntil = Math.Max(target.ZeroedUntil, target.WrittenUntil);
        }
    }

    /// <summary>Makes all writes so far durable, including the names of new files.</summary>
    internal void Sync()
    {
        lock (_gate)
        {
            foreach (WalSegment segment in _segments.Values)
            {
                if (segment.IsDirty)
                {
                    segment.File.Sync();
                    segment.IsDirty = false;
                }
            }

            if (_hasUnsyncedNames)
            {
                Disk.SyncDirectory(Directory);
                _hasUnsyncedNames = false;
            }
        }

        _preparer.StartIfNeeded();
    }

    /// <summary>Makes later reads come from disk. After a failed sync, the page cache may contain data that was never written.</summary>
    internal void DropPageCache()
    {
        lock (_gate)
        {
            foreach (WalSegment segment in _segments.Values)
            {
                // Sync first, because only clean pages can be dropped.
                segment.File.Sync();
                segment.File.DropCache();
            }
        }
    }

    /// <summary>Writes a range again, so that the next sync covers it even if it was read from the page cache.</summary>
    internal void RewriteRange(long from, long until)
    {
        byte[] buffer = new byte[Geometry.PageBytes];
        while (from < until)
        {
            // Pages do not cross segments.
            int count = (int)Math.Min(Geometry.PageBytes - Geometry.OffsetInPage(from), until - from);
            int segment = Geometry.SegmentOf(from);
            Read(segment, Geometry.OffsetInSegment(from), buffer.AsSpan(0, count));
            lock (_gate)
            {
                _segments[segment].File.Write(Geometry.OffsetInSegment(from), buffer.AsSpan(0, count));
            }

            from += count;
        }
    }

    /// <summary>A crash may have left them incomplete.</summary>
    internal void DeleteSpares()
    {
        foreach (string name in Disk.List(Directory).Where(name => name is SpareName or UnfinishedSpareName))
        {
            Disk.Delete(PathOf(name));
        }
    }

    /// <summary>
    /// Ends the log at an address. With <paramref name="hasMore"/>, the rest of that segment is filled with zeros and later segments are deleted. On return
    /// all bytes before the address are durable, including the names of the files.
    /// </summary>
    internal void EndAt(long address, bool hasMore)
    {
        int lastNumber = Geometry.SegmentOf(address);
        lock (_gate)
        {
            foreach (WalSegment later in _segments.Values.Where(segment => hasMore && segment.Number > lastNumber).Reverse().ToList())
            {
                later.File.Dispose();
                Disk.Delete(later.File.Path);
                _segments.Remove(later.Number);
            }

            _active = [.. _segments.Values];
            Disk.SyncDirectory(Directory);
            if (_segments.TryGetValue(lastNumber, out WalSegment? lastSegment))
            {
                if (hasMore)
                {
                    FillWithZeros(lastSegment, Geometry.OffsetInSegment(address));
                }

                lastSegment.WrittenUntil = Geometry.OffsetInSegment(address);
                Current = lastSegment;
            }

            foreach (WalSegment segment in _segments.Values)
            {
                segment.File.Sync();
            }
        }
    }

    /// <summary>Releases the segments with lower numbers. META must no longer need them.</summary>
    internal void RetireBefore(int before)
    {
        List<WalSegment> retired;
        lock (_gate)
        {
            // Keep the current segment until the writer enters the next segment, even if the log starts again exactly at the end of the current segment.
            retired = [.. _segments.Values.Where(segment => segment.Number < before && segment != Current)];
            foreach (WalSegment segment in retired)
            {
                _segments.Remove(segment.Number);
            }

            _active = [.. _segments.Values];
        }

        if (retired.Count > 0)
        {
            _preparer.Recycle(retired);
        }
    }

    public void Dispose()
    {
        _preparer.Stop();
        foreach (WalSegment segment in _segments.Values)
        {
            segment.File.Dispose();
        }
    }

    /// <summary>
    /// Makes a sector of zeros after a write durable before the write begins, unless the segment ends there. So no crash leaves a file that
    /// ends within its records. The preparer is usually far ahead, and this does nothing.
    /// </summary>
    private void KeepZerosAfter(WalSegment segment, long end)
    {
        if (segment.DurableLength >= Math.Min(end + WalGeometry.SectorBytes, Geometry.SegmentBytes))
        {
            return;
        }

        long length = Math.Min(end + ExtensionBytes, Geometry.SegmentBytes);
        if (segment.File.Length < length)
        {
            segment.File.SetLength(length);
        }

        segment.File.Sync();
        segment.DurableLength = Math.Max(length, segment.ZeroedUntil);
    }

    private WalSegment EnterSegment(int number)
    {
        lock (_gate)
        {
            if (!_segments.TryGetValue(number, out WalSegment? segment))
            {
                if (Current is { } full)
                {
                    LostFileException.ThrowIfReplaced(full.File);
                }

                if (_hasUnsyncedNames)
                {
                    // Sync names in order, so that a missing segment always means damage.
                    Disk.SyncDirectory(Directory);
                    _hasUnsyncedNames = false;
                }

                string path = PathOf(NameOf(number));
                bool isPrepared = _preparer.TryTakeSpare(path) || _reserve.TryBecomeSegment(path, Geometry.SegmentBytes);
                IDiskFile file = Disk.Open(path, isPrepared ? DiskOpenMode.Existing : DiskOpenMode.CreateNew);
                segment = new WalSegment(number, file, isPrepared ? file.Length : 0);
                _segments.Add(number, segment);
                _active = [.. _segments.Values];
                _hasUnsyncedNames = true;
                _observer.SegmentCut(number);
            }

            return Current = segment;
        }
    }

    private static void FillWithZeros(WalSegment segment, long offset)
    {
        byte[] buffer = new byte[1 << 16];
        byte[] zeros = new byte[1 << 16];
        for (long at = offset; at < segment.File.Length; at += buffer.Length)
        {
            int read = segment.File.Read(at, buffer);
            if (buffer.AsSpan(0, read).IndexOfAnyExcept((byte)0) >= 0)
            {
                segment.File.Write(at, zeros.AsSpan(0, read));
            }
        }
    }
}

/// <summary>An open segment file.</summary>
internal sealed class WalSegment(int number, IDiskFile file, long zeroedUntil)
{
    internal int Number { get; } = number;

    internal IDiskFile File { get; } = file;

    /// <summary>Held during each write, so that the preparation with zeros does not overwrite data.</summary>
    internal Lock Gate { get; } = new();

    /// <summary>End of the part that contains data or zeros. Writes before this offset do not change the file's metadata.</summary>
    internal long ZeroedUntil { get; set; } = zeroedUntil;

    /// <summary>No crash leaves the file shorter. Changed under <see cref="Gate"/>.</summary>
    internal long DurableLength { get; set; } = zeroedUntil;

    /// <summary>The length of the file, without a call to the disk.</summary>
    internal long KnownLength => Math.Max(ZeroedUntil, DurableLength);

    internal long WrittenUntil { get; set; }

    internal bool IsDirty { get; set; }
}
