namespace WebEtcd.Node.Fairness;

/// <summary>The sender of a write. Connections with the same user, address and program are one client.</summary>
internal readonly record struct WriteClient(string User, string Address, string Program);

/// <summary>A write that waits in a <see cref="FairQueue"/>. The task completes when it leaves the queue: true if it may be proposed.</summary>
internal sealed class QueuedWrite(WriteClient client, string connection, long bytes)
    : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public WriteClient Client => client;

    public string Connection => connection;

    public long Bytes => bytes;

    /// <summary>What the write takes from the share for writes while it waits.</summary>
    public long HeldBytes { get; init; }

    /// <summary>The position among the writes of its client.</summary>
    public Turn Turn { get; set; }
}

/// <summary>A position in a queue: the virtual time in bytes at which a write would end, then the order of arrival.</summary>
internal readonly record struct Turn(long End, long Arrival)
{
    public static int Compare(Turn left, Turn right) =>
        left.End != right.End ? left.End.CompareTo(right.End) : left.Arrival.CompareTo(right.Arrival);
}

/// <summary>
/// Self-clocked fair queueing by bytes, on two levels. Clients get equal shares, so more connections gain a client nothing. The
/// connections of a client divide its share, which separates programs that cannot be told apart otherwise. Not thread-safe.
/// </summary>
internal sealed class FairQueue
{
    private static readonly Comparer<QueuedWrite> WriteOrder = Comparer<QueuedWrite>.Create(static (a, b) => Turn.Compare(a.Turn, b.Turn));
    private static readonly Comparer<ClientQueue> ClientOrder = Comparer<ClientQueue>.Create(static (a, b) => Turn.Compare(a.Turn, b.Turn));

    private readonly Dictionary<WriteClient, ClientQueue> _clients = [];
    private readonly SortedSet<ClientQueue> _order = new(ClientOrder);
    private long _virtualTime;
    private long _arrivals;

    public int Count { get; private set; }

    public bool HasWritesOf(WriteClient client) => _clients.ContainsKey(client);

    public bool HasWritesOf(WriteClient client, string connection) =>
        _clients.TryGetValue(client, out ClientQueue? queue) && queue.Connections.ContainsKey(connection);

    public void Add(QueuedWrite write)
    {
        if (!_clients.TryGetValue(write.Client, out ClientQueue? queue))
        {
            queue = new ClientQueue { Start = _virtualTime };
            _clients.Add(write.Client, queue);
        }

        _order.Remove(queue);
        queue.Add(write, ++_arrivals);
        Count++;
        Schedule(queue);
    }

    /// <summary>Removes the write whose turn it is. The queue must not be empty.</summary>
    public QueuedWrite TakeNext()
    {
        ClientQueue queue = _order.Min!;
        QueuedWrite write = queue.Writes.Min!;
        queue.Start += write.Bytes;
        queue.VirtualTime = Math.Max(queue.VirtualTime, write.Turn.End);
        _virtualTime = Math.Max(_virtualTime, queue.Start);
        Remove(write);
        return write;
    }

    /// <summary>Removes the last write of the client with the most waiting bytes. The queue must not be empty.</summary>
    public QueuedWrite TakeFromLongest()
    {
        QueuedWrite write = _clients.Values.MaxBy(static queue => queue.Bytes)!.Writes.Max!;
        Remove(write);
        return write;
    }

    /// <summary>Returns false if the write has left the queue already.</summary>
    public bool Remove(QueuedWrite write)
    {
        if (!_clients.TryGetValue(write.Client, out ClientQueue? queue) || !queue.Remove(write))
        {
            return false;
        }

        Count--;
        _order.Remove(queue);
        if (queue.Writes.Count == 0)
        {
            _clients.Remove(write.Client);
        }
        else
        {
            Schedule(queue);
        }

        return true;
    }

    private void Schedule(ClientQueue queue)
    {
        QueuedWrite first = queue.Writes.Min!;
        queue.Turn = new Turn(queue.Start + first.Bytes, first.Turn.Arrival);
        _order.Add(queue);
    }

    private sealed class ClientQueue
    {
        public SortedSet<QueuedWrite> Writes { get; } = new(WriteOrder);

        /// <summary>For each connection with waiting writes: their number, and the virtual time at which the last one ends.</summary>
        public Dictionary<string, (int Count, long End)> Connections { get; } = new(StringComparer.Ordinal);

        /// <summary>The position among the clients. It must not change while the client is in the sorted set.</summary>
        public Turn Turn { get; set; }

        /// <summary>When the next write of this client starts, in the virtual time of all clients.</summary>
        public long Start { get; set; }

        /// <summary>The virtual time of this client's connections.</summary>
        public long VirtualTime { get; set; }

        public long Bytes { get; private set; }

        public void Add(QueuedWrite write, long arrival)
        {
            (int count, long end) = Connections.GetValueOrDefault(write.Connection);
            write.Turn = new Turn(Math.Max(end, VirtualTime) + write.Bytes, arrival);
            Connections[write.Connection] = (count + 1, write.Turn.End);
            Writes.Add(write);
            Bytes += write.Bytes;
        }

        public bool Remove(QueuedWrite write)
        {
            if (!Writes.Remove(write))
            {
                return false;
            }

            Bytes -= write.Bytes;
            (int count, long end) = Connections[write.Connection];
            if (count == 1)
            {
                Connections.Remove(write.Connection);
            }
            else
            {
                // A refused write was the last of its connection, and later writes do not pay for it.
                Connections[write.Connection] = (count - 1, end == write.Turn.End ? end - write.Bytes : end);
            }

            return true;
        }
    }
}
