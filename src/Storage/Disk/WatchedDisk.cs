using WebEtcd.Shared.Foundation;

namespace WebEtcd.Storage.Disk;

/// <summary>Enters each call in <see cref="OpenWaits"/>, so that the node can name the file for which it waits.</summary>
internal sealed class WatchedDisk(IDisk inner, OpenWaits waits) : IDisk
{
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        using OpenWait wait = waits.Begin(path);
        return new WatchedDiskFile(inner.Open(path, mode), waits);
    }

    public IDiskFile OpenToRead(string path)
    {
        using OpenWait wait = waits.Begin(path);
        return new WatchedDiskFile(inner.OpenToRead(path), waits);
    }

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    /// <summary>Directories are held by the <see cref="AnchoredDisk"/>, which lies below this disk.</summary>
    public IDiskDirectory? OpenDirectory(string path) => null;

    public bool FileExists(string path)
    {
        using OpenWait wait = waits.Begin(path);
        return inner.FileExists(path);
    }

    public bool DirectoryExists(string path)
    {
        using OpenWait wait = waits.Begin(path);
        return inner.DirectoryExists(path);
    }

    public IReadOnlyList<string> List(string directory)
    {
        using OpenWait wait = waits.Begin(directory);
        return inner.List(directory);
    }

    public void CreateDirectory(string path)
    {
        using OpenWait wait = waits.Begin(path);
        inner.CreateDirectory(path);
    }

    public void Rename(string from, string to)
    {
        using OpenWait wait = waits.Begin(from);
        inner.Rename(from, to);
    }

    public void Delete(string path)
    {
        using OpenWait wait = waits.Begin(path);
        inner.Delete(path);
    }

    public void DeleteDirectory(string path)
    {
        using OpenWait wait = waits.Begin(path);
        inner.DeleteDirectory(path);
    }

    public void SyncDirectory(string path)
    {
        using OpenWait wait = waits.Begin(path);
        inner.SyncDirectory(path);
    }

    public IDisposable Lock(string path)
    {
        using OpenWait wait = waits.Begin(path);
        return inner.Lock(path);
    }

    public long FreeBytes(string path)
    {
        using OpenWait wait = waits.Begin(path);
        return inner.FreeBytes(path);
    }
}

/// <summary>A file of a <see cref="WatchedDisk"/>.</summary>
internal sealed class WatchedDiskFile(IDiskFile inner, OpenWaits waits) : IDiskFile
{
    /// <summary>The kernel reads a batch serially. With one wait for all of it, a slow disk would count as hanging.</summary>
    private const int ReadsPerWait = 32;

    public string Path => inner.Path;

    public long Length
    {
        get
        {
            using OpenWait wait = waits.Begin(Path);
            return inner.Length;
        }
    }

    public PathMatch CompareWithPath()
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.CompareWithPath();
    }

    public int Read(long offset, Span<byte> buffer)
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.Read(offset, buffer);
    }

    public bool IsMissingInCache(long offset, int length)
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.IsMissingInCache(offset, length);
    }

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer)
    {
        for (int first = 0; first < reads.Length; first += ReadsPerWait)
        {
            using OpenWait wait = waits.Begin(Path);
            if (!inner.TryReadMany(reads.Slice(first, Math.Min(ReadsPerWait, reads.Length - first)), buffer))
            {
                return false;
            }
        }

        return true;
    }

    public bool TryReadUncached(long offset, Span<byte> buffer)
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.TryReadUncached(offset, buffer);
    }

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        using OpenWait wait = waits.Begin(Path);
        inner.Write(offset, data);
    }

    public bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.TryWrite(offset, data);
    }

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data)
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.TryWriteWithReserve(offset, data);
    }

    public void SetLength(long length)
    {
        using OpenWait wait = waits.Begin(Path);
        inner.SetLength(length);
    }

    public void Allocate(long length)
    {
        using OpenWait wait = waits.Begin(Path);
        inner.Allocate(length);
    }

    public bool TryFree(long offset, long length)
    {
        using OpenWait wait = waits.Begin(Path);
        return inner.TryFree(offset, length);
    }

    public void Sync()
    {
        using OpenWait wait = waits.Begin(Path);
        inner.Sync();
    }

    public void StartWriting(long offset, long length)
    {
        using OpenWait wait = waits.Begin(Path);
        inner.StartWriting(offset, length);
    }

    public void WaitForWriting(long offset, long length)
    {
        using OpenWait wait = waits.Begin(Path);
        inner.WaitForWriting(offset, length);
    }

    public void DropCache()
    {
        using OpenWait wait = waits.Begin(Path);
        inner.DropCache();
    }

    public void Dispose()
    {
        using OpenWait wait = waits.Begin(Path);
        inner.Dispose();
    }
}
