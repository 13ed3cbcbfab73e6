namespace WebEtcd.Storage.Disk;

/// <summary>
/// A file that keeps writes in memory while the disk has no space for them. It is for data that can be made again from the log. Reads see
/// the held writes. Thread-safe.
/// </summary>
/// <param name="maxHeldBytes">A write beyond this limit fails as it does on a plain file.</param>
internal sealed class HoldingFile(IDiskFile inner, long maxHeldBytes) : IDiskFile
{
    private readonly Lock _gate = new();

    // Replaced as a whole. A reader takes it before it reads the file, so it misses no write that moves to the file meanwhile.
    private volatile HeldWrite[] _held = [];

    public string Path => inner.Path;

    /// <summary>True while the disk could not even create the file.</summary>
    public bool IsPending => inner is PendingFile { Exists: false };

    public long Length
    {
        get
        {
            HeldWrite[] held = _held;
            return held.Length == 0 ? inner.Length : Math.Max(inner.Length, held.Max(write => write.End));
        }
    }

    public PathMatch CompareWithPath() => inner.CompareWithPath();

    public int Read(long offset, Span<byte> buffer)
    {
        HeldWrite[] held = _held;
        int read = inner.Read(offset, buffer);
        foreach (HeldWrite write in held)
        {
            int end = (int)Math.Clamp(write.End - offset, 0, buffer.Length);
            if (end > read)
            {
                buffer[read..end].Clear();
                read = end;
            }

            long from = Math.Max(offset, write.Offset);
            if (from < offset + end)
            {
                write.Data.AsSpan((int)(from - write.Offset), (int)(offset + end - from)).CopyTo(buffer[(int)(from - offset)..]);
            }
        }

        return read;
    }

    public bool IsMissingInCache(long offset, int length) => _held.Length == 0 && inner.IsMissingInCache(offset, length);

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => _held.Length == 0 && inner.TryReadMany(reads, buffer);

    public bool TryReadUncached(long offset, Span<byte> buffer) => _held.Length == 0 && inner.TryReadUncached(offset, buffer);

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        if (_held.Length == 0 && inner.TryWriteWithReserve(offset, data))
        {
            return;
        }

        lock (_gate)
        {
            if (TryWriteHeld() && inner.TryWriteWithReserve(offset, data))
            {
                return;
            }

            if (_held.Sum(write => (long)write.Data.Length) + data.Length <= maxHeldBytes)
            {
                _held = [.. _held, new HeldWrite(offset, data.ToArray())];
                return;
            }

            WriteHeld();
            inner.Write(offset, data);
        }
    }

    /// <summary>Goes through <see cref="Write"/>, so that it cannot overtake a held write.</summary>
    public bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        Write(offset, data);
        return true;
    }

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => TryWrite(offset, data);

    /// <summary>Passes the held writes to the file, in their order. Returns false if the disk is still full.</summary>
    public bool TryWriteHeld()
    {
        lock (_gate)
        {
            while (_held is [HeldWrite first, .. HeldWrite[] rest] && inner.TryWriteWithReserve(first.Offset, first.Data))
            {
                _held = rest;
            }

            return _held.Length == 0;
        }
    }

    public void SetLength(long length)
    {
        WriteHeld();
        inner.SetLength(length);
    }

    public void Allocate(long length) => SetLength(length);

    public bool TryFree(long offset, long length) => inner.TryFree(offset, length);

    /// <summary>Covers only the writes before the last call of <see cref="TryWriteHeld"/> that has returned true.</summary>
    public void Sync() => inner.Sync();

    public void StartWriting(long offset, long length) => inner.StartWriting(offset, length);

    public void WaitForWriting(long offset, long length) => inner.WaitForWriting(offset, length);

    public void DropCache() => inner.DropCache();

    public void Dispose() => inner.Dispose();

    private void WriteHeld()
    {
        lock (_gate)
        {
            Array.ForEach(_held, write => inner.Write(write.Offset, write.Data));
            _held = [];
        }
    }

    private sealed record HeldWrite(long Offset, byte[] Data)
    {
        public long End => Offset + Data.Length;
    }
}
