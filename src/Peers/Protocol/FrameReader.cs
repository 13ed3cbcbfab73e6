using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Protocol;

/// <summary>
/// Splits a stream into frames. The buffer grows with the received data and not with the length in a frame's header, which may be wrong. Not thread-safe.
/// </summary>
internal sealed class FrameReader(Stream stream, int maxPayload)
{
    // Small enough to stay out of the large object heap.
    private const int InitialBytes = 64 << 10;
    private const int MaxReusedBytes = 2 << 20;

    private byte[] _buffer = new byte[InitialBytes];
    private int _start;
    private int _end;
    private int _neededBytes = FrameHeader.Size;

    /// <summary>Largest accepted payload in bytes.</summary>
    public int MaxPayload { get; set; } = maxPayload;

    /// <summary>Counter for received bytes; null to count nothing.</summary>
    public Counter? Received { get; set; }

    /// <summary>All bytes that were read from the stream, also those of a frame that is not complete.</summary>
    public long TotalBytes { get; private set; }

    /// <summary>Waits for more data. False at the end of the stream.</summary>
    public bool Fill()
    {
        MakeRoom();
        int read = stream.Read(_buffer, _end, _buffer.Length - _end);
        return DataRead(read);
    }

    public async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        MakeRoom();
        int read = await stream.ReadAsync(_buffer.AsMemory(_end), cancellation);
        return DataRead(read);
    }

    /// <summary>Returns the next frame if it is complete.</summary>
    /// <exception cref="PeerProtocolException">The frame is too large, empty or damaged.</exception>
    public bool TryTake(out Frame frame)
    {
        frame = default;
        int bufferedBytes = _end - _start;
        if (bufferedBytes < FrameHeader.Size)
        {
            _neededBytes = FrameHeader.Size;
            return false;
        }

        ReadOnlySpan<byte> header = _buffer.AsSpan(_start, FrameHeader.Size);
        int length = CheckLength(header);
        _neededBytes = FrameHeader.Size + length;
        if (bufferedBytes < _neededBytes)
        {
            return false;
        }

        ReadOnlyMemory<byte> payload = _buffer.AsMemory(_start + FrameHeader.Size, length);
        if (!FrameHeader.Matches(header, payload.Span))
        {
            throw new PeerProtocolException($"the checksum of a frame of {length} bytes does not match");
        }

        _start += _neededBytes;
        _neededBytes = FrameHeader.Size;
        frame = new Frame((FrameKind)payload.Span[0], payload[FrameHeader.KindSize..]);
        return true;
    }

    /// <summary>Skips the expected bytes, which are outside of a frame. False if more data is needed.</summary>
    /// <exception cref="PeerProtocolException">The bytes differ.</exception>
    public bool TryTakeRaw(ReadOnlySpan<byte> expected)
    {
        ReadOnlySpan<byte> received = _buffer.AsSpan(_start, Math.Min(_end - _start, expected.Length));
        if (!expected.StartsWith(received))
        {
            throw new PeerProtocolException("the connection does not begin with the protocol's magic bytes");
        }

        if (received.Length < expected.Length)
        {
            return false;
        }

        _start += expected.Length;
        return true;
    }

    private bool DataRead(int read)
    {
        _end += read;
        TotalBytes += read;
        Received?.Add(read);
        return read > 0;
    }

    private int CheckLength(ReadOnlySpan<byte> header)
    {
        uint length = FrameHeader.ReadLength(header);
        if (length > MaxPayload && header.StartsWith("HTTP/"u8))
        {
            throw new PeerProtocolException("it answers with HTTP, so it is a client port or another program, not a peer port of WebEtcd");
        }

        if (length < FrameHeader.KindSize || length > MaxPayload)
        {
            throw new PeerProtocolException($"a frame claims {length} bytes; the limit is {MaxPayload}");
        }

        return (int)length;
    }

    private void MakeRoom()
    {
        int bufferedBytes = _end - _start;
        if (bufferedBytes == 0 && _buffer.Length > MaxReusedBytes)
        {
            _buffer = new byte[InitialBytes];
        }
        else if (bufferedBytes == _buffer.Length)
        {
            Grow(bufferedBytes);
        }
        else if (_start + _neededBytes > _buffer.Length || _start == _end)
        {
            _buffer.AsSpan(_start, bufferedBytes).CopyTo(_buffer);
        }
        else
        {
            return;
        }

        _start = 0;
        _end = bufferedBytes;
    }

    private void Grow(int bufferedBytes)
    {
        byte[] larger = GC.AllocateUninitializedArray<byte>((int)Math.Min(_neededBytes, (long)bufferedBytes * 2));
        _buffer.AsSpan(_start, bufferedBytes).CopyTo(larger);
        _buffer = larger;
    }
}
