using System.Buffers.Binary;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Protocol;

/// <summary>A received frame. The body refers to the reader's buffer and is valid until the next fill.</summary>
internal readonly record struct Frame(FrameKind Kind, ReadOnlyMemory<byte> Body);

/// <summary>The first byte of a payload. The numbers are part of the protocol between members.</summary>
internal enum FrameKind : byte
{
    Hello = 1,
    HelloAnswer = 2,

    /// <summary>Requests a <see cref="Pong"/> with the same 8 bytes.</summary>
    Ping = 3,
    Pong = 4,

    /// <summary>A raft message. On the connection for calls it is the body of a <see cref="NumberedFrame"/>, and has no response.</summary>
    Message = 5,

    /// <summary>A call: a new id, the method and the request.</summary>
    Request = 6,

    /// <summary>The response to a call: the id of the call, 0 and the response.</summary>
    Response = 7,

    /// <summary>The failure of a call: the id of the call, the status code and the error message.</summary>
    Error = 8,

    /// <summary>Cancels the call with this id.</summary>
    Cancel = 9,

    /// <summary>The size of a snapshot, its manifest and its raft message.</summary>
    SnapshotHeader = 10,

    /// <summary>The number of bytes that the receiver already has; sending begins there.</summary>
    SnapshotOffset = 11,

    /// <summary>Data of a snapshot with its offset.</summary>
    SnapshotChunk = 12,

    /// <summary>All data was sent.</summary>
    SnapshotEnd = 13,

    /// <summary>Sent periodically while the receiver verifies the data.</summary>
    SnapshotWorking = 14,

    /// <summary>The last frame from the receiver: 1 if the snapshot was installed, otherwise 0 and the reason.</summary>
    SnapshotResult = 15,

    /// <summary>The number of bytes that have arrived on a connection for raft messages. Sent only after a ping has asked for it.</summary>
    Received = 16,
}

/// <summary>
/// Header of a frame, little-endian: length of the payload (4 bytes), and a CRC-32C of length and payload (4 bytes). The checksum includes the length, so that
/// a damaged length is detected.
/// </summary>
internal static class FrameHeader
{
    public const int Size = 8;

    /// <summary>Size of the <see cref="FrameKind"/>, which is the first byte of the payload.</summary>
    public const int KindSize = 1;

    public static void Write(Span<byte> header, ReadOnlySpan<byte> payload)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(header, (uint)payload.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(header[4..], Checksum(header[..4], payload));
    }

    public static uint ReadLength(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt32LittleEndian(header);

    public static bool Matches(ReadOnlySpan<byte> header, ReadOnlySpan<byte> payload) =>
        BinaryPrimitives.ReadUInt32LittleEndian(header[4..]) == Checksum(header[..4], payload);

    private static uint Checksum(ReadOnlySpan<byte> length, ReadOnlySpan<byte> payload) => Crc32C.Compute(payload, Crc32C.Compute(length));
}

/// <summary>
/// Frame for calls and snapshots: a number (8 bytes, little-endian), a byte that depends on the kind, and the body. The number is the id of a call, the offset
/// in a snapshot, or the data of a ping.
/// </summary>
internal readonly record struct NumberedFrame(FrameKind Kind, ulong Number, byte Tag, ReadOnlyMemory<byte> Body)
{
    /// <summary>Size of the payload without the body.</summary>
    public const int Overhead = FrameHeader.KindSize + FieldBytes;

    private const int FieldBytes = sizeof(ulong) + 1;

    /// <summary>Begins a frame and returns its body. Fill it before calling <see cref="FrameBuffer.End"/>.</summary>
    public static Span<byte> Begin(FrameBuffer buffer, FrameKind kind, ulong number, byte tag, int bodyBytes)
    {
        Span<byte> target = buffer.Begin(kind, FieldBytes + bodyBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(target, number);
        target[sizeof(ulong)] = tag;
        return target[FieldBytes..];
    }

    public static void Write(FrameBuffer buffer, FrameKind kind, ulong number, byte tag, ReadOnlySpan<byte> body)
    {
        body.CopyTo(Begin(buffer, kind, number, tag, body.Length));
        buffer.End();
    }

    /// <exception cref="PeerProtocolException">The frame is too short.</exception>
    public static NumberedFrame Read(Frame frame)
    {
        if (frame.Body.Length < FieldBytes)
        {
            throw new PeerProtocolException($"a frame of kind {(byte)frame.Kind} is too short");
        }

        ReadOnlySpan<byte> body = frame.Body.Span;
        return new NumberedFrame(frame.Kind, BinaryPrimitives.ReadUInt64LittleEndian(body), body[sizeof(ulong)], frame.Body[FieldBytes..]);
    }
}
