using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Http2;
using WebEtcd.Testing;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>The HTTP/2 server for gRPC.</summary>
internal static class Http2Targets
{
    /// <summary>"POST http /", then fields that are added to the table, taken from it and Huffman-coded.</summary>
    private static readonly byte[] Header = [0x83, 0x86, 0x84, 0x40, 1, (byte)'a', 1, (byte)'b', 0xBE, 0x01, 0x81, 0x1F];

    /// <summary>A connection ends after any exception, so its bugs are seen only as they are thrown.</summary>
    private static readonly AsyncLocal<List<Exception>?> Thrown = new();

    static Http2Targets() => AppDomain.CurrentDomain.FirstChanceException += (_, first) =>
    {
        if (Thrown.Value is { } thrown && first.Exception is not (Http2Exception or OperationCanceledException or IOException or SocketException))
        {
            thrown.Add(first.Exception);
        }
    };

    public static Target[] List { get; } = [new("http2", Connection, FrameSeeds) { Weight = 2 }, new("hpack", Hpack, () => [[0x3F, 0x21, .. Header]])];

    /// <param name="frames">All that a client sends after its preface.</param>
    public static void Connection(byte[] frames) => Task.Run(() => ServeAsync(frames)).GetAwaiter().GetResult();

    public static void Hpack(byte[] block)
    {
        // The second header finds the fields of the first one in the table.
        HpackDecoder decoder = new();
        _ = Target.Accepts<Http2Exception>(() => decoder.Decode(block, [])) && Target.Accepts<Http2Exception>(() => decoder.Decode(block, []));
    }

    private static async Task ServeAsync(byte[] frames)
    {
        // The server writes only to a socket. Thousands of connections a second would use up the ports of TCP.
        UnixDomainSocketEndPoint address = new(Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()));
        using Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(address);
        listener.Listen();
        using Socket client = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(address);
        using Socket accepted = await listener.AcceptAsync();
        await using NetworkStream responses = new(client);
        Task reading = responses.CopyToAsync(Stream.Null);

        Transport transport = new(accepted, PipeReader.Create(new ReadOnlySequence<byte>([.. RawHttp2Client.Preface, .. frames])));
        await using DefaultConnectionContext context = new() { Transport = transport };
        context.Features.Set<IConnectionSocketFeature>(transport);
        var never = TimeSpan.FromDays(1);
        Http2Options options = new(10, Http2Window.Initial, 1 << 20, 1 << 20, never, never, never);
        Http2Connection server = new(context, options, http => http.Request.BodyReader.CopyToAsync(http.Response.BodyWriter), NullLogger.Instance);
        List<Exception> thrown = Thrown.Value = [];
        await server.RunAsync();
        await reading;
        Assert.True(thrown.Count == 0, thrown.FirstOrDefault()?.ToString());
        Assert.Empty(server.GetOpenStreams());
    }

    private static IEnumerable<byte[]> FrameSeeds()
    {
        static byte[] Frame(Http2FrameType type, byte flags, int stream, params byte[] payload) => RawHttp2Client.Frame((byte)type, flags, stream, payload);
        byte[] call = Frame(Http2FrameType.Headers, Http2Flags.EndHeaders, 1, Header);
        return
        [
            [.. call, .. Frame(Http2FrameType.Data, Http2Flags.EndStream, 1, 1, 2, 3), .. Frame(Http2FrameType.WindowUpdate, 0, 1, 0, 0, 1, 0)],
            [.. Frame(Http2FrameType.Headers, 0, 3, Header[..4]), .. Frame(Http2FrameType.Continuation, Http2Flags.EndHeaders, 3, Header[4..])],
            [.. call, .. Frame(Http2FrameType.Settings, 0, 0, 0, 4, 0, 0, 0, 9), .. Frame(Http2FrameType.ResetStream, 0, 1, 0, 0, 0, 8)],
            [.. Frame(Http2FrameType.Ping, 0, 0, new byte[8]), .. Frame(Http2FrameType.GoAway, 0, 0, new byte[8])],
        ];
    }

    private sealed record Transport(Socket Socket, PipeReader Input) : IDuplexPipe, IConnectionSocketFeature
    {
        public PipeWriter Output { get; } = PipeWriter.Create(Stream.Null);
    }
}
