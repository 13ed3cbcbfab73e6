using System.Net;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>Makes calls to one peer. The first call opens the connection, all calls share it, and it is closed when it is idle.</summary>
internal sealed class CallClient(ulong peer, PeerRoute route, PeerContext context, LinkState state)
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(context.Stopping);
    private Task<CallConnection?>? _connecting;
    private long _lastFailureMs;

    /// <inheritdoc cref="IPeerTransport.CallAsync"/>
    public async Task<ReadOnlyMemory<byte>> CallAsync(PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        CallConnection? connection = await ConnectAsync().WaitAsync(cancellation);
        if (connection is null)
        {
            throw PeerQuestions.Unsent(_stop.IsCancellationRequested);
        }

        return await connection.CallAsync(method, request, cancellation);
    }

    /// <summary>Never waits. Without a connection, it drops the message and opens one for the next.</summary>
    public void SendCopy(Message message)
    {
        if (ConnectAsync() is { IsCompletedSuccessfully: true, Result: { } connection })
        {
            connection.SendCopy(MessageCodec.Encode(message));
        }
    }

    public void Sweep(long nowMs) => OpenConnection()?.Sweep(nowMs);

    /// <summary>Closes the connection if it leads to this address. The next call opens a new one.</summary>
    public void Leave(IPAddress address)
    {
        if (OpenConnection() is { } connection && address.Equals(connection.RemoteAddress))
        {
            connection.Close("the peer is at another address");
        }
    }

    public void Stop()
    {
        _ = _stop.CancelAsync();
        OpenConnection()?.Close("the link is stopped");
    }

    /// <summary>Completes when the connection is closed. Call after <see cref="Stop"/>.</summary>
    public async Task WaitForEndAsync()
    {
        Task<CallConnection?>? connecting;
        lock (_gate)
        {
            connecting = _connecting;
        }

        if (connecting is not null && await connecting is { } connection)
        {
            await connection.Ended;
        }
    }

    private Task<CallConnection?> ConnectAsync()
    {
        lock (_gate)
        {
            if (_connecting is null || ShouldDial(_connecting))
            {
                _connecting = DialAsync();
            }

            return _connecting;
        }
    }

    /// <summary>A closed connection is replaced at once; a failed dial is repeated only after a delay.</summary>
    private bool ShouldDial(Task<CallConnection?> connecting)
    {
        if (!connecting.IsCompleted)
        {
            return false;
        }

        return connecting is { IsCompletedSuccessfully: true, Result: { } connection }
            ? !connection.IsOpen
            : context.Clock.NowMs - Interlocked.Read(ref _lastFailureMs) >= (long)context.Options.MinBackoff.TotalMilliseconds;
    }

    private async Task<CallConnection?> DialAsync()
    {
        await Task.Yield();
        try
        {
            if (route.Target is { } target)
            {
                int maxPayload = context.Options.MaxCallBytes + NumberedFrame.Overhead;
                PeerConnection connection = await route.Connections.DialAsync(target, ChannelKind.Call, maxPayload, _stop.Token);
                var calls = new CallConnection(peer, connection, context, state);
                if (_stop.IsCancellationRequested)
                {
                    calls.Close("the link is stopped");
                }

                return calls;
            }
        }
        catch (Exception e) when (e is PeerRefusedException || PeerFailure.IsConnectionLoss(e))
        {
            // The link for raft messages dials the same peer continuously. It switches to the next URL and logs the reason.
        }

        Interlocked.Exchange(ref _lastFailureMs, context.Clock.NowMs);
        return null;
    }

    private CallConnection? OpenConnection()
    {
        lock (_gate)
        {
            return _connecting is { IsCompletedSuccessfully: true } opened ? opened.Result : null;
        }
    }
}
