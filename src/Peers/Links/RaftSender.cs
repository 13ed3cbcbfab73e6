using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>
/// Sends raft messages to one peer. Uses a separate connection and thread, so that neither the thread pool nor calls delay heartbeats. Redials until it is
/// stopped.
/// </summary>
internal sealed class RaftSender
{
    // While appends to a disconnected peer are dropped, report it to Raft at this interval, so that Raft stops sending more entries.
    private const long ReportIntervalMs = 1000;

    private readonly ulong _peer;
    private readonly PeerContext _context;
    private readonly LinkState _state;
    private readonly OutboundQueue _queue;
    private readonly Backoff _backoff;
    private readonly RaftDial _dialer;
    private readonly Thread _thread;
    private readonly PeerMeter _meter;
    private volatile RaftStream? _stream;
    private volatile bool _stopped;

    // Raft thread only.
    private long _lastReportMs;
    private bool _hasUnflushedMessages;

    public RaftSender(ulong peer, PeerUrls urls, PeerRoute route, PeerContext context, LinkState state)
    {
        _peer = peer;
        _context = context;
        _state = state;
        _queue = new OutboundQueue(context.Options.QueueMessages, context.Options.QueueBytes);
        _backoff = new Backoff(context.Options.MinBackoff, context.Options.MaxBackoff, Random.Shared);
        _dialer = new RaftDial(peer, urls, route, context);
        _meter = context.Meters.Of(peer);
        _lastReportMs = -ReportIntervalMs;
        _thread = new Thread(Run) { Name = $"peer-{peer:x}", IsBackground = true };
    }

    public int QueuedMessages => _queue.Count;

    /// <inheritdoc cref="RaftStream.IsBypassed"/>
    public bool IsBypassed => _stream?.IsBypassed ?? false;

    public PeerRefusal? Refusal => _dialer.Refusal;

    public DialFailure? Failure => _dialer.Failure;

    public void Start() => _thread.Start();

    /// <summary>Queues a message until <see cref="Flush"/>. Raft thread only.</summary>
    public void Add(Message message)
    {
        if (_context.Blocks.IsOutboundBlocked(_peer))
        {
            return;
        }

        switch (_queue.TryAdd(message, MessageBytes.Of(message)))
        {
            case EnqueueResult.Added:
                _hasUnflushedMessages = true;
                break;
            case EnqueueResult.Full:
                _meter.SendFailures.Add();
                PeerLog.QueueFull(_context.Logger, _peer, _queue.Count);
                _context.Handler.ReportUnreachable(_peer);
                break;
            case EnqueueResult.Closed:
                _meter.SendFailures.Add();
                if (message.Type == MessageType.Append)
                {
                    ReportDisconnected();
                }

                break;
        }
    }

    /// <summary>Sends queued messages, or wakes the sender's own thread to send them. Raft thread only.</summary>
    public void Flush()
    {
        if (_hasUnflushedMessages)
        {
            _hasUnflushedMessages = false;
            if (_stream is not { } stream || !stream.TryWrite())
            {
                _queue.Wake();
            }
        }
    }

    public void DiscardUnsent(string reason) => _stream?.DiscardUnsent(reason);

    public void Redial() => _queue.Redial();

    /// <summary>Called periodically: closes the connection if the peer does not respond.</summary>
    public void Sweep(long nowMs) => _stream?.Sweep(nowMs);

    public void Stop()
    {
        _stopped = true;
        _queue.Stop();
        _dialer.Cancel();
        _stream?.Abort("the link is stopped");
    }

    public void Join(TimeSpan timeout)
    {
        if (_thread.IsAlive)
        {
            _thread.Join(timeout);
        }
    }

    private void Run()
    {
        do
        {
            try
            {
                if (_dialer.TryOpen() is { } connection)
                {
                    RunConnection(connection);
                }
            }
#pragma warning disable CA1031 // After any failure, the process must continue and the link must redial.
            catch (Exception e)
#pragma warning restore CA1031
            {
                PeerLog.LinkFailed(_context.Logger, _peer, e);
            }
        }
        while (_queue.WaitForDial(_backoff.Next()));
    }

    private void RunConnection(PeerConnection connection)
    {
        using PeerConnection owned = connection;

        // The backoff is reset by a pong and not by the handshake, because a peer may accept a connection and close it again.
        var stream = new RaftStream(_peer, connection, _queue, _context, _state, _backoff.Reset);
        if (!_queue.Open(connection))
        {
            return;
        }

        _stream = stream;
        _state.Connected(_dialer.Url!, connection.Software);
        _context.Handler.ReportConnected(_peer);
        string reason = "the link failed";
        try
        {
            stream.Run();
            reason = "it was closed";
        }
        catch (Exception e) when (PeerFailure.IsConnectionLoss(e))
        {
            reason = e.Message;
        }
        finally
        {
            _stream = null;
            _queue.Close(connection);
            _state.Disconnected();
            ReportConnectionLost(connection.AbortReason ?? reason);
        }
    }

    private void ReportConnectionLost(string reason)
    {
        if (!_stopped)
        {
            _meter.Disconnects.Add();
            PeerLog.Lost(_context.Logger, _peer, reason);
            _context.Handler.ReportUnreachable(_peer);
        }
    }

    private void ReportDisconnected()
    {
        long now = _context.Clock.NowMs;
        if (now - _lastReportMs >= ReportIntervalMs)
        {
            _lastReportMs = now;
            _context.Handler.ReportUnreachable(_peer);
        }
    }
}

/// <summary>
/// Delays between attempts. Each delay is twice the previous delay, up to a limit. Up to a quarter is added at random, so that members do not retry at the same
/// moment.
/// </summary>
internal sealed class Backoff(TimeSpan shortest, TimeSpan longest, Random random)
{
    private int _doublings;

    public TimeSpan Next()
    {
        TimeSpan wait = shortest * (1L << _doublings);
        if (wait < longest)
        {
            _doublings++;
        }

        return (wait < longest ? wait : longest) * (1 + (random.NextDouble() / 4));
    }

    public void Reset() => _doublings = 0;
}
