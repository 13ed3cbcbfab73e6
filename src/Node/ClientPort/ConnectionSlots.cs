using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.ClientPort;

/// <summary>
/// Limits the number of open connections of several addresses. Further connections wait in the queue of the operating system, so a flood of new connections
/// does not affect open connections.
/// </summary>
/// <param name="logger">Logs at most once a minute that all slots are in use.</param>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The wait handle of the semaphore is not used, and it lives as long as the process.")]
internal sealed class ConnectionSlots(int capacity, ILogger logger)
{
    private const long LogIntervalMs = 60_000;

    private readonly SemaphoreSlim _freeSlots = new(capacity, capacity);
    private long _lastLoggedMs = -LogIntervalMs;

    public int Capacity { get; } = capacity;

    /// <summary>Limits the memory of the connections; null to limit only their number.</summary>
    public ConnectionGuard? Guard { get; init; }

    public int Free => _freeSlots.CurrentCount;

    public ValueTask TakeAsync(CancellationToken cancellation)
    {
        if (_freeSlots.Wait(0, CancellationToken.None))
        {
            return ValueTask.CompletedTask;
        }

        LogThatSlotsAreFull();
        return new ValueTask(_freeSlots.WaitAsync(cancellation));
    }

    public void Release() => _freeSlots.Release();

    private void LogThatSlotsAreFull()
    {
        long now = Environment.TickCount64;
        long lastLoggedMs = Volatile.Read(ref _lastLoggedMs);
        if (now - lastLoggedMs >= LogIntervalMs && Interlocked.CompareExchange(ref _lastLoggedMs, now, lastLoggedMs) == lastLoggedMs)
        {
            ClientPortLog.Full(logger, Capacity);
        }
    }
}

/// <summary>An address with a limited number of connections. Its text is the address, for logs and error messages.</summary>
internal sealed class BoundedEndPoint(EndPoint address, ConnectionSlots slots) : EndPoint
{
    public EndPoint Address { get; } = address;

    public ConnectionSlots Slots { get; } = slots;

    public bool IsEncrypted { get; init; }

    public override string? ToString() => Address.ToString();
}

/// <summary>A listener that accepts a connection only when there is a free slot, and memory for it.</summary>
internal sealed class BoundedListener(IConnectionListener inner, ConnectionSlots slots, bool isEncrypted = false) : IConnectionListener
{
    private readonly CancellationTokenSource _stopping = new();

    public EndPoint EndPoint => inner.EndPoint;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            if (slots.Guard is { } guard)
            {
                await guard.WaitForRoomAsync(isEncrypted, _stopping.Token);
            }

            await slots.TakeAsync(_stopping.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }

        ConnectionContext? accepted = null;
        try
        {
            accepted = await inner.AcceptAsync(cancellationToken);
            return accepted is null ? null : new BoundedConnection(accepted, slots, slots.Guard?.Add(accepted, isEncrypted));
        }
        finally
        {
            if (accepted is null)
            {
                slots.Release();
            }
        }
    }

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await _stopping.CancelAsync();
        await inner.UnbindAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}

/// <summary>A connection that releases its slot and its memory after it is closed.</summary>
internal sealed class BoundedConnection(ConnectionContext inner, ConnectionSlots slots, ConnectionCharge? charge) : ConnectionContext
{
    private int _disposed;

    public override string ConnectionId
    {
        get => inner.ConnectionId;
        set => inner.ConnectionId = value;
    }

    public override IFeatureCollection Features => inner.Features;

    public override IDictionary<object, object?> Items
    {
        get => inner.Items;
        set => inner.Items = value;
    }

    public override IDuplexPipe Transport
    {
        get => inner.Transport;
        set => inner.Transport = value;
    }

    public override CancellationToken ConnectionClosed
    {
        get => inner.ConnectionClosed;
        set => inner.ConnectionClosed = value;
    }

    public override EndPoint? LocalEndPoint
    {
        get => inner.LocalEndPoint;
        set => inner.LocalEndPoint = value;
    }

    public override EndPoint? RemoteEndPoint
    {
        get => inner.RemoteEndPoint;
        set => inner.RemoteEndPoint = value;
    }

    public override void Abort(ConnectionAbortedException abortReason) => inner.Abort(abortReason);

    public override void Abort() => inner.Abort();

    public override async ValueTask DisposeAsync()
    {
        try
        {
            await inner.DisposeAsync();
        }
        finally
        {
            if (charge is not null)
            {
                slots.Guard?.Remove(charge);
            }

            if (Interlocked.Exchange(ref _disposed, 1) == 0)
            {
                slots.Release();
            }

            await base.DisposeAsync();
        }
    }
}
