using System.Buffers;
using System.IO.Pipelines;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups;

/// <summary>
/// Carries a backup from the thread that writes it to the call that sends it. The writer waits for the client, so a backup needs no disk space. But compactions wait for the
/// writer: if a slow client delays one, the rest of the backup goes to a scratch file, and is sent from there.
/// </summary>
/// <param name="length">Length of the backup in bytes.</param>
internal sealed class BackupPipe(long length, ScratchFiles scratch, Func<bool> isCompactionWaiting, TimeProvider time) : IDisposable
{
    /// <summary>How long a client may delay a compaction in total, if the disk has space for the rest of the backup.</summary>
    internal static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    /// <summary>How long it may do so otherwise. Then the backup fails, because only a compaction keeps writes from filling the disk.</summary>
    internal static readonly TimeSpan MaxDelayWithoutSpace = TimeSpan.FromMinutes(5);

    private const int BufferedBytes = 2 << 20;
    private const int SegmentBytes = 64 << 10;
    private const int PollMs = 50;

    private readonly Pipe _pipe = new(new PipeOptions(
        pauseWriterThreshold: BufferedBytes, resumeWriterThreshold: BufferedBytes / 2, minimumSegmentSize: SegmentBytes, useSynchronizationContext: false));

    private Task _flush = Task.CompletedTask;
    private TimeSpan _delay;
    private long _pipedBytes;
    private long _writtenBytes;
    private long _readBytes;

    // The reader uses these only after the writer has completed the pipe.
    private IDiskFile? _rest;
    private long _restOffset;
    private uint _writtenChecksum;
    private uint _readChecksum;

    /// <summary>Adds the next bytes. Blocks while the client is behind.</summary>
    /// <exception cref="IOException">The client is too slow, or the scratch file cannot be written.</exception>
    public void Write(ReadOnlySpan<byte> bytes, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        long offset = _writtenBytes;
        _writtenBytes += bytes.Length;
        if (_rest is null)
        {
            _pipe.Writer.Write(bytes);
            Flush(bytes.Length);
            WaitForClient(cancellation);
            return;
        }

        _rest.Write(offset - _restOffset, bytes);
        _writtenChecksum = Crc32C.Compute(bytes, _writtenChecksum);
        if (_flush.IsCompleted)
        {
            // The client goes on reading while the file is written, so that no proxy closes an idle connection.
            int count = ReadRest(_pipedBytes, _pipe.Writer.GetSpan(SegmentBytes));
            _pipe.Writer.Advance(count);
            Flush(count);
        }
    }

    /// <summary>Ends the writing. The reader gets the error, if there is one.</summary>
    public void Complete(Exception? error) => _pipe.Writer.Complete(error);

    /// <summary>Fills a chunk with the next bytes.</summary>
    public async ValueTask ReadAsync(byte[] chunk, CancellationToken cancellation)
    {
        ReadOnlySequence<byte> buffered = (await _pipe.Reader.ReadAtLeastAsync(chunk.Length, cancellation)).Buffer;
        int count = (int)Math.Min(buffered.Length, chunk.Length);
        buffered.Slice(0, count).CopyTo(chunk);
        _pipe.Reader.AdvanceTo(buffered.GetPosition(count));
        if (count < chunk.Length && ReadRest(_readBytes + count, chunk.AsSpan(count)) != chunk.Length - count)
        {
            throw new EndOfStreamException($"the backup ends before its length of {length} bytes");
        }

        _readBytes += chunk.Length;
    }

    /// <summary>Call it after the writer has ended.</summary>
    public void Dispose()
    {
        _pipe.Reader.Complete();
        _rest?.Dispose();
    }

    /// <summary>Reads the scratch file, once and in order. Damage fails the last read, so the backup never gets the hash that would make it valid.</summary>
    private int ReadRest(long offset, Span<byte> target)
    {
        int count = _rest?.Read(offset - _restOffset, target) ?? 0;
        _readChecksum = Crc32C.Compute(target[..count], _readChecksum);
        return offset + count < length || _readChecksum == _writtenChecksum
            ? count
            : throw new IOException("its temporary file is damaged: the checksum does not match. Check the disk of this member");
    }

    private void Flush(int addedBytes)
    {
        _pipedBytes += addedBytes;
        _flush = _pipe.Writer.FlushAsync().AsTask();
    }

    private void WaitForClient(CancellationToken cancellation)
    {
        while (!_flush.IsCompleted && _rest is null)
        {
            long since = time.GetTimestamp();
            _flush.Wait(PollMs, cancellation);
            TimeSpan waited = time.GetElapsedTime(since);
            _delay += isCompactionWaiting() ? waited : TimeSpan.Zero;
            if (_delay >= MaxDelay && HasSpaceForRest())
            {
                (_rest, _restOffset) = (scratch.Create(), _writtenBytes);
            }
            else if (_delay >= MaxDelayWithoutSpace)
            {
                throw new IOException($"the client has delayed a compaction for {MaxDelayWithoutSpace.TotalMinutes} minutes, and the disk has no space for the rest of the backup");
            }
        }
    }

    /// <summary>Twice the size, because another backup may need as much, and a full disk would stop the node.</summary>
    private bool HasSpaceForRest() => scratch.FreeBytes >= (2 * (length - _writtenBytes)) + StoredBackup.SpareBytes;
}
