using Microsoft.AspNetCore.Connections;

namespace WebEtcd.Node.ClientPort;

/// <summary>
/// Connections whose protocol is not known yet, oldest first. Their timeout is counted in checks, not by the clock. After a pause of the
/// node, the clock would blame clients whose bytes only wait to be read. Thread-safe.
/// </summary>
internal sealed class PendingConnections(int capacity, TimeSpan timeout)
{
    public const int ChecksPerTimeout = 10;

    private readonly LinkedList<(ConnectionContext Connection, long AcceptedAtCheck)> _connections = new();
    private readonly Lock _lock = new();
    private long _checks;

    public TimeSpan CheckInterval => timeout / ChecksPerTimeout;

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _connections.Count;
            }
        }
    }

    /// <summary>Adds a connection, and closes the oldest connection if there are too many.</summary>
    public LinkedListNode<(ConnectionContext Connection, long AcceptedAtCheck)> Add(ConnectionContext connection)
    {
        ConnectionContext? evicted = null;
        LinkedListNode<(ConnectionContext, long)> node;
        lock (_lock)
        {
            node = _connections.AddLast((connection, Volatile.Read(ref _checks)));
            if (_connections.Count > capacity)
            {
                evicted = _connections.First!.Value.Connection;
                _connections.RemoveFirst();
            }
        }

        evicted?.Abort(new ConnectionAbortedException("too many connections wait for their first bytes"));
        return node;
    }

    /// <summary>Removes a connection; false if it was closed meanwhile.</summary>
    public bool Remove(LinkedListNode<(ConnectionContext Connection, long AcceptedAtCheck)> node)
    {
        lock (_lock)
        {
            if (node.List is null)
            {
                return false;
            }

            _connections.Remove(node);
            return true;
        }
    }

    /// <summary>Closes connections that have sent nothing before the timeout. Call it every <see cref="CheckInterval"/>.</summary>
    public void CloseExpired()
    {
        Interlocked.Increment(ref _checks);
        while (TakeExpired() is { } connection)
        {
            connection.Abort(new ConnectionAbortedException("the first bytes did not come in time"));
        }
    }

    public void CloseAll()
    {
        ConnectionContext[] connections;
        lock (_lock)
        {
            connections = [.. _connections.Select(pending => pending.Connection)];
            _connections.Clear();
        }

        foreach (ConnectionContext connection in connections)
        {
            connection.Abort(new ConnectionAbortedException("the server stops"));
        }
    }

    private ConnectionContext? TakeExpired()
    {
        lock (_lock)
        {
            if (_connections.First is not { } oldest || Volatile.Read(ref _checks) - oldest.Value.AcceptedAtCheck <= ChecksPerTimeout)
            {
                return null;
            }

            _connections.RemoveFirst();
            return oldest.Value.Connection;
        }
    }
}
