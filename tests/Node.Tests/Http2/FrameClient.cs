using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using WebEtcd.Http2;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>Sends any frames, also those that no client would.</summary>
internal sealed class FrameClient : IAsyncDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private Stream _stream = null!;

    public static Task<FrameClient> ConnectAsync(IPEndPoint address, params (ushort Id, uint Value)[] settings) =>
        ConnectAsync(address, isEncrypted: false, settings);

    /// <summary>Accepts the generated certificate of a test's server.</summary>
    public static SslClientAuthenticationOptions CreateTlsOptions() => new()
    {
        TargetHost = "localhost",
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
    };

    public static async Task<FrameClient> ConnectAsync(IPEndPoint address, bool isEncrypted, params (ushort Id, uint Value)[] settings)
    {
        var client = new FrameClient();
        await client._socket.ConnectAsync(address);
        client._stream = new NetworkStream(client._socket);
        if (isEncrypted)
        {
            var tls = new SslStream(client._stream);
            client._stream = tls;
            await tls.AuthenticateAsClientAsync(CreateTlsOptions());
        }

        await client._stream.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        byte[] payload = new byte[settings.Length * 6];
        for (int i = 0; i < settings.Length; i++)
        {
            BinaryPrimitives.WriteUInt16BigEndian(payload.AsSpan(i * 6), settings[i].Id);
            BinaryPrimitives.WriteUInt32BigEndian(payload.AsSpan((i * 6) + 2), settings[i].Value);
        }

        await client.SendAsync(Http2FrameType.Settings, 0, 0, payload);
        return client;
    }

    public async Task SendAsync(Http2FrameType type, byte flags, int streamId, params byte[] payload)
    {
        byte[] frame = new byte[Http2Frame.HeaderSize + payload.Length];
        Http2Frame.Write(frame, payload.Length, type, flags, streamId);
        payload.CopyTo(frame, Http2Frame.HeaderSize);
        await _stream.WriteAsync(frame);
    }

    /// <summary>Sends bytes that need not be a whole frame.</summary>
    public Task SendBytesAsync(ReadOnlyMemory<byte> bytes) => _stream.WriteAsync(bytes).AsTask().Soon();

    /// <summary>Closes the client's side of the TCP connection.</summary>
    public void StopSending() => _socket.Shutdown(SocketShutdown.Send);

    /// <summary>Resets the TCP connection, as the system does for a client that is killed.</summary>
    public void Cut() => _socket.Close(timeout: 0);

    /// <summary>Begins a gRPC call; its message follows as data.</summary>
    public Task CallAsync(int streamId, string path, byte flags = Http2Flags.EndHeaders) =>
        SendAsync(Http2FrameType.Headers, flags, streamId, Header((":method", "POST"), (":scheme", "http"), (":path", path), ("content-type", "application/grpc"), ("te", "trailers")));

    /// <summary>Sends a request without a body that is not gRPC.</summary>
    public Task GetAsync(int streamId, string path) => SendAsync(
        Http2FrameType.Headers,
        Http2Flags.EndHeaders | Http2Flags.EndStream,
        streamId,
        Header((":method", "GET"), (":scheme", "https"), (":path", path), (":authority", "localhost")));

    /// <summary>Encodes fields as literals without Huffman codes.</summary>
    public static byte[] Header(params (string Name, string Value)[] fields) => [.. fields.SelectMany(static field => Literal(field.Name, field.Value))];

    public Task OpenWindowAsync(int streamId, uint bytes)
    {
        byte[] payload = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(payload, bytes);
        return SendAsync(Http2FrameType.WindowUpdate, 0, streamId, payload);
    }

    /// <summary>The next frame of a type, or of any type; those before it are skipped. Null when the server closes the connection first.</summary>
    public async Task<(Http2Frame Frame, byte[] Payload)?> ReceiveAsync(Http2FrameType? type)
    {
        try
        {
            while (true)
            {
                byte[] header = new byte[Http2Frame.HeaderSize];
                await _stream.ReadExactlyAsync(header).AsTask().Soon();
                Http2Frame.TryRead(new System.Buffers.ReadOnlySequence<byte>(header), out Http2Frame frame);
                byte[] payload = new byte[frame.Length];
                await _stream.ReadExactlyAsync(payload).AsTask().Soon();
                if (type is null || frame.Type == type)
                {
                    return (frame, payload);
                }
            }
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>
    /// Sends a ping and lists the errors that the server reports before it answers: error codes of streams, as in "stream 1: Protocol", and the one that ends the
    /// connection, as in "connection: Protocol". The order of frames is that in which the server read their causes.
    /// </summary>
    public async Task<string> ReceiveErrorsAsync()
    {
        try
        {
            await SendAsync(Http2FrameType.Ping, 0, 0, new byte[8]);
        }
        catch (IOException)
        {
            // The server has closed the connection already. Its last frames can still be read.
        }

        var errors = new List<string>();
        while (await ReceiveAsync(null) is var (frame, payload))
        {
            if (frame.Type == Http2FrameType.GoAway)
            {
                errors.Add($"connection: {(Http2Error)BinaryPrimitives.ReadUInt32BigEndian(payload.AsSpan(4))}");
            }
            else if (frame.Type == Http2FrameType.ResetStream)
            {
                errors.Add($"stream {frame.StreamId}: {(Http2Error)BinaryPrimitives.ReadUInt32BigEndian(payload)}");
            }
            else if (frame.Type == Http2FrameType.Ping)
            {
                break;
            }
        }

        return string.Join(", ", errors);
    }

    /// <summary>Reads until the server closes its side. Throws when the connection is reset instead.</summary>
    public async Task ReadToEndAsync()
    {
        byte[] rest = new byte[4096];
        while (await _stream.ReadAsync(rest).AsTask().Soon() > 0)
        {
            // Frames that the test does not look at.
        }
    }

    /// <summary>Why the server ends the connection.</summary>
    public async Task<Http2Error?> ReceiveGoodbyeAsync() =>
        await ReceiveAsync(Http2FrameType.GoAway) is { } goodbye ? (Http2Error)BinaryPrimitives.ReadUInt32BigEndian(goodbye.Payload.AsSpan(4)) : null;

    public async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        _socket.Dispose();
    }

    private static byte[] Literal(string name, string value) => [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];
}
