using System.IO.Pipelines;
using System.Net.Sockets;

namespace WebEtcd.Http2;

/// <summary>
/// Writes the frames of a connection to its socket, without the copy and the queue of Kestrel's transport. No other code may write to the
/// connection, and only one call may run at a time.
/// </summary>
internal interface IFrameSender
{
    /// <summary>Completes when the frames have been sent and their memory is free. Throws when the connection is broken.</summary>
    ValueTask SendAsync(FrameBatch frames);

    /// <summary>Tells the client that no more bytes follow. Never throws.</summary>
    Task CloseAsync(PipeReader input);
}

/// <summary>Sends frames in clear text.</summary>
internal sealed class FrameSender(Socket socket) : IFrameSender
{
    public async ValueTask SendAsync(FrameBatch frames)
    {
        if (frames.Parts is not { } parts)
        {
            await socket.SendAllAsync(frames.SingleBuffer.AsMemory(0, frames.Length), CancellationToken.None);
            return;
        }

        int sent = await SendPartsAsync(parts);
        foreach (ArraySegment<byte> part in parts)
        {
            if (sent < part.Count)
            {
                await socket.SendAllAsync(part[sent..], CancellationToken.None);
            }

            sent = Math.Max(0, sent - part.Count);
        }
    }

    /// <summary>Closes the sending side of the socket, and waits until the client has closed its side.</summary>
    public Task CloseAsync(PipeReader input)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The client has closed the connection.
        }

        return LingeringClose.AwaitAsync(input);
    }

    /// <summary>
    /// The socket's own method for a list keeps the buffers of its last call, which no share counts. On a thousand idle connections,
    /// they would fill the heap.
    /// </summary>
    private async ValueTask<int> SendPartsAsync(List<ArraySegment<byte>> parts)
    {
        TaskCompletionSource completion = new();
        using SocketAsyncEventArgs send = new(unsafeSuppressExecutionContextFlow: true) { BufferList = parts, UserToken = completion };
        send.Completed += static (_, ended) => ((TaskCompletionSource)ended.UserToken!).SetResult();
        if (socket.SendAsync(send))
        {
            await completion.Task;
        }

        return send.SocketError == SocketError.Success ? send.BytesTransferred : throw new SocketException((int)send.SocketError);
    }
}

internal static class SocketExtensions
{
    public static async ValueTask SendAllAsync(this Socket socket, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[await socket.SendAsync(bytes, SocketFlags.None, cancellation)..];
        }
    }
}
