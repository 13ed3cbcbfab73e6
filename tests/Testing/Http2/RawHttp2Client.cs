using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace WebEtcd.Testing;

/// <summary>Sends single HTTP/2 frames, for input that no client library produces.</summary>
public sealed class RawHttp2Client : IDisposable
{
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte GoAway = 7;

    // A range request for the key "a", in a gRPC frame.
    private static readonly byte[] Message = [0, 0, 0, 0, 3, 0x0a, 1, (byte)'a'];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly NetworkStream _stream;
    private int _lastStream = -1;

    private RawHttp2Client(NetworkStream stream) => _stream = stream;

    /// <summary>The start of a connection: the preface and empty settings.</summary>
    public static byte[] Preface { get; } = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, [])];

    /// <summary>The last header block or trailer of a range, whose literals are readable.</summary>
    public string LastHeaders { get; private set; } = "";

    /// <summary>Connects without TLS.</summary>
    public static async Task<RawHttp2Client> ConnectAsync(IPEndPoint address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address);
        var client = new RawHttp2Client(new NetworkStream(socket, ownsSocket: true));
        await client._stream.WriteAsync(Preface);
        return client;
    }

    /// <summary>Builds a frame.</summary>
    public static byte[] Frame(byte type, byte flags, int stream, byte[] payload)
    {
        byte[] frame = [0, 0, 0, type, flags, 0, 0, 0, 0, .. payload];
        frame[0] = (byte)(payload.Length >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(1), (ushort)payload.Length);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        return frame;
    }

    /// <summary>The header <c>:authority</c> as a literal that is added to the table, optionally in the Huffman code.</summary>
    public static byte[] Authority(string text, byte[] huffman) =>
        [0x41, .. huffman.Length > 0 ? [(byte)(0x80 | huffman.Length), .. huffman] : Text(text)];

    /// <summary>Sends a range request and cancels it at once.</summary>
    public async Task OpenAndResetAsync()
    {
        _lastStream += 2;
        await _stream.WriteAsync((byte[])[.. Frame(Headers, 4, _lastStream, RangeHeaders("http", [], "application/grpc")), .. Frame(Data, 1, _lastStream, Message), .. Frame(Reset, 0, _lastStream, [0, 0, 0, 8])]);
    }

    /// <summary>Sends a range request and returns the HTTP status, or the error that ended the call.</summary>
    /// <param name="authority">The header <c>:authority</c> in its encoded form.</param>
    public async Task<string> RangeAsync(string scheme, byte[] authority, string contentType = "application/grpc")
    {
        _lastStream += 2;
        await _stream.WriteAsync((byte[])[.. Frame(Headers, 4, _lastStream, RangeHeaders(scheme, authority, contentType)), .. Frame(Data, 1, _lastStream, Message)]);
        string status = "";
        while (true)
        {
            (byte type, byte flags, int stream, byte[] payload) = await ReceiveAsync().WaitAsync(Patience);
            if (type == GoAway)
            {
                return $"connection ended with error {payload[7]}";
            }

            if (type == Settings && (flags & 1) == 0)
            {
                await _stream.WriteAsync(Frame(Settings, 1, 0, []));
            }

            if (stream != _lastStream)
            {
                continue;
            }

            if (type == Reset)
            {
                return $"reset with error {payload[3]}";
            }

            LastHeaders = type == Headers ? Encoding.Latin1.GetString(payload) : LastHeaders;
            if (type == Headers && status.Length == 0)
            {
                // The first header of a connection may begin with the size of the dynamic table (RFC 7541, section 6.3).
                int start = (payload[0] & 0xe0) == 0x20 ? 1 : 0;
                status = payload[start] == 0x88 ? "200" : Encoding.ASCII.GetString(payload, start + 2, 3);
            }

            if ((flags & 1) != 0 && type is Headers or Data)
            {
                return status;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _stream.Dispose();

    private static byte[] RangeHeaders(string scheme, byte[] authority, string contentType) =>
    [
        0x83, .. Scheme(scheme), 0x04, .. Text("/etcdserverpb.KV/Range"), .. authority,
        0x0f, 0x10, .. Text(contentType), 0x00, .. Text("te"), .. Text("trailers"),
    ];

    private static byte[] Scheme(string scheme) => scheme switch
    {
        "http" => [0x86],
        "https" => [0x87],
        _ => [0x06, .. Text(scheme)],
    };

    private static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private async Task<(byte Type, byte Flags, int Stream, byte[] Payload)> ReceiveAsync()
    {
        byte[] header = new byte[9];
        await _stream.ReadExactlyAsync(header);
        byte[] payload = new byte[(header[0] << 16) | (header[1] << 8) | header[2]];
        await _stream.ReadExactlyAsync(payload);
        return (header[3], header[4], BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)) & int.MaxValue, payload);
    }
}
