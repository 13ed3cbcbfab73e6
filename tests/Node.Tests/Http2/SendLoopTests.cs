using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Http2;
using WebEtcd.Node.ClientPort;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

public sealed class SendLoopTests
{
    [Fact]
    public async Task A_writer_that_starts_the_loop_continues_while_others_keep_the_buffer_filled()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var sender = new RefillingSender();
        Http2Stream stream = OpenStream(socket, sender.Output);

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

    [Fact]
    public async Task Headers_count_as_piled_up_until_the_socket_has_taken_them()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var sender = new WaitingSender();
        var output = new Http2Output(sender, maxUnsentBytes: 1 << 20, _ => { });

        output.SendInterimHeader(OpenStream(socket, output), new byte[2 << 20]);
        await sender.Began.Task.Soon();
        Assert.True(output.IsOverfull);

        sender.MayEnd.SetResult();
        output.Close();
        await output.Closed.Soon();
        Assert.False(output.IsOverfull);
    }

    private static Http2Stream OpenStream(Socket socket, Http2Output output)
    {
        var pipe = new Pipe();
        var transport = new DefaultConnectionContext { Transport = new DuplexPipe(pipe.Reader, pipe.Writer) };
        transport.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        var connection = new Http2Connection(transport, new ClientPortOptions().ToHttp2Options(), _ => Task.CompletedTask, NullLogger.Instance);
        var stream = new Http2Stream(connection, output);
        stream.Open(1, Http2Window.Initial, isComplete: true);
        return stream;
    }

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

    /// <summary>A client that reads nothing until the test allows it.</summary>
    private sealed class WaitingSender : IFrameSender
    {
        public TaskCompletionSource Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayEnd { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask SendAsync(FrameBatch frames)
        {
            Began.TrySetResult();
            return new ValueTask(MayEnd.Task);
        }

        public Task CloseAsync(PipeReader input) => Task.CompletedTask;
    }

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
