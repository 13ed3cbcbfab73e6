namespace WebEtcd.Http2;

/// <summary>The unsent bytes of a response. Buffers are freed as their bytes are moved. Guarded by the lock of <see cref="Http2Output"/>.</summary>
internal sealed class UnsentBytes
{
    private Chunk _firstChunk;
    private Queue<Chunk>? _laterChunks;
    private int _position;

    public long Length { get; private set; }

    /// <summary>Whether the socket is sending part of the first buffer. That buffer must not be freed after its other bytes have been copied.</summary>
    public bool IsFirstBufferInFlight { get; private set; }

    public void Add(Chunk chunk)
    {
        if (Length == 0)
        {
            _firstChunk = chunk;
            _position = 0;
        }
        else
        {
            (_laterChunks ??= new Queue<Chunk>()).Enqueue(chunk);
        }

        Length += chunk.Length;
    }

    /// <summary>Copies the next bytes into a frame. The response must have enough unsent bytes, and <see cref="IsFirstBufferInFlight"/> must be false.</summary>
    public void MoveTo(Span<byte> target)
    {
        while (!target.IsEmpty)
        {
            int size = Math.Min(target.Length, _firstChunk.Length - _position);
            _firstChunk.Buffer.AsSpan(_position, size).CopyTo(target);
            target = target[size..];
            _position += size;
            Length -= size;
            if (_position == _firstChunk.Length)
            {
                Http2Buffers.Pool.Return(_firstChunk.Buffer);
                RemoveFirstChunk();
            }
        }
    }

    /// <summary>Passes on references to the next bytes instead of copying them. The response must have enough unsent bytes.</summary>
    /// <param name="parts">Gets the references, in order.</param>
    /// <param name="usedBuffers">Gets the buffers that can be freed when the parts have been sent.</param>
    public void MoveTo(List<ArraySegment<byte>> parts, List<byte[]> usedBuffers, int size)
    {
        while (size > 0)
        {
            int part = Math.Min(size, _firstChunk.Length - _position);
            parts.Add(new ArraySegment<byte>(_firstChunk.Buffer, _position, part));
            size -= part;
            _position += part;
            Length -= part;
            IsFirstBufferInFlight = true;
            if (_position == _firstChunk.Length)
            {
                usedBuffers.Add(_firstChunk.Buffer);
                RemoveFirstChunk();
            }
        }
    }

    public void Clear()
    {
        while (Length > 0)
        {
            Length -= _firstChunk.Length - _position;

            // The socket may still read from the buffer.
            if (!IsFirstBufferInFlight)
            {
                Http2Buffers.Pool.Return(_firstChunk.Buffer);
            }

            RemoveFirstChunk();
        }
    }

    private void RemoveFirstChunk()
    {
        _position = 0;
        IsFirstBufferInFlight = false;
        if (_laterChunks is null || !_laterChunks.TryDequeue(out _firstChunk))
        {
            _firstChunk = default;
            _laterChunks = null;
        }
    }
}

/// <summary>A piece of pooled memory and how much of it is used.</summary>
internal readonly record struct Chunk(byte[] Buffer, int Length);
