using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// A snapshot that is being received. Write the bytes of a <see cref="StoredSnapshot"/> to it, in order. Disposing it ends this attempt, but keeps the received
/// data, so that a later attempt to receive the same snapshot continues after that data. Used on one thread at a time.
/// </summary>
public sealed class IncomingSnapshot : IDisposable
{
    private readonly IncomingStore _store;

    internal IncomingSnapshot(IncomingStore store) => _store = store;

    public SnapshotManifest Manifest => _store.Manifest;

    /// <summary>Number of bytes received so far, which is the offset at which the sender continues.</summary>
    public long Received => _store.Received;

    /// <summary>Length of the whole stream in bytes.</summary>
    public long Length => _store.Manifest.StreamLength;

    /// <summary>The visitor that was given when the first byte of the snapshot was received. After <see cref="Complete"/>, it has received each record once.</summary>
    public IRevisionVisitor? Records => _store.Records;

    internal IncomingStore Store => _store;

    /// <summary>
    /// Writes bytes at an offset that must not exceed <see cref="Received"/>. Bytes that were already received are skipped. If the checksum of a block does not
    /// match, this throws a <see cref="StorageException"/> with path and offset, and the block must be sent again. If another attempt to receive the same
    /// snapshot has begun, this throws an <see cref="ObjectDisposedException"/>.
    /// </summary>
    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        lock (_store.Gate)
        {
            _store.ThrowIfReplaced(this);
            _store.Write(offset, data);
        }
    }

    /// <summary>
    /// Makes the snapshot durable and opens its store, after every record was verified, which happens while it arrives. If a record is damaged, this throws a
    /// <see cref="StorageException"/> and deletes the snapshot.
    /// </summary>
    public void Complete()
    {
        lock (_store.Gate)
        {
            _store.ThrowIfReplaced(this);
            _store.Complete();
        }
    }

    /// <summary>
    /// Reads the records of a complete snapshot before it is installed. Throws <see cref="InvalidOperationException"/> if the snapshot is not complete.
    /// If the records do not match the tables, the snapshot is deleted, so that the next attempt reads the sender's disk again.
    /// </summary>
    public T Read<T>(Func<IRevisionStore, T> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        lock (_store.Gate)
        {
            _store.ThrowIfReplaced(this);
            try
            {
                return read(_store.Verified);
            }
            catch (StoreMismatchException)
            {
                _store.Discard();
                throw;
            }
        }
    }

    /// <summary>Ends the attempt. A complete snapshot can still be installed.</summary>
    public void Dispose()
    {
        lock (_store.Gate)
        {
            _store.EndReceiver(this);
        }
    }
}

/// <summary>
/// The directory of a snapshot that is being received: a revision store that META does not name yet. Guarded by <see cref="Gate"/>. Disk failures stop the
/// node as usual; damaged data only ends the snapshot.
/// </summary>
internal sealed class IncomingStore(
    IDisk disk, DirectoryLayout layout, int number, RevisionLayout revisionLayout, SnapshotManifest manifest, IRevisionVisitor? records, bool inlineBackgroundWork) : IDisposable
{
    private readonly SnapshotBlocks _blocks = manifest.Blocks;
    private readonly byte[] _blockBuffer = new byte[SnapshotBlocks.StrideBytes];
    private readonly string _directory = layout.StorePath(number);
    private readonly ArrivalCheck _check = new(manifest, revisionLayout, new OutlineFiles(disk, layout.StorePath(number), []), records, inlineBackgroundWork);
    private Task<RevisionStore>? _opening;
    private IDiskFile? _file;
    private int _openSegment = -1;
    private long _nextBlock;
    private int _blockFilled;
    private IncomingSnapshot? _receiver;
    private RevisionStore? _verified;
    private bool _isClosed;
    private volatile bool _isVerifying;

    internal Lock Gate { get; } = new();

    internal SnapshotManifest Manifest { get; } = manifest;

    internal int Number { get; } = number;

    internal RevisionLayout Layout { get; } = revisionLayout;

    internal IRevisionVisitor? Records { get; } = records;

    /// <summary>Number of bytes received so far. May be read without the lock.</summary>
    internal long Received => Math.Min(Interlocked.Read(ref _nextBlock) * SnapshotBlocks.StrideBytes, _blocks.Length) + Volatile.Read(ref _blockFilled);

    internal bool IsClosed => _isClosed;

    internal bool HasReceiver => _receiver is not null;

    /// <summary>True while the end of the verification holds the lock, which takes as long as opening the store.</summary>
    internal bool IsVerifying => _isVerifying;

    /// <summary>True if the snapshot can be installed.</summary>
    internal bool IsComplete => Volatile.Read(ref _verified) is not null;

    internal RevisionStore Verified => _verified ?? throw new InvalidOperationException($"the snapshot of entry {Manifest.AppliedIndex} is not complete");

    /// <summary>Aborts a running verification, so that its lock is released soon. Call it without the lock.</summary>
    internal void Stop() => _check.Stop();

    /// <summary>Creates the empty directory, and starts to open the store, which reads each file as soon as its records are checked.</summary>
    internal void Create()
    {
        layout.DeleteStore(Number);
        disk.CreateDirectory(_directory);
        if (!inlineBackgroundWork)
        {
            _opening = LongWork.RunAsync(() => Open(new ArrivingFiles(_check.Outlines, _check.WaitUntilChecked)));
        }
    }

    /// <summary>Creates a new receiver. The previous receiver can no longer write.</summary>
    internal IncomingSnapshot NewReceiver() => _receiver = new IncomingSnapshot(this);

    internal void ThrowIfReplaced(IncomingSnapshot receiver) => ObjectDisposedException.ThrowIf(_receiver != receiver || _isClosed, receiver);

    internal void EndReceiver(IncomingSnapshot receiver)
    {
        if (_receiver == receiver)
        {
            _receiver = null;
        }
    }

    internal void Write(long offset, ReadOnlySpan<byte> data)
    {
        long alreadyReceived = Received - offset;
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegative(alreadyReceived, nameof(offset));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(data.Length, _blocks.Length - offset, nameof(data));
        data = data[(int)Math.Min(alreadyReceived, data.Length)..];
        while (!data.IsEmpty)
        {
            int blockLength = _blocks.BytesOf(_nextBlock) + SnapshotBlocks.ChecksumBytes;
            int count = Math.Min(blockLength - _blockFilled, data.Length);
            data[..count].CopyTo(_blockBuffer.AsSpan(_blockFilled));
            _blockFilled += count;
            data = data[count..];
            if (_blockFilled == blockLength)
            {
                AcceptBlock();
            }
        }
    }

    internal void Complete()
    {
        if (_verified is not null)
        {
            return;
        }

        if (Received != _blocks.Length)
        {
            throw new InvalidOperationException($"the snapshot of entry {Manifest.AppliedIndex} is not complete: {Received} of {_blocks.Length} bytes");
        }

        _isVerifying = true;
        try
        {
            EndFile();
            _check.Wait();
            RevisionStore store = OpenVerified();
            try
            {
                _check.WaitForSync();
                CheckpointFile.Write(disk, _directory, Manifest.Checkpoint, Manifest.Range);
                disk.SyncDirectory(layout.Member);
            }
            catch
            {
                store.Dispose();
                throw;
            }

            _verified = store;
        }
        catch
        {
            Discard();
            throw;
        }
        finally
        {
            _isVerifying = false;
        }
    }

    /// <summary>Returns the verified store. From now on the caller owns it.</summary>
    internal RevisionStore TakeVerified()
    {
        RevisionStore store = Verified;
        _isClosed = true;
        _verified = null;
        return store;
    }

    /// <summary>Closes and deletes all files.</summary>
    internal void Discard()
    {
        Dispose();
        layout.DeleteStore(Number);
    }

    /// <summary>Closes all files. The next start deletes them.</summary>
    public void Dispose()
    {
        _isClosed = true;
        _check.Dispose();
        _file?.Dispose();
        _file = null;
        if (_opening is { } opening)
        {
            _opening = null;
            Task.WaitAny(opening);
            if (opening.IsCompletedSuccessfully)
            {
                opening.Result.Dispose();
            }
        }

        _verified?.Dispose();
        _verified = null;
    }

    private void AcceptBlock()
    {
        long address = _blocks.AddressOf(_nextBlock);
        _blockFilled = 0;
        if (!_blocks.IsIntact(_nextBlock, _blockBuffer))
        {
            throw new StorageException($"a block of the snapshot of entry {Manifest.AppliedIndex} arrived damaged: its checksum does not match", PathAt(address), OffsetAt(address));
        }

        Span<byte> bytes = _blockBuffer.AsSpan(0, _blocks.BytesOf(_nextBlock));
        while (!bytes.IsEmpty)
        {
            OpenSegment((int)(address >> Layout.SegmentBits));
            int count = (int)Math.Min(bytes.Length, (1L << Layout.SegmentBits) - OffsetAt(address));
            _file!.Write(OffsetAt(address), bytes[..count]);
            bytes = bytes[count..];
            address += count;
            _check.Arrived(_file, address);
        }

        Interlocked.Increment(ref _nextBlock);
    }

    private void OpenSegment(int segment)
    {
        if (_openSegment != segment)
        {
            EndFile();
            _file = disk.Open(Path.Combine(_directory, RevisionDevice.NameOf(segment)), DiskOpenMode.CreateNew);
            _openSegment = segment;
        }
    }

    private void EndFile()
    {
        if (_file is { } file)
        {
            _file = null;
            _check.EndFile(file, _openSegment, missingBytes: _blocks.Length - Received);
        }
    }

    private RevisionStore OpenVerified()
    {
        RevisionStore? store = null;
        try
        {
            // FasterKV does not check the lengths that it reads, so it opens only checked files.
            if (_check.Failure is { } failure)
            {
                throw failure;
            }

            if (_opening is { } opening)
            {
                store = opening.GetAwaiter().GetResult();
                _opening = null;
            }

            store ??= Open(arriving: null);
            store.Verify(_check.Parted, _check.ThrowIfStopping, _check.VisitParted);
            return store;
        }
        catch (Exception e)
        {
            store?.Dispose();
            throw e is StorageException ? e : new StorageException($"the snapshot of entry {Manifest.AppliedIndex} cannot be opened: {e.Message}", _directory, inner: e);
        }
    }

    /// <summary>Opens the store with its own latch: the sender's data may be damaged, and that must not stop this node.</summary>
    private RevisionStore Open(ArrivingFiles? arriving) => RevisionStore.Open(disk, _directory, Layout, new FailureLatch(_ => { }), Manifest.Range, arriving);

    private string PathAt(long address) => Path.Combine(_directory, RevisionDevice.NameOf((int)(address >> Layout.SegmentBits)));

    private long OffsetAt(long address) => address & ((1L << Layout.SegmentBits) - 1);
}
