using System.Net;
using System.Text;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers.Links;

/// <summary>The client's side of a connection for calls. Concurrent calls share it; each response has the id of its call.</summary>
internal sealed class CallConnection
{
    private readonly ulong _peer;
    private readonly PeerConnection _connection;
    private readonly PeerContext _context;
    private readonly LinkState? _state;
    private readonly FramePoster _sender;
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, TaskCompletionSource<ReadOnlyMemory<byte>>> _pending = [];
    private ulong _lastId;
    private bool _closed;

    /// <summary>Since when an answer is due, also for a call that was cancelled; null if the peer owes none.</summary>
    private long? _silentSinceMs;
    private long _lastPingMs;
    private long _lastUseMs;

    public CallConnection(ulong peer, PeerConnection connection, PeerContext context, LinkState? state)
    {
        _peer = peer;
        _connection = connection;
        _context = context;
        _state = state;
        _sender = new FramePoster(connection.Stream, connection.Abort);
        _lastUseMs = context.Clock.NowMs;
        Ended = ReadAsync();
    }

    public IPAddress? RemoteAddress => _connection.RemoteAddress;

    public bool IsOpen
    {
        get
        {
            lock (_gate)
            {
                return !_closed && !_connection.IsClosed;
            }
        }
    }

    /// <summary>Completes when the connection is closed and every call has ended.</summary>
    public Task Ended { get; }

    /// <exception cref="EtcdException">The peer returned an error, or the connection was lost.</exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public async Task<ReadOnlyMemory<byte>> CallAsync(PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (request.Length > _context.Options.MaxCallBytes)
        {
            throw new EtcdException(EtcdErrors.RequestTooLarge);
        }

        (ulong id, TaskCompletionSource<ReadOnlyMemory<byte>> call) = AddCall();
        Post(FrameKind.Request, id, (byte)method, request.Span);
        await using CancellationTokenRegistration registration = cancellation.UnsafeRegister((_, token) => Cancel(id, token), null);
        return await call.Task;
    }

    /// <summary>Sends an encoded raft message, which has no response.</summary>
    public void SendCopy(ReadOnlySpan<byte> message)
    {
        lock (_gate)
        {
            NoteUseLocked();
        }

        Post(FrameKind.Message, 0, 0, message);
    }

    /// <summary>Called periodically: sends pings while an answer is due, and closes a connection that is dead or idle.</summary>
    public void Sweep(long nowMs)
    {
        long? silentSinceMs;
        lock (_gate)
        {
            silentSinceMs = _silentSinceMs;
        }

        PeerTransportOptions options = _context.Options;
        if (silentSinceMs is null)
        {
            if (nowMs - Interlocked.Read(ref _lastUseMs) > (long)options.CallIdleTime.TotalMilliseconds)
            {
                Close("it was idle");
            }
        }
        else if (nowMs - silentSinceMs > (long)options.SilenceLimit.TotalMilliseconds)
        {
            Close($"the peer has been silent for {options.SilenceLimit.TotalSeconds:0.###} s");
        }
        else if (nowMs - _lastPingMs >= (long)options.PingInterval.TotalMilliseconds)
        {
            _lastPingMs = nowMs;
            Post(FrameKind.Ping, (ulong)nowMs, 0, []);
        }
    }

    public void Close(string reason) => _connection.Abort(reason);

    private (ulong Id, TaskCompletionSource<ReadOnlyMemory<byte>> Call) AddCall()
    {
        var call = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_closed)
            {
                throw PeerQuestions.Unsent(isStopped: false);
            }

            NoteUseLocked();
            _pending.Add(++_lastId, call);
            return (_lastId, call);
        }
    }

    private void NoteUseLocked()
    {
        long now = _context.Clock.NowMs;
        Interlocked.Exchange(ref _lastUseMs, now);
        _silentSinceMs ??= now;
    }

    private TaskCompletionSource<ReadOnlyMemory<byte>>? RemoveCall(ulong id)
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _lastUseMs, _context.Clock.NowMs);
            return _pending.Remove(id, out TaskCompletionSource<ReadOnlyMemory<byte>>? call) ? call : null;
        }
    }

    private void Cancel(ulong id, CancellationToken token)
    {
        if (RemoveCall(id) is { } call)
        {
            Post(FrameKind.Cancel, id, 0, []);
            call.TrySetCanceled(token);
        }
    }

    private void Post(FrameKind kind, ulong id, byte tag, ReadOnlySpan<byte> body)
    {
        if (!_context.Blocks.IsOutboundBlocked(_peer))
        {
            _sender.Post(kind, id, tag, body);
        }
    }

    private async Task ReadAsync()
    {
        await Task.Yield();
        try
        {
            while (await _connection.Reader.FillAsync(CancellationToken.None))
            {
                ProcessReceived();
            }
        }
        catch (Exception e) when (PeerFailure.IsConnectionLoss(e))
        {
            // All pending calls fail below.
        }

        FailPendingCalls();
        _connection.Dispose();
    }

    /// <summary>Any bytes end the silence, since a large response can take longer than the limit.</summary>
    private void ProcessReceived()
    {
        bool blocked = _context.Blocks.IsOutboundBlocked(_peer);
        long now = _context.Clock.NowMs;
        while (_connection.Reader.TryTake(out Frame frame))
        {
            if (!blocked)
            {
                _state?.DataReceived(now);
                ProcessFrame(NumberedFrame.Read(frame));
            }
        }

        if (!blocked)
        {
            lock (_gate)
            {
                _silentSinceMs = _pending.Count > 0 ? now : null;
            }
        }
    }

    private void ProcessFrame(NumberedFrame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Response:
                RemoveCall(frame.Number)?.TrySetResult(frame.Body.ToArray());
                break;
            case FrameKind.Error:
                var error = new EtcdError((StatusCode)frame.Tag, Encoding.UTF8.GetString(frame.Body.Span));
                RemoveCall(frame.Number)?.TrySetException(new EtcdException(error));
                break;
            case FrameKind.Pong:
                break;
            default:
                throw new PeerProtocolException($"a frame of kind {(byte)frame.Kind} instead of a response");
        }
    }

    private void FailPendingCalls()
    {
        TaskCompletionSource<ReadOnlyMemory<byte>>[] pendingCalls;
        lock (_gate)
        {
            _closed = true;
            pendingCalls = [.. _pending.Values];
            _pending.Clear();
        }

        EtcdError error = _context.Stopping.IsCancellationRequested ? EtcdErrors.Stopped : EtcdErrors.TimeoutDueToConnectionLost;
        foreach (TaskCompletionSource<ReadOnlyMemory<byte>> call in pendingCalls)
        {
            call.TrySetException(new EtcdException(error));
        }
    }
}
