using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// The last checkpoint as a stream, for a member that needs entries which are no longer in the log. The files of the checkpoint are kept until the stream is
/// disposed. Used on one thread at a time.
/// </summary>
public sealed class StoredSnapshot : IDisposable
{
    private readonly RefCountedStore _store;
    private readonly SnapshotBlocks _blocks;
    private readonly byte[] _blockBuffer = new byte[SnapshotBlocks.StrideBytes];
    private long _loadedBlock = -1;
    private bool _disposed;

    /// <summary>
    /// The caller must have entered the store (<see cref="RefCountedStore.TryEnter"/>) and pinned its files; <see cref="Dispose"/> leaves the store and unpins
    /// the files.
    /// </summary>
    internal StoredSnapshot(RefCountedStore store, SnapshotManifest manifest)
    {
        _store = store;
        Manifest = manifest;
        _blocks = manifest.Blocks;
    }

    public SnapshotManifest Manifest { get; }

    internal RefCountedStore Store => _store;

    /// <summary>Length of the stream in bytes.</summary>
    public long Length => _blocks.Length;

    /// <summary>
    /// Reads from an offset of the stream. Returns fewer bytes than requested only at the end of the stream. Throws <see cref="StorageException"/> if the disk
    /// fails.
    /// </summary>
    public int Read(long offset, Span<byte> target)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        int total = 0;
        while (total < target.Length && offset < Length)
        {
            long block = offset / SnapshotBlocks.StrideBytes;
            LoadBlock(block);
            int blockOffset = (int)(offset % SnapshotBlocks.StrideBytes);
            int count = Math.Min(target.Length - total, _blocks.BytesOf(block) + SnapshotBlocks.ChecksumBytes - blockOffset);
            _blockBuffer.AsSpan(blockOffset, count).CopyTo(target[total..]);
            total += count;
            offset += count;
        }

        return total;
    }

    /// <summary>Releases the files.</summary>
    public void Dispose()
    {
        if (!_disposed)
        {
            _disposed = true;
            _store.Revisions.Unpin(Manifest.Begin);
            _store.Leave();
        }
    }

    private void LoadBlock(long block)
    {
        if (_loadedBlock == block)
        {
            return;
        }

        _loadedBlock = -1;
        _store.Revisions.ReadRaw(_blocks.AddressOf(block), _blockBuffer.AsSpan(0, _blocks.BytesOf(block)));
        _blocks.Seal(block, _blockBuffer);
        _loadedBlock = block;
    }
}
