using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Http2;
using WebEtcd.Node.Hosting.ClientPort;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

public sealed class SendLoopTests
{
    [Fact]
    public async Task A_writer_that_starts_the_loop_continues_while_others_keep_the_buffer_filled()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var pipe = new Pipe();
        await using var transport = new DefaultConnectionContext { Transport = new DuplexPipe(pipe.Reader, pipe.Writer) };
        transport.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        var connection = new Http2Connection(transport, new ClientPortOptions().ToHttp2Options(), _ => Task.CompletedTask, NullLogger.Instance);
        var sender = new RefillingSender();
        var stream = new Http2Stream(connection, sender.Output);
        stream.Open(1, Http2Window.Initial, isComplete: true);

        await Task.Run(
            async () =>
            {
                RefillingSender.IsWriter = true;
                ValueTask<FlushResult> write = stream.ResponseBody.WriteAsync(new byte[40_000]);
                RefillingSender.IsWriter = false;
                await write;
            },
            TestContext.Current.CancellationToken);
        sender.Output.Close();
        await sender.Output.Closed.Soon();

        Assert.Equal(RefillingSender.Refills + 1, sender.Sends);
        Assert.InRange(sender.SendsByWriter, 1, 10);
    }

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

    /// <summary>A client that reads at once, while another frame arrives in the buffer during each send.</summary>
    private sealed class RefillingSender : IFrameSender
    {
        public const int Refills = 100;

        [ThreadStatic]
        private static bool _isWriter;

        public RefillingSender() => Output = new Http2Output(this, long.MaxValue, _ => { });

        public static bool IsWriter { get => _isWriter; set => _isWriter = value; }

        public Http2Output Output { get; }

        public int Sends { get; private set; }

        public int SendsByWriter { get; private set; }

        public ValueTask SendAsync(FrameBatch frames)
        {
            SendsByWriter += IsWriter ? 1 : 0;
            if (++Sends <= Refills)
            {
                Output.SendControlFrame(Http2FrameType.WindowUpdate, 0, 1);
            }

            return ValueTask.CompletedTask;
        }

        public Task CloseAsync(PipeReader input) => Task.CompletedTask;
    }
}
