using System.Buffers.Binary;

namespace WebEtcd.Peers.Protocol;

/// <summary>Pings, pongs and reports on a connection for raft messages. Each begins with a number of 8 bytes.</summary>
internal static class LinkFrames
{
    private const byte ReportsWanted = 1;

    public static void Write(FrameBuffer buffer, FrameKind kind, long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(buffer.Begin(kind, sizeof(long)), number);
        buffer.End();
    }

    /// <summary>The ninth byte asks for reports.</summary>
    public static void WritePing(FrameBuffer buffer, long timestamp)
    {
        Span<byte> body = buffer.Begin(FrameKind.Ping, sizeof(long) + 1);
        BinaryPrimitives.WriteInt64LittleEndian(body, timestamp);
        body[sizeof(long)] = ReportsWanted;
        buffer.End();
    }

    public static bool AsksForReports(Frame ping) => ping.Body.Length > sizeof(long) && (ping.Body.Span[sizeof(long)] & ReportsWanted) != 0;

    /// <exception cref="PeerProtocolException">The frame has another kind.</exception>
    public static long Read(Frame frame, FrameKind expectedKind)
    {
        if (frame.Kind != expectedKind || frame.Body.Length < sizeof(long))
        {
            throw new PeerProtocolException($"a frame of kind {(byte)frame.Kind} instead of a {expectedKind}");
        }

        return BinaryPrimitives.ReadInt64LittleEndian(frame.Body.Span);
    }
}
