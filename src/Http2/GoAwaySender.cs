using System.Buffers.Binary;

namespace WebEtcd.Http2;

/// <summary>
/// Ends a connection without losing requests that are under way (RFC 9113, section 6.8). The first GOAWAY frame only asks the client to send no new requests. When the
/// client has answered the ping behind it, all earlier requests have arrived, and the second GOAWAY contains the ID of the last request that is served. Thread-safe.
/// </summary>
internal sealed class GoAwaySender(Http2Input input, Http2Output output, ConnectionTimeouts timeouts)
{
    /// <summary>Time after which the second GOAWAY frame is sent even if the client has not answered the ping.</summary>
    private const long PingTimeoutMs = 2000;

    private static readonly byte[] PingPayload = [0, 0, 0, 0, 0, 0, 0, 1];

    private readonly Lock _gate = new();
    private long _startedMs;
    private int _lastStreamId = int.MaxValue;
    private volatile bool _isRefusing;
    private volatile bool _isComplete;

    /// <summary>Whether new requests are refused. The client may repeat them on another connection.</summary>
    public bool IsRefusing => _isRefusing;

    /// <summary>Whether the second GOAWAY frame has been sent, so that the client knows the last request that is served.</summary>
    public bool IsComplete => _isComplete;

    /// <summary>Sends the first GOAWAY frame, unless it was sent before.</summary>
    public void Begin()
    {
        timeouts.KeepDue();
        lock (_gate)
        {
            if (_startedMs == 0 && !_isComplete)
            {
                _startedMs = Environment.TickCount64;
                SendNeedsLock(Http2Error.None);
                output.SendControlFrame(Http2FrameType.Ping, Http2Flags.None, 0, PingPayload);
            }
        }
    }

    /// <summary>Sends the second GOAWAY frame if the client has not answered the ping in time. Call periodically.</summary>
    public void CompleteIfLate()
    {
        lock (_gate)
        {
            if (_startedMs > 0 && !_isComplete && Environment.TickCount64 - _startedMs > PingTimeoutMs)
            {
                CompleteNeedsLock(Http2Error.None);
            }
        }
    }

    /// <summary>Sends the second GOAWAY frame if the client has answered the ping behind the first.</summary>
    public void OnPingAck(ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            if (_startedMs > 0 && !_isComplete && payload.SequenceEqual(PingPayload))
            {
                CompleteNeedsLock(Http2Error.None);
            }
        }
    }

    /// <summary>Ends the connection at once, because of an error.</summary>
    public void Fail(Http2Error error)
    {
        lock (_gate)
        {
            CompleteNeedsLock(error);
        }
    }

    private void CompleteNeedsLock(Http2Error error)
    {
        // The reader stores the identifier of a new request before it reads _isRefusing. So each request is either refused, or included in the identifier that
        // is read here.
        _isRefusing = true;
        Interlocked.MemoryBarrier();
        _lastStreamId = Math.Min(_lastStreamId, input.LastStreamId);
        SendNeedsLock(error);
        _isComplete = true;
    }

    private void SendNeedsLock(Http2Error error)
    {
        Span<byte> payload = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, _lastStreamId);
        BinaryPrimitives.WriteUInt32BigEndian(payload[sizeof(int)..], (uint)error);
        output.SendControlFrame(Http2FrameType.GoAway, Http2Flags.None, 0, payload);
    }
}
