using System.Diagnostics;
using System.Net.WebSockets;

namespace WebEtcd.Node.Api.Gateway;

/// <summary>
/// Sends each message as a text frame, or a large one as several. A canceled send aborts the connection, and then no error or Close frame can follow.
/// So a message that has begun gets some time to end.
/// </summary>
/// <param name="messageWait">How long a message may take after the cancellation. Then its send is canceled too.</param>
internal sealed class WebSocketOutput(WebSocket socket, TimeSpan messageWait) : IStreamOutput
{
    private long _remainingBytes;
    private long? _canceledAt;

    public bool HasStarted { get; private set; }

    public bool IsInMessage => _remainingBytes > 0;

    public async ValueTask SendAsync(ReadOnlyMemory<byte> messages, CancellationToken cancellation)
    {
        HasStarted = true;
        using var abort = new CancellationTokenSource();
        using CancellationTokenRegistration registration = cancellation.Register(() => abort.CancelAfter(messageWait));
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            int end = messages.Span.IndexOf((byte)'\n');
            ReadOnlyMemory<byte> message = end < 0 ? messages : messages[..end];
            await SendFrameAsync(message, endsMessage: true, abort.Token);
            if (end < 0)
            {
                return;
            }

            messages = messages[(end + 1)..];
        }
    }

    public async ValueTask SendPartAsync(ReadOnlyMemory<byte> part, long messageBytes, CancellationToken cancellation)
    {
        if (!IsInMessage)
        {
            cancellation.ThrowIfCancellationRequested();
        }

        HasStarted = true;
        _remainingBytes = (IsInMessage ? _remainingBytes : messageBytes) - part.Length;
        using var abort = new CancellationTokenSource();
        using CancellationTokenRegistration registration = cancellation.Register(() => abort.CancelAfter(WaitLeft()));
        await SendFrameAsync(part, endsMessage: !IsInMessage, abort.Token);
    }

    /// <summary>All parts of a message share one wait.</summary>
    private TimeSpan WaitLeft()
    {
        _canceledAt ??= Stopwatch.GetTimestamp();
        TimeSpan left = messageWait - Stopwatch.GetElapsedTime(_canceledAt.Value);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private async ValueTask SendFrameAsync(ReadOnlyMemory<byte> message, bool endsMessage, CancellationToken cancellation)
    {
        try
        {
            await socket.SendAsync(message, WebSocketMessageType.Text, endsMessage, cancellation);
        }
        catch (Exception error) when (error is WebSocketException or ObjectDisposedException)
        {
            // A client that is gone is no failure of the server.
            throw new OperationCanceledException("the connection is closed", error);
        }
    }
}
