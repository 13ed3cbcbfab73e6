using System.Buffers;

namespace WebEtcd.Node.ClientPort;

/// <summary>Detects the protocol from the first bytes of a connection.</summary>
internal static class ProtocolSniffer
{
    // A TLS record of type handshake starts with this byte; no HTTP method does.
    private const byte TlsHandshake = 0x16;

    // The HTTP/2 preface is "PRI * HTTP/2.0"; no HTTP/1 method starts with these four bytes.
    private static ReadOnlySpan<byte> Preface => "PRI "u8;

    public static ClientProtocol Detect(in ReadOnlySequence<byte> received)
    {
        Span<byte> start = stackalloc byte[4];
        int length = (int)Math.Min(received.Length, start.Length);
        received.Slice(0, length).CopyTo(start);
        start = start[..length];
        if (length == 0)
        {
            return ClientProtocol.Undecided;
        }

        if (start[0] == TlsHandshake)
        {
            return ClientProtocol.Tls;
        }

        if (!Preface.StartsWith(start))
        {
            return CanBeHttp1(received) ? ClientProtocol.Http1 : ClientProtocol.Unknown;
        }

        return length == Preface.Length ? ClientProtocol.Http2 : ClientProtocol.Undecided;
    }

    /// <summary>False if the target in the first line has none of the forms that HTTP/1.1 allows (RFC 9112, section 3.2).</summary>
    private static bool CanBeHttp1(in ReadOnlySequence<byte> received)
    {
        ReadOnlySpan<byte> line = received.FirstSpan;
        int methodLength = line.IndexOfAnyExceptInRange((byte)'A', (byte)'Z');
        if (methodLength <= 0 || line[methodLength] != ' ')
        {
            return true;
        }

        ReadOnlySpan<byte> target = line[(methodLength + 1)..];
        int end = target.IndexOfAny(" \r\n"u8);
        return end < 0 || target[..end].ContainsAny("/:*"u8);
    }
}

internal enum ClientProtocol
{
    /// <summary>More bytes are needed.</summary>
    Undecided,

    /// <summary>HTTP/1.0 or HTTP/1.1, or something that the HTTP/1.1 parser rejects.</summary>
    Http1,

    /// <summary>HTTP/2 with prior knowledge: the connection preface has begun.</summary>
    Http2,

    /// <summary>A TLS handshake, which a clear-text port cannot answer.</summary>
    Tls,

    /// <summary>Another protocol. The connection is closed without a response, because the client could not read it.</summary>
    Unknown,
}
