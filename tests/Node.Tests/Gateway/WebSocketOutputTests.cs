using System.Net.WebSockets;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>A call ends while a frame is being sent: the client closes a busy watch, or the server stops.</summary>
public sealed class WebSocketOutputTests
{
    [Fact]
    public async Task The_frame_ends_and_no_other_begins_so_the_socket_can_still_be_closed()
    {
        using var connection = new WaitingStream();
        using var socket = WebSocket.CreateFromStream(connection, new WebSocketCreationOptions { IsServer = true });
        using var callEnd = new CancellationTokenSource();
        Task send = new WebSocketOutput(socket, Timeout.InfiniteTimeSpan).SendAsync("one\ntwo"u8.ToArray(), callEnd.Token).AsTask();

        await callEnd.CancelAsync();
        connection.MayWrite.SetResult();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => send.Soon());
        Assert.Equal(WebSocketState.Open, socket.State);
        Assert.Equal([0x81, 3, .. "one"u8], connection.ToArray());
    }

    [Fact]
    public async Task A_message_in_parts_ends_too_and_no_other_begins()
    {
        using var connection = new WaitingStream();
        using var socket = WebSocket.CreateFromStream(connection, new WebSocketCreationOptions { IsServer = true });
        using var callEnd = new CancellationTokenSource();
        var output = new WebSocketOutput(socket, TimeSpan.FromHours(1));
        Task send = output.SendPartAsync("on"u8.ToArray(), messageBytes: 3, callEnd.Token).AsTask();

        await callEnd.CancelAsync();
        connection.MayWrite.SetResult();
        await send.Soon();
        await output.SendPartAsync("e"u8.ToArray(), messageBytes: 3, callEnd.Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => output.SendPartAsync("t"u8.ToArray(), messageBytes: 3, callEnd.Token).AsTask());
        Assert.Equal([0x01, 2, .. "on"u8, 0x80, 1, .. "e"u8], connection.ToArray());
    }

    [Fact]
    public async Task A_client_that_does_not_read_cannot_hold_a_part()
    {
        using var connection = new WaitingStream();
        using var socket = WebSocket.CreateFromStream(connection, new WebSocketCreationOptions { IsServer = true });
        using var callEnd = new CancellationTokenSource();
        Task send = new WebSocketOutput(socket, TimeSpan.Zero).SendPartAsync("on"u8.ToArray(), messageBytes: 3, callEnd.Token).AsTask();

        await callEnd.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => send.Soon());
    }

    [Fact]
    public async Task A_client_that_does_not_read_cannot_hold_the_call()
    {
        using var connection = new WaitingStream();
        using var socket = WebSocket.CreateFromStream(connection, new WebSocketCreationOptions { IsServer = true });
        using var callEnd = new CancellationTokenSource();
        Task send = new WebSocketOutput(socket, TimeSpan.Zero).SendAsync("one"u8.ToArray(), callEnd.Token).AsTask();

        await callEnd.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => send.Soon());
    }

    [Fact]
    public async Task The_last_error_is_dropped_if_the_socket_was_aborted()
    {
        using var connection = new MemoryStream();
        using var socket = WebSocket.CreateFromStream(connection, new WebSocketCreationOptions { IsServer = true });
        socket.Abort();

        var output = new WebSocketOutput(socket, TimeSpan.Zero);
        Assert.False(await EndOfStreamError.TrySendAsync(output, EtcdErrors.Stopped, afterResponses: true, CancellationToken.None));
    }

    private sealed class WaitingStream : MemoryStream
    {
        public TaskCompletionSource MayWrite { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await MayWrite.Task.WaitAsync(cancellationToken);
            Write(buffer.Span);
        }
    }
}
