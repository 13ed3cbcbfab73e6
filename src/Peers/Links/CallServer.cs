using System.Text;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers.Links;

/// <summary>The server's side of a connection for calls. Calls run concurrently, and the caller can cancel each of them.</summary>
internal sealed class CallServer
{
    private readonly InboundConnection _inbound;
    private readonly PeerConnection _connection;
    private readonly ulong _callerId;
    private readonly PeerContext _context;
    private readonly FramePoster _sender;
    private readonly InboundMessages _messages;
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, CancellationTokenSource> _runningCalls = [];

    public CallServer(InboundConnection inbound, PeerConnection connection, ulong callerId, PeerContext context)
    {
        _inbound = inbound;
        _connection = connection;
        _callerId = callerId;
        _context = context;
        _sender = new FramePoster(connection.Stream, inbound.Abort);
        _messages = new InboundMessages(inbound.Hello!, context);
    }

    /// <summary>Serves calls until the connection ends, then cancels the pending calls.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (await _connection.Reader.FillAsync(CancellationToken.None))
            {
                bool blocked = _context.Blocks.IsInboundBlocked(_callerId);
                if (!blocked)
                {
                    _inbound.DataReceived();
                }

                while (_connection.Reader.TryTake(out Frame frame))
                {
                    if (!blocked)
                    {
                        ProcessFrame(NumberedFrame.Read(frame));
                    }
                }
            }
        }
        finally
        {
            CancelCalls();
        }
    }

    private void ProcessFrame(NumberedFrame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Request:
                StartCall(frame);
                break;
            case FrameKind.Cancel:
                Cancel(frame.Number);
                break;
            case FrameKind.Ping:
                Post(FrameKind.Pong, frame.Number, 0, []);
                break;
            case FrameKind.Message when _callerId != 0:
                _messages.RequireKnownDirectory();
                _context.Handler.Receive(_messages.Decode(frame.Body));
                break;
            default:
                throw new PeerProtocolException($"a frame of kind {(byte)frame.Kind} instead of a request");
        }
    }

    private void StartCall(NumberedFrame frame)
    {
        var method = (PeerMethod)frame.Tag;
        if (_callerId == 0 && method is not (PeerMethod.Members or PeerMethod.Join))
        {
            PostError(frame.Number, EtcdErrors.PermissionDenied);
            return;
        }

        var cancellation = CancellationTokenSource.CreateLinkedTokenSource(_context.Stopping);
        lock (_gate)
        {
            if (_runningCalls.Count >= _context.Options.MaxCallsInFlight)
            {
                cancellation.Dispose();
                PostError(frame.Number, EtcdErrors.TooManyRequests);
                return;
            }

            if (!_runningCalls.TryAdd(frame.Number, cancellation))
            {
                throw new PeerProtocolException($"duplicate call id {frame.Number}");
            }
        }

        byte[] request = frame.Body.ToArray();
        _ = Task.Run(() => ServeAsync(frame.Number, method, request, cancellation));
    }

    private async Task ServeAsync(ulong id, PeerMethod method, byte[] request, CancellationTokenSource cancellation)
    {
        try
        {
            ReadOnlyMemory<byte> response = await _context.Handler.ServeAsync(_callerId, method, request, cancellation.Token);
            PostResponse(id, response);
        }
        catch (EtcdException e)
        {
            PostError(id, e.Error);
        }
        catch (OperationCanceledException)
        {
            PostError(id, _context.Stopping.IsCancellationRequested ? EtcdErrors.Stopped : EtcdErrors.RequestCanceled);
        }
#pragma warning disable CA1031 // The caller must get a response, and other calls of the connection continue.
        catch (Exception e)
#pragma warning restore CA1031
        {
            PeerLog.CallFailed(_context.Logger, _callerId, method, e);
            PostError(id, new EtcdError(StatusCode.Internal, $"call {method} failed: {e.Message}"));
        }

        lock (_gate)
        {
            _runningCalls.Remove(id);
        }

        cancellation.Dispose();
    }

    private void PostResponse(ulong id, ReadOnlyMemory<byte> response)
    {
        if (response.Length > _context.Options.MaxCallBytes)
        {
            PostError(id, new EtcdError(StatusCode.ResourceExhausted, $"the response of {response.Length} bytes is too large for a call between members"));
            return;
        }

        Post(FrameKind.Response, id, 0, response.Span);
    }

    private void PostError(ulong id, EtcdError error) => Post(FrameKind.Error, id, (byte)error.Code, Encoding.UTF8.GetBytes(error.Message));

    private void Post(FrameKind kind, ulong id, byte tag, ReadOnlySpan<byte> body)
    {
        if (!_context.Blocks.IsInboundBlocked(_callerId))
        {
            _sender.Post(kind, id, tag, body);
        }
    }

    private void Cancel(ulong id)
    {
        lock (_gate)
        {
            if (_runningCalls.TryGetValue(id, out CancellationTokenSource? call))
            {
                // Callbacks of the cancellation must not run under the lock.
                _ = call.CancelAsync();
            }
        }
    }

    private void CancelCalls()
    {
        lock (_gate)
        {
            foreach (CancellationTokenSource call in _runningCalls.Values)
            {
                _ = call.CancelAsync();
            }
        }
    }
}
