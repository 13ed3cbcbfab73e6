using System.Net;
using System.Net.Sockets;

namespace WebEtcd.Peers.Protocol;

/// <summary>A connection between members: the socket, its stream and the frame reader.</summary>
internal sealed class PeerConnection(Socket socket, Stream stream, FrameReader reader) : IDisposable
{
    private string? _abortReason;

    public Stream Stream { get; } = stream;

    public FrameReader Reader { get; } = reader;

    /// <summary>Release of the other side, if known.</summary>
    public string? Software { get; init; }

    /// <summary>Data directory of the other side.</summary>
    public DirectoryClaim Directory { get; init; }

    /// <summary>Null for a connection that the other side has opened.</summary>
    public IPAddress? RemoteAddress { get; init; }

    public bool IsClosed => AbortReason is not null || socket.SafeHandle.IsClosed;

    /// <summary>The reason given to the first call of <see cref="Abort"/>; null before that.</summary>
    public string? AbortReason => Volatile.Read(ref _abortReason);

    /// <summary>Whether at least a third of the send buffer is free, so that a small write does not block.</summary>
    public bool HasRoom => socket.Poll(0, SelectMode.SelectWrite);

    /// <summary>Closes the socket, so that all reads and writes fail. Thread-safe.</summary>
    public void Abort(string reason)
    {
        Interlocked.CompareExchange(ref _abortReason, reason, null);
        socket.Dispose();
    }

    /// <summary>Like <see cref="Abort"/>, but the system discards the bytes that it has not sent yet.</summary>
    public void Reset(string reason)
    {
        Interlocked.CompareExchange(ref _abortReason, reason, null);
        socket.Close(timeout: 0);
    }

    public void Dispose()
    {
        socket.Dispose();
        Stream.Dispose();
    }
}
