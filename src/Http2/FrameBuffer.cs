namespace WebEtcd.Http2;

/// <summary>
/// Frames that wait to be sent, in one pooled buffer. Large payloads are not copied into it. An empty buffer holds no memory.
/// Not thread-safe.
/// </summary>
internal sealed class FrameBuffer
{
    private const int MinBufferBytes = 4096;

    /// <summary>Smaller payloads are copied, because that costs less than sending them as a separate part.</summary>
    private const int MinSeparatePayload = 4096;

    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private List<ArraySegment<byte>>? _parts;
    private List<byte[]>? _usedBuffers;

    public int Length { get; private set; }

    /// <summary>Adds a frame and returns the memory for its payload.</summary>
    public Span<byte> Add(int payloadLength, Http2FrameType type, byte flags, int streamId)
    {
        if (type == Http2FrameType.Ping && _buffer.Length == 0)
        {
            // Thousands of idle connections may get a ping at once, and the pool keeps only dozens of buffers.
            _buffer = Http2Buffers.Pool.Rent(Http2Frame.HeaderSize + payloadLength);
        }

        Span<byte> frame = Reserve(Http2Frame.HeaderSize + payloadLength);
        Http2Frame.Write(frame, payloadLength, type, flags, streamId);
        return frame[Http2Frame.HeaderSize..];
    }

    /// <summary>Adds a DATA frame with the next bytes of a response.</summary>
    public void AddData(int streamId, UnsentBytes unsent, int size)
    {
        if (size < MinSeparatePayload && !unsent.IsFirstBufferInFlight)
        {
            unsent.MoveTo(Add(size, Http2FrameType.Data, Http2Flags.None, streamId));
            return;
        }

        Http2Frame.Write(Reserve(Http2Frame.HeaderSize), size, Http2FrameType.Data, Http2Flags.None, streamId);
        _parts ??= [];
        _usedBuffers ??= [];
        ClosePart(_parts);
        unsent.MoveTo(_parts, _usedBuffers, size);
        Length += size;
    }

    /// <summary>Adds a header or trailer, in as many frames as it needs.</summary>
    public void AddHeader(int streamId, ReadOnlySpan<byte> block, bool endsStream)
    {
        Http2FrameType type = Http2FrameType.Headers;
        byte flags = endsStream ? Http2Flags.EndStream : Http2Flags.None;
        while (block.Length > Http2Frame.MaxPayload)
        {
            block[..Http2Frame.MaxPayload].CopyTo(Add(Http2Frame.MaxPayload, type, flags, streamId));
            block = block[Http2Frame.MaxPayload..];
            type = Http2FrameType.Continuation;
            flags = Http2Flags.None;
        }

        block.CopyTo(Add(block.Length, type, (byte)(flags | Http2Flags.EndHeaders), streamId));
    }

    /// <summary>Removes and returns the frames. The caller frees their memory.</summary>
    public FrameBatch Take()
    {
        if (Length > 0 && _parts is not null)
        {
            ClosePart(_parts);
            _usedBuffers!.Add(_buffer);
        }

        var batch = new FrameBatch(Length, _buffer, _parts, _usedBuffers);
        ResetFields();
        return batch;
    }

    /// <summary>Discards the frames. The memory of large payloads may still be in use, so it is left to the garbage collector.</summary>
    public void Clear()
    {
        if (_buffer.Length > 0)
        {
            Http2Buffers.Pool.Return(_buffer);
        }

        ResetFields();
    }

    private Span<byte> Reserve(int size)
    {
        if (_buffer.Length - _end < size)
        {
            ReplaceBuffer(size);
        }

        Span<byte> target = _buffer.AsSpan(_end, size);
        _end += size;
        Length += size;
        return target;
    }

    private void ReplaceBuffer(int size)
    {
        byte[] oldBuffer = _buffer;
        if (_parts is not null)
        {
            ClosePart(_parts);
            _usedBuffers!.Add(oldBuffer);
            _buffer = Http2Buffers.Pool.Rent(Math.Max(MinBufferBytes, size));
            (_start, _end) = (0, 0);
            return;
        }

        _buffer = Http2Buffers.Pool.Rent(Math.Max(MinBufferBytes, Math.Max(_end * 2, _end + size)));
        oldBuffer.AsSpan(0, _end).CopyTo(_buffer);
        if (oldBuffer.Length > 0)
        {
            Http2Buffers.Pool.Return(oldBuffer);
        }
    }

    private void ClosePart(List<ArraySegment<byte>> parts)
    {
        if (_end > _start)
        {
            parts.Add(new ArraySegment<byte>(_buffer, _start, _end - _start));
            _start = _end;
        }
    }

    private void ResetFields()
    {
        _buffer = [];
        (_start, _end, Length) = (0, 0, 0);
        (_parts, _usedBuffers) = (null, null);
    }
}

/// <summary>Frames that are sent together: in one pooled buffer, or in several parts if there are large payloads.</summary>
/// <param name="Length">Number of bytes in all frames; 0 if there are no frames.</param>
/// <param name="SingleBuffer">The frames in one piece; unused when there are parts.</param>
/// <param name="Parts">The frames in parts, in their order.</param>
/// <param name="PooledBuffers">Buffers to return to the pool after the frames have been sent.</param>
internal readonly record struct FrameBatch(int Length, byte[] SingleBuffer, List<ArraySegment<byte>>? Parts, List<byte[]>? PooledBuffers)
{
    /// <summary>Returns the buffers to the pool. Call after the last byte has been sent.</summary>
    public void Free()
    {
        if (PooledBuffers is null)
        {
            Http2Buffers.Pool.Return(SingleBuffer);
            return;
        }

        foreach (byte[] memory in PooledBuffers)
        {
            Http2Buffers.Pool.Return(memory);
        }
    }
}
