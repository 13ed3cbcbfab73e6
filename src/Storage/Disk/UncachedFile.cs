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

    public int Read(long offset, Span<byte> buffer)
    {
        Span<byte> existing = buffer[..(int)Math.Clamp(Length - offset, 0, buffer.Length)];
        return existing.IsEmpty || _file.TryReadUncached(offset, existing) ? existing.Length : _file.Read(offset, existing);
    }

    public void Write(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Sync() => throw new NotSupportedException();

    public void Dispose() => _file.Dispose();
}
