using System.Buffers.Binary;

namespace WebEtcd.Http2;

/// <summary>
/// Ends the uploads of one connection whose responses are already complete. RFC 9113, section 8.1, allows a reset right behind the response.
/// But curl 7.88 then discards the response, and the client of Java 17 hangs unless it can finish its upload. So the client may go on
/// sending, and the connection discards that. An upload that falls silent gets a ping, and the reset follows the answer to it. Thread-safe.
/// </summary>
internal sealed class UploadStop(Http2Output output)
{
    /// <summary>The stream's last window. A longer upload falls silent at its end.</summary>
    private const uint MaxDiscardedBytes = 64 << 20;

    private const int MaxUploads = 100;
    private const long MaxSilenceMs = 2000;

    /// <summary>The first half of a ping's payload; the second is the stream identifier. It is 0 in all other pings of the server.</summary>
    private const int Mark = 1;

    private readonly Lock _gate = new();

    /// <summary>When each upload last sent data, by its stream identifier. Null until the first one, which most connections never have.</summary>
    private Dictionary<int, long>? _lastDataMs;

    public void Begin(int streamId)
    {
        bool hasRoom;
        lock (_gate)
        {
            _lastDataMs ??= [];
            hasRoom = _lastDataMs.Count < MaxUploads && _lastDataMs.TryAdd(streamId, Environment.TickCount64);
        }

        if (hasRoom)
        {
            output.SendControlFrame(Http2FrameType.WindowUpdate, streamId, MaxDiscardedBytes);
        }
        else
        {
            Ping(streamId);
        }
    }

    /// <summary>Handles a frame of a stream that is no longer open.</summary>
    /// <param name="isEnd">Whether the client has ended or reset the stream.</param>
    public void OnFrame(int streamId, bool isEnd)
    {
        lock (_gate)
        {
            if (_lastDataMs?.Remove(streamId) == true && !isEnd)
            {
                _lastDataMs[streamId] = Environment.TickCount64;
            }
        }
    }

    public void StopSilent(long nowMs)
    {
        int[] silent;
        lock (_gate)
        {
            silent = _lastDataMs is null ? [] : [.. _lastDataMs.Where(upload => nowMs - upload.Value > MaxSilenceMs).Select(upload => upload.Key)];
        }

        foreach (int streamId in silent)
        {
            OnFrame(streamId, isEnd: true);
            Ping(streamId);
        }
    }

    public void OnPingAck(ReadOnlySpan<byte> payload)
    {
        int streamId = BinaryPrimitives.ReadInt32BigEndian(payload[sizeof(int)..]);
        if (BinaryPrimitives.ReadInt32BigEndian(payload) == Mark && streamId > 0)
        {
            output.SendControlFrame(Http2FrameType.ResetStream, streamId, (uint)Http2Error.None);
        }
    }

    private void Ping(int streamId)
    {
        Span<byte> payload = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt32BigEndian(payload, Mark);
        BinaryPrimitives.WriteInt32BigEndian(payload[sizeof(int)..], streamId);
        output.SendControlFrame(Http2FrameType.Ping, Http2Flags.None, 0, payload);
    }
}
