using System.Buffers;
using System.Buffers.Binary;

namespace WebEtcd.Http2;

/// <summary>The header of a frame: the nine bytes before the payload.</summary>
internal readonly record struct Http2Frame(int Length, Http2FrameType Type, byte Flags, int StreamId)
{
    public const int HeaderSize = 9;
    public const int SettingSize = 6;

    /// <summary>Largest payload that the client or the server sends. It is the protocol's default.</summary>
    public const int MaxPayload = 16 * 1024;

    public bool Has(byte flag) => (Flags & flag) != 0;

    public static bool TryRead(in ReadOnlySequence<byte> buffer, out Http2Frame frame)
    {
        frame = default;
        if (buffer.Length < HeaderSize)
        {
            return false;
        }

        Span<byte> bytes = stackalloc byte[HeaderSize];
        buffer.Slice(0, HeaderSize).CopyTo(bytes);
        int length = (bytes[0] << 16) | (bytes[1] << 8) | bytes[2];
        frame = new Http2Frame(length, (Http2FrameType)bytes[3], bytes[4], BinaryPrimitives.ReadInt32BigEndian(bytes[5..]) & int.MaxValue);
        return true;
    }

    public static void Write(Span<byte> target, int length, Http2FrameType type, byte flags, int streamId)
    {
        target[0] = (byte)(length >> 16);
        target[1] = (byte)(length >> 8);
        target[2] = (byte)length;
        target[3] = (byte)type;
        target[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(target[5..], streamId);
    }

    public static void WriteSetting(Span<byte> target, Http2Setting setting, int value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(target, (ushort)setting);
        BinaryPrimitives.WriteInt32BigEndian(target[sizeof(ushort)..], value);
    }
}

/// <summary>Kinds of HTTP/2 frames (RFC 9113, section 6).</summary>
internal enum Http2FrameType : byte
{
    Data = 0,
    Headers = 1,
    Priority = 2,
    ResetStream = 3,
    Settings = 4,
    PushPromise = 5,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

/// <summary>Flags of frames. The meaning of a bit depends on the type of the frame.</summary>
internal static class Http2Flags
{
    public const byte None = 0;
    public const byte EndStream = 1;
    public const byte Ack = 1;
    public const byte EndHeaders = 4;
    public const byte Padded = 8;
    public const byte Priority = 32;
}

/// <summary>Settings that one side announces to the other (RFC 9113, section 6.5.2). Contains only the settings that the server sends or checks.</summary>
internal enum Http2Setting : ushort
{
    EnablePush = 2,
    MaxConcurrentStreams = 3,
    InitialWindowSize = 4,
    MaxFrameSize = 5,
    MaxHeaderListSize = 6,

    /// <summary>Allows WebSockets on streams (RFC 8441).</summary>
    EnableConnectProtocol = 8,
}
