using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>
/// A connection for raft messages to a peer: writes queued messages, sends pings and reads pongs. Messages that are queued during a write are sent with the
/// next write. The raft thread writes small batches itself if that cannot block, which avoids switching to the link's thread.
/// </summary>
internal sealed class RaftStream
{
    private const int FlushBytes = 256 << 10;

    /// <summary>A write of this size does not block if <see cref="PeerConnection.HasRoom"/> is true.</summary>
    private const int MaxNonBlockingBytes = 16 << 10;

    private readonly ulong _peer;
    private readonly PeerConnection _connection;
    private readonly OutboundQueue _queue;
    private readonly PeerContext _context;
    private readonly LinkState _state;
    private readonly Action _onPong;
    private readonly FrameBuffer _buffer = new();
    private readonly PeerMeter _meter;
    private readonly Backlog _backlog;
    private readonly long _pingIntervalMs;
    private readonly Lock _writeLock = new();
    private List<Message> _batch = [];
    private int _largestMessageBytes;
    private long _lastPingMs;
    private long _lastAnswerMs;

    /// <summary>The estimated size of the messages that have left the queue, and are not written yet.</summary>
    private long _batchBytes;

    public RaftStream(ulong peer, PeerConnection connection, OutboundQueue queue, PeerContext context, LinkState state, Action onPong)
    {
        _peer = peer;
        _connection = connection;
        _queue = queue;
        _context = context;
        _state = state;
        _onPong = onPong;
        _meter = context.Meters.Of(peer);
        _backlog = new Backlog((long)context.Options.BypassTime.TotalMilliseconds);
        _pingIntervalMs = (long)context.Options.PingInterval.TotalMilliseconds;
        _lastAnswerMs = context.Clock.NowMs;
        _lastPingMs = _lastAnswerMs - _pingIntervalMs;
    }

    /// <summary>Whether a new message would wait behind many bytes, while these arrive.</summary>
    public bool IsBypassed => !_connection.IsClosed && _backlog.IsBypassed(_context.Clock.NowMs);

    /// <summary>Writes messages until the queue is closed.</summary>
    /// <exception cref="IOException">The connection is lost.</exception>
    public void Run()
    {
        new Thread(ReadPongs) { Name = $"peer-{_peer:x}-pong", IsBackground = true }.Start();
        while (_queue.Wait((int)Math.Max(0, Interlocked.Read(ref _lastPingMs) + _pingIntervalMs - _context.Clock.NowMs)))
        {
            lock (_writeLock)
            {
                Volatile.Write(ref _batchBytes, _queue.Bytes);
                _queue.TryTake(ref _batch, long.MaxValue);
                WriteBatch();
                Volatile.Write(ref _batchBytes, 0);
            }
        }
    }

    /// <summary>Writes queued messages unless that might block. Raft thread only. False if <see cref="Run"/> has to write them.</summary>
    public bool TryWrite()
    {
        if (!_writeLock.TryEnter())
        {
            return false;
        }

        try
        {
            if (!_connection.HasRoom || !_queue.TryTake(ref _batch, MaxNonBlockingBytes))
            {
                return false;
            }

            WriteBatch();
        }
        catch (Exception e) when (PeerFailure.IsConnectionLoss(e))
        {
            _connection.Abort(e.Message);
            _queue.Close(_connection);
        }
        finally
        {
            _writeLock.Exit();
        }

        return true;
    }

    /// <summary>
    /// Called periodically: closes the connection if no pong and no report has arrived within the limit. Thus it also ends a write that blocks
    /// because the peer does not read.
    /// </summary>
    public void Sweep(long nowMs)
    {
        if (nowMs - Interlocked.Read(ref _lastAnswerMs) > (long)_context.Options.SilenceLimit.TotalMilliseconds)
        {
            _connection.Abort($"it has been silent for {_context.Options.SilenceLimit.TotalSeconds:0.###} s");
        }
    }

    public void Abort(string reason) => _connection.Abort(reason);

    public void DiscardUnsent(string reason)
    {
        _connection.Reset(reason);
        _queue.Close(_connection);
    }

    private void WriteBatch()
    {
        foreach (Message message in _batch)
        {
            AddPingIfDue();
            Encode(message);
            if (_buffer.Length >= FlushBytes)
            {
                Write();
            }
        }

        AddPingIfDue();
        _batch.Clear();
        Write();
    }

    /// <summary>Called between messages too, so that a long queue does not delay the ping.</summary>
    private void AddPingIfDue()
    {
        long now = _context.Clock.NowMs;
        if (now - _lastPingMs >= _pingIntervalMs)
        {
            Interlocked.Exchange(ref _lastPingMs, now);
            LinkFrames.WritePing(_buffer, _context.Clock.Time.GetTimestamp());
        }
    }

    private void Encode(Message message)
    {
        int size = MessageCodec.Size(message);
        if (size > _context.Options.MaxRaftFrameBytes - FrameHeader.KindSize)
        {
            // The peer would close the connection because of the message, and Raft would send it again after the next dial.
            PeerLog.MessageTooLarge(_context.Logger, _peer, size, _context.Options.MaxRaftFrameBytes);
            _context.Handler.ReportUnreachable(_peer);
            return;
        }

        _largestMessageBytes = Math.Max(_largestMessageBytes, size);
        MessageCodec.Write(message, _buffer.Begin(FrameKind.Message, size));
        _buffer.End();
    }

    private void Write()
    {
        // If a simulated partition blocks the peer, the messages are dropped here, when Raft already considers them sent.
        if (_buffer.Length > 0 && !_context.Blocks.IsOutboundBlocked(_peer))
        {
            Volatile.Write(ref _batchBytes, Math.Max(0, _batchBytes - _buffer.Length));
            _backlog.AddWritten(_buffer.Length, _largestMessageBytes);
            _connection.Stream.Write(_buffer.Written.Span);
            _meter.SentBytes.Add(_buffer.Length);
        }

        _buffer.Clear();
        _largestMessageBytes = 0;
    }

    /// <summary>Runs on its own thread, so that a busy thread pool does not look like an unresponsive peer.</summary>
    private void ReadPongs()
    {
        string reason = "it closed the connection";
        try
        {
            while (_connection.Reader.Fill())
            {
                while (_connection.Reader.TryTake(out Frame frame))
                {
                    ProcessAnswer(frame);
                }
            }
        }
        catch (Exception e) when (PeerFailure.IsConnectionLoss(e))
        {
            reason = e.Message;
        }

        _connection.Abort(reason);
        _queue.Close(_connection);
    }

    private void ProcessAnswer(Frame frame)
    {
        bool isReport = frame.Kind == FrameKind.Received;
        long number = LinkFrames.Read(frame, isReport ? FrameKind.Received : FrameKind.Pong);
        if (_context.Blocks.IsOutboundBlocked(_peer))
        {
            return;
        }

        long now = _context.Clock.NowMs;
        _state.DataReceived(now);
        if (isReport)
        {
            // A trickle would keep all later messages waiting for minutes. A new connection begins with an empty queue.
            if (_backlog.OnReport(number, now, _queue.Bytes + Volatile.Read(ref _batchBytes)) != BacklogState.Trickling)
            {
                Interlocked.Exchange(ref _lastAnswerMs, now);
            }

            return;
        }

        Interlocked.Exchange(ref _lastAnswerMs, now);
        TimeSpan roundTrip = _context.Clock.Time.GetElapsedTime(number);
        _state.SetRoundTrip(roundTrip, _backlog.WasLoadedSince(now - (long)roundTrip.TotalMilliseconds));
        _meter.RoundTrips.Record(roundTrip);
        _onPong();
    }
}
