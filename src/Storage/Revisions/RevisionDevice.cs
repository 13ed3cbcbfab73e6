using System.Collections.Concurrent;
using FASTER.core;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// FasterKV's device for the files <c>rev.log.NNNNNNNN</c>. It runs synchronously on the caller's thread. Failures are stored in the latch but reported to
/// FasterKV as success, because FasterKV would otherwise wait forever for a page that cannot be written. So all callers of the store must check the latch
/// before they use a result.
/// </summary>
internal sealed class RevisionDevice : StorageDeviceBase
{
    private const string Prefix = "rev.log.";

    /// <summary>Pages of a file that may wait in memory for space on the disk. Writes are refused meanwhile, so only a replay needs many.</summary>
    private const int MaxHeldPages = 64;

    /// <summary>A batch takes two system calls, so it saves nothing for fewer records.</summary>
    private const int MinBatchReads = 4;

    private static long s_lastStoreNumber;

    private readonly long _storeNumber = Interlocked.Increment(ref s_lastStoreNumber);
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly RevisionLayout _layout;
    private readonly ConcurrentDictionary<int, RevisionFile> _files = new();
    private readonly ScanPages _scanPages;
    private readonly Lock _gate = new();

    // Not the lock of syncs, because the thread that applies entries creates the files.
    private readonly Lock _creationGate = new();
    private volatile FailureLatch _latch;
    private volatile ArrivingFiles? _arriving;
    private volatile Action<long, Span<byte>>? _onLoadedPage;
    private long _readLimit = long.MaxValue;
    private CheckpointRange _recovered;
    private long _outlinedUntil;
    private (int Segment, Outline? Outline) _lastOutline = (-1, null);
    private int _firstSegment;
    private long _firstKeptAddress;
    private int _unsyncedNames;

    // Increases with each write and deletion, so that data that was read ahead before the change is not used. A write increments it before and after, because
    // a read may run during the write.
    private long _changeCount;

    internal RevisionDevice(IDisk disk, string directory, RevisionLayout layout, FailureLatch latch, ArrivingFiles? arriving = null)
        : base(Path.Combine(directory, "rev.log"), Wal.WalGeometry.SectorBytes, -1)
    {
        _disk = disk;
        _directory = directory;
        _layout = layout;
        _scanPages = new ScanPages(layout);
        _latch = latch;
        _arriving = arriving;
        Outlines = arriving?.Outlines ?? new OutlineFiles(disk, directory, disk.List(directory));
        if (arriving is null)
        {
            OpenFiles();
        }
    }

    internal OutlineFiles Outlines { get; }

    /// <summary>Whether an outline has stood in for its file. Only a start reads this, before other threads use the store.</summary>
    internal bool HasUsedOutlines { get; private set; }

    /// <summary>First address that still uses disk space.</summary>
    internal long FirstKeptAddress => Math.Max((long)Volatile.Read(ref _firstSegment) << _layout.SegmentBits, Volatile.Read(ref _firstKeptAddress));

    internal string Directory => _directory;

    internal long FreeBytes => _disk.FreeBytes(_directory);

    /// <summary>
    /// Called before FasterKV recovers a checkpoint. All bytes after the checkpoint's end read as zeros, so that no later record is found. Pages before
    /// <paramref name="wholeFrom"/> are read from outlines, where these exist: FasterKV must neither keep such pages in memory nor write them.
    /// </summary>
    /// <param name="onLoadedPage">Gets the address and the bytes of each page before FasterKV does. An exception ends the recovery.</param>
    internal void BeginRecovery(CheckpointRange range, long wholeFrom, Action<long, Span<byte>> onLoadedPage)
    {
        _recovered = range;
        _onLoadedPage = onLoadedPage;
        Volatile.Write(ref _readLimit, range.End);
        Volatile.Write(ref _outlinedUntil, wholeFrom);
    }

    internal void EndRecovery(CheckpointRange range)
    {
        _onLoadedPage = null;
        Volatile.Write(ref _readLimit, long.MaxValue);
        Volatile.Write(ref _outlinedUntil, 0);
        _lastOutline = (-1, null);
        if (_arriving is { } arriving)
        {
            arriving.WaitUntilChecked(range.End);
            _arriving = null;
            OpenFiles();
            RequireFiles(range);
        }
    }

    /// <summary>Returns false if the file of a part is not complete, or if its outline is missing or does not describe it.</summary>
    internal bool TryReadOutline(FilePart part, Outline target)
    {
        bool isUsable = part.ReachesEndOfFile
            && _files.TryGetValue(part.Segment, out RevisionFile? file)
            && Outlines.TryRead(part.Segment, target)
            && target.Describes(file.File, part, _layout);
        HasUsedOutlines |= isUsable;
        return isUsable;
    }

    /// <summary>The file of a checkpoint. Throws if it is missing.</summary>
    internal IDiskFile FileOf(int segment) => _files.TryGetValue(segment, out RevisionFile? file) ? file.File : throw new StorageException("a file of the revision store is missing", PathOf(segment));

    /// <summary>Deletes all files, because there is no checkpoint.</summary>
    internal void Clear()
    {
        DeleteFiles(_ => true);
        Outlines.DeleteOthers(_ => false);
    }

    /// <summary>Checks that the files of a checkpoint exist and are long enough.</summary>
    internal void RequireFiles(CheckpointRange range)
    {
        foreach (FilePart part in _layout.FileParts(range.Begin, range.End))
        {
            long until = part.End - part.FileAddress;
            long length = FileOf(part.Segment).Length;
            if (length < until)
            {
                throw StorageException.Damage($"a file of the revision store ends before {until}", PathOf(part.Segment), length);
            }
        }
    }

    /// <summary>
    /// Deletes outlines that do not belong to a complete file of a checkpoint. An old store may have outlines without their files. And if an older copy of the directory
    /// was restored over a newer one, its last files are written again.
    /// </summary>
    internal void DeleteOldOutlines(CheckpointRange range) => Outlines.DeleteOthers(segment => _files.ContainsKey(segment) && (segment + 1L) << _layout.SegmentBits <= range.End);

    public override unsafe void WriteAsync(IntPtr sourceAddress, int segmentId, ulong destinationAddress, uint numBytesToWrite, DeviceIOCompletionCallback callback, object context)
    {
        Interlocked.Increment(ref _changeCount);
        try
        {
            if (Volatile.Read(ref _outlinedUntil) > 0)
            {
                throw new InvalidOperationException("FasterKV wrote a page during its recovery, although the page may have no values");
            }

            RevisionFile file = GetOrCreateFile(segmentId);
            file.File.Write((long)destinationAddress, new ReadOnlySpan<byte>((void*)sourceAddress, (int)numBytesToWrite));
            file.IsDirty = true;

            // Checkpoints sync these files. With all data still unwritten, that took tens of milliseconds, during which the syncs of the log had to wait.
            file.File.StartWriting((long)destinationAddress, numBytesToWrite);
        }
        catch (Exception e)
        {
            _latch.Set(e);
        }

        Interlocked.Increment(ref _changeCount);

        callback(0, numBytesToWrite, context);
    }

    public override unsafe void ReadAsync(int segmentId, ulong sourceAddress, IntPtr destinationAddress, uint readLength, DeviceIOCompletionCallback callback, object context)
    {
        long address = ((long)segmentId << _layout.SegmentBits) + (long)sourceAddress;
        if (_arriving is { } arriving)
        {
            // An outline is written at the end of its file. After a file with an outline, wait for that instead of reading the large values again.
            // An exception ends the recovery at once, which runs on this thread.
            arriving.WaitUntilChecked(Outlines.Contains(segmentId - 1) ? (segmentId + 1L) << _layout.SegmentBits : address + readLength);
            if (!_files.ContainsKey(segmentId) && _disk.FileExists(PathOf(segmentId)))
            {
                OpenFile(segmentId);
            }
        }

        var target = new Span<byte>((void*)destinationAddress, (int)readLength);
        Read(address, target);
        _onLoadedPage?.Invoke(address, target);
        callback(0, readLength, context);
    }

    /// <summary>Reads bytes of one file. Bytes that are missing or cannot be read are zeros.</summary>
    internal void Read(long address, Span<byte> target)
    {
        int segmentId = (int)(address >> _layout.SegmentBits);
        long offset = _layout.OffsetInFile(address);
        int read = 0;
        try
        {
            if (address + target.Length <= Volatile.Read(ref _outlinedUntil) && OutlineOf(segmentId) is { } outline)
            {
                outline.FillPage(offset, target);
                return;
            }

            // A reader may still follow an address whose file was deleted: zeros end its search.
            if (_files.TryGetValue(segmentId, out RevisionFile? file) && segmentId >= Volatile.Read(ref _firstSegment))
            {
                long readable = Math.Clamp(Volatile.Read(ref _readLimit) - address, 0, target.Length);
                read = ReadFile(file.File, address, target[..(int)readable]);
            }
        }
        catch (Exception e)
        {
            if (segmentId >= Volatile.Read(ref _firstSegment))
            {
                _latch.Set(e);
            }
        }

        target[read..].Clear();
    }

    /// <summary>As <see cref="Read"/> for each place, with one batch for each file. Their bytes follow each other in the target.</summary>
    internal void ReadMany(ReadOnlySpan<RecordPlace> places, Span<byte> target)
    {
        Span<FileRead> reads = stackalloc FileRead[places.Length];
        Span<int> segments = stackalloc int[places.Length];
        int count = 0;
        int start = 0;
        foreach (RecordPlace place in places)
        {
            if (place.Bytes > 0)
            {
                segments[count] = (int)(place.Address >> _layout.SegmentBits);
                reads[count++] = new FileRead(_layout.OffsetInFile(place.Address), place.Bytes, start);
                start += place.Bytes;
            }
        }

        segments[..count].Sort(reads[..count]);
        for (int first = 0, end = 1; end <= count; end++)
        {
            if (end == count || segments[end] != segments[first])
            {
                ReadMany(segments[first], reads[first..end], target);
                first = end;
            }
        }
    }

    /// <summary>Starts reading the pages that a scan needs for these bytes and the following ones; see <see cref="ScanPages"/>.</summary>
    /// <param name="headAddress">FasterKV's head: the log before it is on disk, and no longer changes.</param>
    internal void PrepareScan(long address, int bytes, long headAddress)
    {
        PreparePage(address, headAddress);

        // Read the next page early if the scan is near it, or has already read the previous page.
        long nextPage = _layout.PageEnd(address);
        if (address + (2L * bytes) > nextPage || (address >= _layout.PageBytes && _scanPages.Contains(address - _layout.PageBytes)))
        {
            PreparePage(nextPage, headAddress);
        }
    }

    /// <summary>Reports later failures to another latch.</summary>
    internal void UseLatch(FailureLatch latch) => _latch = latch;

    /// <summary>Reads bytes from disk as part of a scan. Throws if some of the bytes are missing.</summary>
    /// <param name="headAddress">See <see cref="PrepareScan"/>.</param>
    internal void ReadRaw(long address, Span<byte> target, long headAddress)
    {
        while (!target.IsEmpty)
        {
            int segment = (int)(address >> _layout.SegmentBits);
            long offset = _layout.OffsetInFile(address);
            int count = (int)Math.Min(target.Length, _layout.PageEnd(address) - address);
            PrepareScan(address, count, headAddress);
            if (!_files.TryGetValue(segment, out RevisionFile? file) || (!_scanPages.TryCopy(address, target[..count]) && file.File.Read(offset, target[..count]) != count))
            {
                throw DamageAt(address, "bytes of a checkpoint are missing");
            }

            target = target[count..];
            address += count;
        }
    }

    internal static bool IsLogFile(string name) => NumberedName.TryParse(name, Prefix, out _);

    internal string PathAt(long address) => PathOf((int)(address >> _layout.SegmentBits));

    internal StorageException DamageAt(long address, string problem) => StorageException.Damage(problem, PathAt(address), _layout.OffsetInFile(address));

    /// <summary>Waits until the operating system has written a range of the log.</summary>
    internal void WaitForWriting(long begin, long end)
    {
        foreach (FilePart part in _layout.FileParts(begin, end))
        {
            if (_files.TryGetValue(part.Segment, out RevisionFile? file))
            {
                file.File.WaitForWriting(part.Begin - part.FileAddress, part.End - part.Begin);
            }
        }
    }

    /// <summary>Makes all writes so far durable.</summary>
    /// <exception cref="DiskFullException">Some of them still wait for space.</exception>
    internal void Sync()
    {
        lock (_gate)
        {
            foreach (RevisionFile file in _files.Values)
            {
                if (file.IsDirty)
                {
                    LostFileException.ThrowIfReplaced(file.File);
                    file.IsDirty = false;
                    if (!file.File.TryWriteHeld())
                    {
                        file.IsDirty = true;
                        throw new DiskFullException(file.File.Path, isCreation: file.File.IsPending);
                    }

                    file.File.Sync();
                }
            }

            if (Interlocked.Exchange(ref _unsyncedNames, 0) > 0)
            {
                _disk.SyncDirectory(_directory);
            }
        }
    }

    /// <summary>
    /// Deletes the files before an address, and frees the earlier pages of the file that contains the address. No checkpoint may need them. The page of the
    /// address stays complete, because FasterKV reads it from its start, and would take the end of a partly freed record for a new record.
    /// </summary>
    internal void FreeBefore(long before)
    {
        int first = (int)(before >> _layout.SegmentBits);
        if (first > _firstSegment)
        {
            Volatile.Write(ref _firstSegment, first);
            DeleteFiles(segment => segment < first);
        }

        long from = FirstKeptAddress;
        long until = before >> _layout.PageBits << _layout.PageBits;
        if (until > from && _files.TryGetValue(first, out RevisionFile? file) && file.File.TryFree(_layout.OffsetInFile(from), until - from))
        {
            Volatile.Write(ref _firstKeptAddress, until);
            Interlocked.Increment(ref _changeCount);
        }
    }

    /// <summary>Does nothing, because <see cref="FreeBefore"/> deletes the files when no checkpoint needs them.</summary>
    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) => callback(result);

    public override void Dispose()
    {
        foreach (RevisionFile file in _files.Values)
        {
            file.File.Dispose();
        }
    }

    private void PreparePage(long address, long headAddress)
    {
        if (_layout.PageEnd(address) <= headAddress && _files.TryGetValue((int)(address >> _layout.SegmentBits), out RevisionFile? file))
        {
            _scanPages.Prepare(file.File, address);
        }
    }

    private void ReadMany(int segment, ReadOnlySpan<FileRead> reads, Span<byte> target)
    {
        if (reads.Length >= MinBatchReads && _files.TryGetValue(segment, out RevisionFile? file) && file.File.TryReadMany(reads, target))
        {
            return;
        }

        foreach (FileRead read in reads)
        {
            Read(((long)segment << _layout.SegmentBits) + read.Offset, target.Slice(read.BufferStart, read.Length));
        }
    }

    private int ReadFile(HoldingFile file, long address, Span<byte> target)
    {
        if (_scanPages.TryCopy(address, target))
        {
            return target.Length;
        }

        var place = new ReadAhead.ReadPlace(_storeNumber, (int)(address >> _layout.SegmentBits), _layout.OffsetInFile(address), Volatile.Read(ref _changeCount));
        return target.Length is > 0 and <= ReadAhead.MaxBufferedRead ? ReadAhead.ForThread.Read(file, place, target) : file.Read(place.Offset, target);
    }

    private void OpenFiles()
    {
        foreach (string name in _disk.List(_directory))
        {
            if (NumberedName.TryParse(name, Prefix, out int segment) && !_files.ContainsKey(segment))
            {
                OpenFile(segment);
            }
        }
    }

    private void OpenFile(int segment) => _files[segment] = Wrap(_disk.Open(PathOf(segment), DiskOpenMode.Existing));

    private RevisionFile Wrap(IDiskFile file) => new(new HoldingFile(file, (long)MaxHeldPages << _layout.PageBits));

    private void DeleteFiles(Func<int, bool> mustDelete)
    {
        Interlocked.Increment(ref _changeCount);
        lock (_gate)
        {
            foreach (int segment in _files.Keys.Where(mustDelete).Order())
            {
                if (_files.TryRemove(segment, out RevisionFile? file))
                {
                    file.File.Dispose();
                    _disk.Delete(PathOf(segment));
                    Outlines.Delete(segment);
                }
            }
        }
    }

    private Outline? OutlineOf(int segment)
    {
        if (_lastOutline.Segment != segment)
        {
            Outline outline = _lastOutline.Outline ?? new Outline();
            long begin = Math.Max(_recovered.Begin, (long)segment << _layout.SegmentBits);
            _lastOutline = (segment, TryReadOutline(_layout.FileParts(begin, _recovered.End).FirstOrDefault(), outline) ? outline : null);
        }

        return _lastOutline.Outline;
    }

    private RevisionFile GetOrCreateFile(int segment)
    {
        if (_files.TryGetValue(segment, out RevisionFile? file))
        {
            return file;
        }

        lock (_creationGate)
        {
            if (!_files.TryGetValue(segment, out file))
            {
                string path = PathOf(segment);
                file = Wrap(_disk.TryOpenWithReserve(path, DiskOpenMode.CreateNew, holdsWrites: true)
                    ?? new PendingFile(_disk, path, onCreated: () => Interlocked.Increment(ref _unsyncedNames)));
                Interlocked.Increment(ref _unsyncedNames);
                _files[segment] = file;
            }

            return file;
        }
    }

    private string PathOf(int segment) => Path.Combine(_directory, NameOf(segment));

    internal static string NameOf(int segment) => NumberedName.Of(Prefix, segment);

    private sealed class RevisionFile(HoldingFile file)
    {
        private volatile bool _isDirty;

        internal HoldingFile File { get; } = file;

        internal bool IsDirty
        {
            get => _isDirty;
            set => _isDirty = value;
        }
    }
}

/// <summary>The files of a snapshot that is arriving from another member.</summary>
/// <param name="Outlines">The outlines of the files that are complete.</param>
/// <param name="WaitUntilChecked">Blocks until all records before an address are checked. Throws if the snapshot cannot be used or is no longer wanted.</param>
internal sealed record ArrivingFiles(OutlineFiles Outlines, Action<long> WaitUntilChecked);
