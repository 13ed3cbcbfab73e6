using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Playground;

/// <summary>A disk with an adjustable delay of its syncs.</summary>
internal sealed class SlowDisk(IDisk inner) : IDisk
{
    private long _delayTicks;

    /// <summary>Thread-safe.</summary>
    public TimeSpan SyncDelay
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _delayTicks));
        set => Volatile.Write(ref _delayTicks, value.Ticks);
    }

    public IDiskFile Open(string path, DiskOpenMode mode) => new SlowDiskFile(inner.Open(path, mode), this);

    public IDiskFile OpenToRead(string path) => Open(path, DiskOpenMode.Existing);

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    public IDiskDirectory? OpenDirectory(string path) => inner.OpenDirectory(path);

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public void CreateDirectory(string path) => inner.CreateDirectory(path);

    public void Rename(string from, string to) => inner.Rename(from, to);

    public void Delete(string path) => inner.Delete(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    public IDisposable Lock(string path) => inner.Lock(path);

    public long FreeBytes(string path) => inner.FreeBytes(path);

    public void DelaySync()
    {
        TimeSpan delay = SyncDelay;
        if (delay > TimeSpan.Zero)
        {
            Thread.Sleep(delay);
        }
    }
}

internal sealed class SlowDiskFile(IDiskFile inner, SlowDisk disk) : IDiskFile
{
    public string Path => inner.Path;

    public long Length => inner.Length;

    public PathMatch CompareWithPath() => inner.CompareWithPath();

    public int Read(long offset, Span<byte> buffer) => inner.Read(offset, buffer);

    public bool IsMissingInCache(long offset, int length) => false;

    public bool TryReadUncached(long offset, Span<byte> buffer) => false;

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

    public void Write(long offset, ReadOnlySpan<byte> data) => inner.Write(offset, data);

    public bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        Write(offset, data);
        return true;
    }

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => TryWrite(offset, data);

    public void SetLength(long length) => inner.SetLength(length);

    public void Allocate(long length) => SetLength(length);

    public bool TryFree(long offset, long length) => false;

    public void Sync()
    {
        disk.DelaySync();
        inner.Sync();
    }

    public void StartWriting(long offset, long length) => inner.StartWriting(offset, length);

    public void WaitForWriting(long offset, long length) => inner.WaitForWriting(offset, length);

    public void DropCache() => inner.DropCache();

    public void Dispose() => inner.Dispose();
}
