using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace WebEtcd.Http2.Tests;

public sealed class FrameSenderTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _server;

    public FrameSenderTests()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        _client.Connect(listener.LocalEndpoint);
        _server = listener.AcceptSocket();
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    /// <summary>The socket takes the small parts at once. For the large ones, the sender has to wait.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(16 << 20)]
    public async Task An_idle_connection_keeps_no_buffer_of_its_last_frames(int partBytes)
    {
        FrameSender sender = new(_server);
        (Task sending, WeakReference part) = Send(sender, partBytes);
        byte[] received = new byte[2 * partBytes];
        await using NetworkStream stream = new(_client);
        await stream.ReadExactlyAsync(received, Cancellation).AsTask().WaitAsync(Deadline, Cancellation);
        await sending.WaitAsync(Deadline, Cancellation);

        Assert.Equal((partBytes, partBytes), (received.AsSpan().IndexOf((byte)1), received.AsSpan().Count((byte)1)));
        using CancellationTokenSource deadline = new(Deadline);
        while (part.IsAlive)
        {
            // The thread that has completed the send may still be returning from it.
            await Task.Delay(10, deadline.Token);
            GC.Collect();
        }

        GC.KeepAlive(sender);
    }

    [Fact]
    public async Task A_send_to_a_client_that_leaves_fails()
    {
        // Some systems take a first send of any size.
        FrameSender sender = new(_server);
        async Task SendForEverAsync()
        {
            while (true)
            {
                await Send(sender, 1 << 20).Sending;
            }
        }

        var sending = Task.Run(SendForEverAsync, Cancellation);
        await _client.ReceiveAsync(new byte[1], Cancellation);
        _client.Close(timeout: 0);

        await Assert.ThrowsAsync<SocketException>(() => sending.WaitAsync(Deadline, Cancellation));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (Task Sending, WeakReference Part) Send(FrameSender sender, int partBytes)
    {
        byte[] ones = new byte[partBytes];
        Array.Fill(ones, (byte)1);
        FrameBatch frames = new(2 * partBytes, [], [new byte[partBytes], ones], []);
        return (sender.SendAsync(frames).AsTask(), new WeakReference(ones));
    }
}
