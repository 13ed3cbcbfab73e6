using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;

namespace WebEtcd.Storage.Disk;

/// <summary>
/// A disk on which every read, write, sync and change of a directory fails after the first failure of any file. A full disk does not count as a failure while
/// the reserve can free space.
/// </summary>
internal sealed class LatchedDisk(IDisk inner, FailureLatch latch, SpaceReserve? reserve = null) : IDisk
{
    /// <summary>Whether the last file could not be created even with the space of the reserve, as on a disk without inodes.</summary>
    private volatile bool _hasReserveFailed;

    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        latch.ThrowIfFailed();
        if (mode == DiskOpenMode.Existing)
        {
            return new LatchedDiskFile(inner.Open(path, mode), latch, reserve);
        }

        IDiskFile? file = null;
        Guard(() => file = inner.Open(path, mode));
        return new LatchedDiskFile(file!, latch, reserve);
    }

    /// <summary>Opens the file for writing too, so that it is guarded like the other files of a running node.</summary>
    public IDiskFile OpenToRead(string path) => Open(path, DiskOpenMode.Existing);

    /// <summary>Creates an optional file. Returns null if the disk is full.</summary>
    public IDiskFile? TryOpen(string path, DiskOpenMode mode = DiskOpenMode.OpenOrCreate)
    {
        latch.ThrowIfFailed();
        try
        {
            return new LatchedDiskFile(inner.Open(path, mode), latch, reserve);
        }
        catch (IOException e) when (DiskSpace.IsDiskFullError(e))
        {
            return null;
        }
    }

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false)
    {
        // Clients cannot write while the reserve is low, so the retries of a checkpoint must not empty it again and again in vain.
        bool usesReserve = holdsWrites || !_hasReserveFailed || reserve?.IsLow == true;
        IDiskFile? file = null;
        latch.Guard(() =>
        {
            do
            {
                file = TryOpen(path, mode);
            }
            while (file is null && usesReserve && reserve?.TryFreeSpace() == true);
        });

        _hasReserveFailed = file is null;
        if (reserve is not null && (file is not null || holdsWrites))
        {
            reserve.IsFileAwaited = file is null;
        }

        if (file is null)
        {
            // If only inodes are lacking, the freed space has not helped.
            reserve?.TryRefill();
        }

        return file;
    }

    /// <summary>Directories are held by the <see cref="AnchoredDisk"/>, which lies below this disk.</summary>
    public IDiskDirectory? OpenDirectory(string path) => null;

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public void CreateDirectory(string path) => Guard(() => inner.CreateDirectory(path));

    public void Rename(string from, string to) => Guard(() => inner.Rename(from, to));

    public void Delete(string path) => Guard(() => inner.Delete(path));

    public void DeleteDirectory(string path) => Guard(() => inner.DeleteDirectory(path));

    public void SyncDirectory(string path) => latch.Guard(() => inner.SyncDirectory(path));

    public IDisposable Lock(string path) => inner.Lock(path);

    public long FreeBytes(string path) => inner.FreeBytes(path);

    private void Guard(Action operation) => latch.Guard(() =>
    {
        while (true)
        {
            try
            {
                operation();
                return;
            }
            catch (IOException e) when (reserve?.TryFreeSpaceAfter(e) == true)
            {
                // The reserve has freed some space: try again.
            }
        }
    });
}

/// <summary>A file of a <see cref="LatchedDisk"/>.</summary>
internal sealed class LatchedDiskFile(IDiskFile inner, FailureLatch latch, SpaceReserve? reserve = null) : IDiskFile
{
    private readonly Lock _syncGate = new();

    public string Path => inner.Path;

    public long Length => inner.Length;

    public PathMatch CompareWithPath() => inner.CompareWithPath();

    public int Read(long offset, Span<byte> buffer)
    {
        latch.ThrowIfFailed();
        try
        {
            return inner.Read(offset, buffer);
        }
        catch (Exception e)
        {
            throw StoreFailure(e, "reading", offset);
        }
    }

    public bool IsMissingInCache(long offset, int length) => inner.IsMissingInCache(offset, length);

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => inner.TryReadMany(reads, buffer);

    public bool TryReadUncached(long offset, Span<byte> buffer) => inner.TryReadUncached(offset, buffer);

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        while (!TryWrite(offset, data, out Exception? failure))
        {
            if (reserve?.TryFreeSpaceAfter(failure) != true)
            {
                throw StoreFailure(failure, "writing", offset);
            }
        }
    }

    public bool TryWrite(long offset, ReadOnlySpan<byte> data) =>
        TryWrite(offset, data, out Exception? failure) || (DiskSpace.IsDiskFullError(failure) ? false : throw StoreFailure(failure, "writing", offset));

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data)
    {
        while (!TryWrite(offset, data))
        {
            if (reserve?.TryFreeUsableSpace() != true)
            {
                return false;
            }
        }

        return true;
    }

    public bool TryFree(long offset, long length)
    {
        try
        {
            return inner.TryFree(offset, length);
        }
        catch (IOException e)
        {
            throw StoreFailure(e, "freeing space", offset);
        }
    }

    public void SetLength(long length)
    {
        latch.ThrowIfFailed();
        while (true)
        {
            try
            {
                inner.SetLength(length);
                return;
            }
            catch (Exception e)
            {
                if (reserve?.TryFreeSpaceAfter(e) != true)
                {
                    throw StoreFailure(e, "changing the length", length);
                }
            }
        }
    }

    /// <summary>Reserves no space. Only the <see cref="SpaceReserve"/> needs that, and its file is not latched.</summary>
    public void Allocate(long length) => SetLength(length);

    /// <summary>
    /// Runs only one sync at a time, because the operating system reports a failure only once for each descriptor. If two syncs ran in parallel, one of them
    /// could succeed although its data was lost.
    /// </summary>
    public void Sync() => Sync(inner.Sync);

    public void WaitForWriting(long offset, long length) => Sync(() => inner.WaitForWriting(offset, length));

    public void StartWriting(long offset, long length) => inner.StartWriting(offset, length);

    public void DropCache() => inner.DropCache();

    public void Dispose() => inner.Dispose();

    private void Sync(Action sync)
    {
        lock (_syncGate)
        {
            latch.ThrowIfFailed();
            try
            {
                sync();
            }
            catch (Exception e)
            {
                throw StoreFailure(e, "syncing", null);
            }
        }
    }

    private bool TryWrite(long offset, ReadOnlySpan<byte> data, [NotNullWhen(false)] out Exception? failure)
    {
        latch.ThrowIfFailed();
        try
        {
            inner.Write(offset, data);
            failure = null;
            return true;
        }
        catch (Exception e)
        {
            failure = e;
            return false;
        }
    }

    private StorageException StoreFailure(Exception e, string operation, long? offset)
    {
        var failure = new StorageException($"{operation} failed: {e.Message}{DiskAdvice.For(e)}", inner.Path, offset, e);
        latch.Set(failure);
        return failure;
    }
}

/// <summary>
/// Stores the first disk failure, and makes all later calls fail: after a failed write or sync the content of the disk is unknown, so no further write may
/// be acknowledged.
/// </summary>
internal sealed class FailureLatch(Action<Exception> onFirstFailure)
{
    private Exception? _failure;

    internal Exception? Failure => Volatile.Read(ref _failure);

    /// <summary>Gets the first failure, and returns it or its real cause.</summary>
    internal Func<Exception, Exception>? Explain { get; set; }

    /// <summary>Stores a failure, unless an earlier failure is stored.</summary>
    internal void Set(Exception failure)
    {
        if (Failure is null && Explain is { } explain)
        {
            failure = explain(failure);
        }

        if (Interlocked.CompareExchange(ref _failure, failure, null) is null)
        {
            onFirstFailure(failure);
        }
    }

    internal void ThrowIfFailed()
    {
        if (Failure is { } failure)
        {
            throw new StorageException($"the storage has failed before: {failure.Message}", inner: failure);
        }
    }

    /// <summary>Runs an operation and stores its failure.</summary>
    internal void Guard(Action operation)
    {
        ThrowIfFailed();
        try
        {
            operation();
        }
        catch (Exception e)
        {
            Set(e);
            ExceptionDispatchInfo.Throw(e);
        }
    }
}
