using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Testing;

namespace WebEtcd.Http2.Tests;

/// <summary>The rules of RFC 9113 about the order of the frames that the server sends.</summary>
public sealed class FrameOrderTests
{
    private const int Window = Http2Window.Initial;

    [Fact]
    public async Task Settings_are_the_first_frame_also_of_a_server_that_stops()
    {
        await using TestConnection client = await TestConnection.OpenAsync(_ => Task.CompletedTask, isStopping: true);
        Assert.Equal(["Settings", "WindowUpdate 0", "GoAway", "Ping"], await client.ReceiveUntilAsync("Ping"));
    }

    [Fact]
    public async Task No_window_is_enlarged_by_0()
    {
        await using TestConnection client = await TestConnection.OpenAsync(_ => Task.CompletedTask, connectionWindow: Window);
        Assert.Equal(["Settings", "Settings ack"], await client.ReceiveUntilAsync("Settings ack"));
    }

    [Theory]
    [InlineData(0, 1, 1)]
    [InlineData(10, 30, 20)]
    [InlineData(10, 100_000, 990)]
    public async Task Data_for_a_larger_window_follows_the_acknowledgement(int first, int second, int resumedBytes)
    {
        await using TestConnection client = await TestConnection.OpenAsync(http => WriteAsync(http, 1000));
        await client.SetWindowAsync(first);
        await client.CallAsync(Http2Flags.EndStream);
        await client.ReceiveUntilAsync(first == 0 ? "Headers 1" : $"Data {first}");
        await client.SetWindowAsync(second);
        Assert.Equal(["Settings ack", $"Data {resumedBytes}"], await client.ReceiveUntilAsync($"Data {resumedBytes}"));
    }

    [Fact]
    public async Task Each_settings_frame_applies_from_its_own_acknowledgement_on()
    {
        await using TestConnection client = await TestConnection.OpenAsync(http => WriteAsync(http, 1000));
        await client.SetWindowAsync(0);
        await client.CallAsync(Http2Flags.EndStream);
        await client.ReceiveUntilAsync("Headers 1");
        await client.SetWindowAsync(10, 5, 30);
        string[] expected = ["Settings ack", "Data 10", "Settings ack", "Settings ack", "Data 20"];
        Assert.Equal(expected, await client.ReceiveUntilAsync("Data 20"));
    }

    [Fact]
    public async Task An_early_response_is_complete_before_the_reset_of_its_request()
    {
        await using TestConnection client = await TestConnection.OpenAsync(http => WriteAsync(http, 7));
        await client.ReceiveUntilAsync("Settings ack");
        await client.CallAsync(Http2Flags.None);
        Assert.Equal(["Headers 1", "Data 7", "Data 0", "ResetStream 1"], await client.ReceiveUntilAsync("ResetStream 1"));
    }

    [Fact]
    public async Task No_frame_of_a_stream_follows_its_reset()
    {
        var started = new TaskCompletionSource();
        var release = new TaskCompletionSource();
        await using TestConnection client = await TestConnection.OpenAsync(_ =>
        {
            started.SetResult();
            return release.Task;
        });
        await client.ReceiveUntilAsync("Settings ack");
        await client.CallAsync(Http2Flags.None);
        await started.Task.Soon();
        Http2Stream stream = client.Server.GetOpenStreams().Single();
        stream.Reset(Http2Error.Internal);

        // The handler reports bytes that it had read before the reset, and writes its response.
        client.Server.OnConsumed(stream, Window);
        await WriteAsync(stream.Context.Http, 7);
        release.SetResult();
        await client.SendAsync(RawHttp2Client.Frame((byte)Http2FrameType.Ping, 0, 0, new byte[8]));
        Assert.Equal(["ResetStream 1", "Ping"], await client.ReceiveUntilAsync("Ping"));
    }

    private static async Task WriteAsync(HttpContext http, int bytes) => await http.Response.BodyWriter.WriteAsync(new byte[bytes]);

    /// <summary>A connection of the server over loopback, and its client's end.</summary>
    private sealed class TestConnection(NetworkStream client, Socket accepted, Http2Connection server, Task serving) : IAsyncDisposable
    {
        public Http2Connection Server => server;

        public static async Task<TestConnection> OpenAsync(RequestDelegate handler, bool isStopping = false, int connectionWindow = 1 << 20)
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(listener.LocalEndpoint);
            var transport = new Transport(await listener.AcceptSocketAsync(), isStopping);
            var context = new DefaultConnectionContext { Transport = transport };
            context.Features.Set<IConnectionSocketFeature>(transport);
            context.Features.Set<IConnectionLifetimeNotificationFeature>(transport);
            var never = TimeSpan.FromDays(1);
            var options = new Http2Options(10, Window, connectionWindow, 1 << 20, never, never, never);
            var server = new Http2Connection(context, options, handler, NullLogger.Instance);
            var connection = new TestConnection(new NetworkStream(socket, ownsSocket: true), transport.Socket, server, server.RunAsync());
            await connection.SendAsync(RawHttp2Client.Preface);
            return connection;
        }

        public async Task SendAsync(byte[] frames) => await client.WriteAsync(frames);

        /// <summary>Opens stream 1 with "POST http /".</summary>
        public Task CallAsync(byte flags) =>
            SendAsync(RawHttp2Client.Frame((byte)Http2FrameType.Headers, (byte)(flags | Http2Flags.EndHeaders), 1, [0x83, 0x86, 0x84]));

        /// <summary>Sends a SETTINGS frame for each window, all in one packet.</summary>
        public Task SetWindowAsync(params int[] windows) => SendAsync([.. windows.SelectMany(WindowSetting)]);

        /// <summary>Describes the next frames, up to the first one with this description.</summary>
        public async Task<List<string>> ReceiveUntilAsync(string last)
        {
            List<string> frames = [];
            while (frames.LastOrDefault() != last)
            {
                byte[] header = new byte[Http2Frame.HeaderSize];
                await client.ReadExactlyAsync(header).AsTask().Soon();
                Http2Frame.TryRead(new ReadOnlySequence<byte>(header), out Http2Frame frame);
                await client.ReadExactlyAsync(new byte[frame.Length]).AsTask().Soon();
                frames.Add(frame.Type switch
                {
                    Http2FrameType.Settings when frame.Has(Http2Flags.Ack) => "Settings ack",
                    Http2FrameType.Settings or Http2FrameType.GoAway or Http2FrameType.Ping => frame.Type.ToString(),
                    Http2FrameType.Data => $"Data {frame.Length}",
                    _ => $"{frame.Type} {frame.StreamId}",
                });
            }

            return frames;
        }

        public async ValueTask DisposeAsync()
        {
            await client.DisposeAsync();
            await serving.Soon();
            accepted.Dispose();
        }

        private static byte[] WindowSetting(int window)
        {
            byte[] setting = [0, (byte)Http2Setting.InitialWindowSize, 0, 0, 0, 0];
            BinaryPrimitives.WriteInt32BigEndian(setting.AsSpan(2), window);
            return RawHttp2Client.Frame((byte)Http2FrameType.Settings, 0, 0, setting);
        }
    }

    private sealed class Transport(Socket socket, bool isStopping) : IDuplexPipe, IConnectionSocketFeature, IConnectionLifetimeNotificationFeature
    {
        public Socket Socket { get; } = socket;

        public PipeReader Input { get; } = PipeReader.Create(new NetworkStream(socket));

        public PipeWriter Output => throw new NotSupportedException("The server writes to the socket.");

        public CancellationToken ConnectionClosedRequested { get; set; } = new(isStopping);

        public void RequestClose() => throw new NotSupportedException();
    }
}
