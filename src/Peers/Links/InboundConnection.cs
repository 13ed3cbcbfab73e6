using System.Net;
using System.Net.Sockets;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Links;

/// <summary>
/// A connection that a peer opened. The handshake and raft messages are handled on the connection's own thread, calls and snapshots on the thread pool.
/// </summary>
internal sealed class InboundConnection(Socket socket, IPeerStreamFactory streams, InboundConnections connections, PeerContext context)
{
    private readonly EndPoint? _remote = AnyAddress.Unwrap(socket.RemoteEndPoint);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _lastDataMs = context.Clock.NowMs;
    private long _silenceLimitMs = (long)context.Options.DialTimeout.TotalMilliseconds * 2;
    private volatile PeerHello? _hello;
    private string? _abortReason;
    private Stream? _stream;

    /// <summary>The peer's hello; null before the handshake.</summary>
    public PeerHello? Hello => _hello;

    /// <summary>Null unless the connection is for raft messages, and has not been aborted.</summary>
    public Arrival? Arrival => _hello is { Channel: ChannelKind.Raft } hello && Volatile.Read(ref _abortReason) is null
        ? new Arrival((_remote as IPEndPoint)?.Address, hello.Origin, new UrlClaim(hello.Urls, hello.UrlFacts.Index), hello.UrlFacts)
        : null;

    /// <summary>Completes when the connection is closed and all its work has ended.</summary>
    public Task Ended => _ended.Task;

    public void Start() => new Thread(Run) { Name = "peer-inbound", IsBackground = true }.Start();

    public void DataReceived()
    {
        long now = context.Clock.NowMs;
        Interlocked.Exchange(ref _lastDataMs, now);
        connections.DataReceived(this, now);
    }

    /// <summary>Sets how long the peer may stay silent, from now on. Infinite if no data is expected.</summary>
    public void SetSilenceLimit(TimeSpan limit)
    {
        Interlocked.Exchange(ref _silenceLimitMs, limit == Timeout.InfiniteTimeSpan ? long.MaxValue : (long)limit.TotalMilliseconds);
        Interlocked.Exchange(ref _lastDataMs, context.Clock.NowMs);
    }

    /// <summary>Called periodically: closes the connection if no data has arrived within the limit.</summary>
    public void Sweep(long nowMs)
    {
        if (nowMs - Interlocked.Read(ref _lastDataMs) > Interlocked.Read(ref _silenceLimitMs))
        {
            Abort("no data within the time limit");
        }
    }

    public void Abort(string reason)
    {
        Interlocked.CompareExchange(ref _abortReason, reason, null);
        socket.Dispose();
    }

    private void Run()
    {
        Task remainingWork = Task.CompletedTask;
        try
        {
            Stream stream = streams.OpenServer(socket);
            _stream = stream;
            Stream received = context.Delays?.Apply(stream, () => _hello?.From ?? 0) ?? stream;
            var connection = new PeerConnection(socket, stream, new FrameReader(received, PeerProtocol.MaxHelloBytes));
            remainingWork = TryHandshake(connection) ? RunChannel(connection) : Task.CompletedTask;
        }
#pragma warning disable CA1031 // A failure to handle data from a peer must end only this connection.
        catch (Exception e)
#pragma warning restore CA1031
        {
            LogEnd(e);
        }

        _ = FinishAsync(remainingWork);
    }

    private bool TryHandshake(PeerConnection connection)
    {
        PeerHello? hello = new InboundHandshake(context, connections.LoggedRejections, _remote).Run(connection);
        if (hello is null)
        {
            return false;
        }

        _hello = hello;
        connections.HandshakeCompleted(this, hello);
        return true;
    }

    /// <summary>No asynchronous read starts on this thread. It ends next, and Windows may cancel the reads of a thread that ends.</summary>
    private Task RunChannel(PeerConnection connection)
    {
        PeerTransportOptions options = context.Options;
        ulong peerId = _hello!.From;
        if (_hello.Channel is ChannelKind.Raft or ChannelKind.Snapshot)
        {
            connection.Reader.Received = context.Meters.Of(peerId).ReceivedBytes;
        }

        switch (_hello.Channel)
        {
            case ChannelKind.Raft:
                connection.Reader.MaxPayload = options.MaxRaftFrameBytes;
                SetSilenceLimit(options.SilenceLimit);
                new RaftReceiver(this, connection, _hello, context).Run();
                return Task.CompletedTask;
            case ChannelKind.Call:
                connection.Reader.MaxPayload = options.MaxCallBytes + NumberedFrame.Overhead;
                SetSilenceLimit(options.CallIdleTime * 2);
                return Task.Run(new CallServer(this, connection, peerId, context).RunAsync);
            case ChannelKind.Snapshot:
                connection.Reader.MaxPayload = SnapshotHeaderFrame.MaxBytes;
                SetSilenceLimit(options.SilenceLimit);
                return Task.Run(new SnapshotReceiver(this, connection, peerId, connections.SnapshotSlot, context).RunAsync);
            default:
                throw new PeerProtocolException($"unknown channel {(byte)_hello.Channel}");
        }
    }

    private async Task FinishAsync(Task remainingWork)
    {
        try
        {
            await remainingWork;
        }
#pragma warning disable CA1031 // A failure to handle data from a peer must end only this connection.
        catch (Exception e)
#pragma warning restore CA1031
        {
            LogEnd(e);
        }

        socket.Dispose();
        _stream?.Dispose();
        connections.Remove(this);
        _ended.TrySetResult();
    }

    private void LogEnd(Exception e)
    {
        if (context.Stopping.IsCancellationRequested)
        {
            return;
        }

        ulong peer = _hello?.From ?? 0;
        if (!PeerFailure.IsConnectionLoss(e))
        {
            PeerLog.HandlerFailed(context.Logger, peer, e);
        }
        else if (e is PeerProtocolException)
        {
            if (peer != 0)
            {
                context.Meters.Of(peer).ReceiveFailures.Add();
            }

            connections.LogProtocolError(_remote, peer, e.Message);
        }
        else
        {
            PeerLog.InboundEnded(context.Logger, peer, _abortReason ?? e.Message);
        }
    }
}

/// <summary>The server's side of the handshake: reads the hello, validates it and answers.</summary>
internal sealed class InboundHandshake(PeerContext context, LogDeduplicator<ulong> loggedRejections, EndPoint? remote)
{
    /// <summary>Returns the hello of an accepted peer; null if it was rejected or has disconnected.</summary>
    /// <exception cref="PeerProtocolException">The other side did not send a valid hello.</exception>
    public PeerHello? Run(PeerConnection connection)
    {
        if (ReadHello(connection.Reader) is not { } hello)
        {
            return null;
        }

        if (hello.From != 0 && context.Blocks.IsInboundBlocked(hello.From))
        {
            // Simulates a partition: reads without answering, until the other side closes the connection.
            while (connection.Reader.Fill())
            {
                while (connection.Reader.TryTake(out _))
                {
                }
            }

            return null;
        }

        HelloCode code = new HelloValidator(context.Self, context.Handler, context.Options.Release).Validate(hello);
        SendAnswer(connection, code);
        if (code == HelloCode.Ok)
        {
            loggedRejections.Forget(hello.From);
            return hello;
        }

        context.Handler.ReportSought(new PeerIdentity(hello.ClusterId, hello.To));

        // If the peer was rejected because of its data directory, the node has already logged the reason.
        string reason = new HelloValidator(context.Self, context.Handler, context.Options.Release).Explain(code, hello);
        if (code != HelloCode.OtherDirectory && loggedRejections.IsNew(hello.From, reason))
        {
            PeerLog.Refused(context.Logger, hello.From, remote, reason);
        }

        return null;
    }

    private static PeerHello? ReadHello(FrameReader reader)
    {
        while (!reader.TryTakeRaw(PeerProtocol.Magic))
        {
            if (!reader.Fill())
            {
                return null;
            }
        }

        Frame frame;
        while (!reader.TryTake(out frame))
        {
            if (!reader.Fill())
            {
                return null;
            }
        }

        return PeerHello.Read(frame);
    }

    private void SendAnswer(PeerConnection connection, HelloCode code)
    {
        var buffer = new FrameBuffer();
        var answer = new HelloAnswer(code, PeerProtocol.Version, context.Self.ClusterId, context.Self.MemberId, context.Options.Release)
        {
            Directory = context.Handler.Directory,
            Restore = context.Handler.Restore,
            Copy = code == HelloCode.OtherDirectory ? context.Handler.DescribeCopy() : "",
        };
        answer.Write(buffer);
        connection.Stream.Write(buffer.Written.Span);
    }
}
