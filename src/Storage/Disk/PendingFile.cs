namespace WebEtcd.Storage.Disk;

/// <summary>
/// A new file that the disk could not create yet, for lack of inodes or space. Until a write can create it, it behaves like an empty file on
/// a full disk, so a <see cref="HoldingFile"/> keeps its data. Thread-safe.
/// </summary>
/// <param name="onCreated">Called when the file exists, before its first write.</param>
internal sealed class PendingFile(IDisk disk, string path, Action onCreated) : IDiskFile
{
    private readonly Lock _gate = new();
    private volatile IDiskFile? _file;

    public string Path => path;

    public long Length => _file?.Length ?? 0;

    internal bool Exists => _file is not null;

    public PathMatch CompareWithPath() => _file?.CompareWithPath() ?? PathMatch.Unknown;

    public int Read(long offset, Span<byte> buffer) => _file?.Read(offset, buffer) ?? 0;

    public bool IsMissingInCache(long offset, int length) => false;

    public bool TryReadUncached(long offset, Span<byte> buffer) => false;

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

    public void Write(long offset, ReadOnlySpan<byte> data) => Create(mustSucceed: true)!.Write(offset, data);

    public bool TryWrite(long offset, ReadOnlySpan<byte> data) => Create(mustSucceed: false)?.TryWrite(offset, data) == true;

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) =>
        Create(mustSucceed: false)?.TryWriteWithReserve(offset, data) == true;

    public void SetLength(long length) => Create(mustSucceed: true)!.SetLength(length);

    public void Allocate(long length) => SetLength(length);

    public bool TryFree(long offset, long length) => _file?.TryFree(offset, length) == true;

    public void Sync() => _file?.Sync();

    public void StartWriting(long offset, long length)
    {
    }

    public void WaitForWriting(long offset, long length) => _file?.WaitForWriting(offset, length);

    public void DropCache()
    {
    }

    public void Dispose() => _file?.Dispose();

    private IDiskFile? Create(bool mustSucceed)
    {
        lock (_gate)
        {
            if (_file is null)
            {
                _file = mustSucceed
                    ? disk.Open(path, DiskOpenMode.CreateNew)
                    : disk.TryOpenWithReserve(path, DiskOpenMode.CreateNew, holdsWrites: true);
                if (_file is not null)
                {
                    onCreated();
                }
            }

            return _file;
        }
    }
}
