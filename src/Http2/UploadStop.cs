using System.Buffers.Binary;

namespace WebEtcd.Http2;

/// <summary>
/// Stops an upload whose response is already complete. RFC 9113, section 8.1, allows a reset right behind the response, but curl 7.88
/// then discards the response. So a ping follows the response, and the reset follows the client's answer to it. The ping carries the
/// stream identifier, so nothing is stored.
/// </summary>
internal static class UploadStop
{
    /// <summary>The first half of the payload. It is 0 in all other pings of the server.</summary>
    private const int Mark = 1;

    public static void Begin(Http2Output output, int streamId)
    {
        Span<byte> payload = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt32BigEndian(payload, Mark);
        BinaryPrimitives.WriteInt32BigEndian(payload[sizeof(int)..], streamId);
        output.SendControlFrame(Http2FrameType.Ping, Http2Flags.None, 0, payload);
    }

    public static void OnPingAck(Http2Output output, ReadOnlySpan<byte> payload)
    {
        int streamId = BinaryPrimitives.ReadInt32BigEndian(payload[sizeof(int)..]);
        if (BinaryPrimitives.ReadInt32BigEndian(payload) == Mark && streamId > 0)
        {
            output.SendControlFrame(Http2FrameType.ResetStream, streamId, (uint)Http2Error.None);
        }
    }
}
