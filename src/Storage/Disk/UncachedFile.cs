namespace WebEtcd.Storage.Disk;

/// <summary>
/// A file that is only read, and past the page cache, so that a read shows what the disk has. Where the file system has no direct reads,
/// it uses the cache.
/// </summary>
internal sealed class UncachedFile(IDisk disk, string path) : IDiskFile
{
    private readonly IDiskFile _file = disk.Open(path, DiskOpenMode.Existing);

    public string Path => path;

    public long Length => _file.Length;

    public PathMatch CompareWithPath() => PathMatch.Unknown;

    public int Read(long offset, Span<byte> buffer)
    {
        Span<byte> existing = buffer[..(int)Math.Clamp(Length - offset, 0, buffer.Length)];
        return existing.IsEmpty || _file.TryReadUncached(offset, existing) ? existing.Length : _file.Read(offset, existing);
    }

    public bool IsMissingInCache(long offset, int length) => false;

    public bool TryReadUncached(long offset, Span<byte> buffer) => false;

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

    public void Write(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

    public bool TryWrite(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Allocate(long length) => throw new NotSupportedException();

    public bool TryFree(long offset, long length) => false;

    public void Sync() => throw new NotSupportedException();

    public void StartWriting(long offset, long length)
    {
    }

    public void WaitForWriting(long offset, long length)
    {
    }

    public void DropCache()
    {
    }

    public void Dispose() => _file.Dispose();
}
