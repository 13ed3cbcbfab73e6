using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Limits the connections that SignalR prepares for the hub and for pages. It keeps each for a while, even if its client never
/// connects, and no network connection is charged for it meanwhile. One caller gets at most half of them. Thread-safe.
/// </summary>
internal sealed class Negotiations(MemoryBudget budget, TimeProvider time)
{
    /// <summary>One takes 4 KiB at first, and more after a first poll.</summary>
    public const int BytesEach = 12 * 1024;

    /// <summary>SignalR drops an unused connection after 15 s, at its next scan.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();

    /// <summary>Those whose connections have not begun, oldest first.</summary>
    private readonly LinkedList<Negotiation> _unused = [];
    private readonly Dictionary<string, Negotiation> _unusedById = new(StringComparer.Ordinal);
    private readonly Dictionary<HubCaller, int> _countsOfCallers = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Counts a negotiation for its <see cref="Lifetime"/>, unless its connection begins or it is disposed.</summary>
    /// <exception cref="EtcdException">There are too many, of all callers or of this one.</exception>
    public Negotiation Add(HubCaller caller)
    {
        long limit = budget.Largest(Ceilings.Negotiations) / BytesEach;
        lock (_lock)
        {
            while (_unused.First?.Value is { } oldest && time.GetElapsedTime(oldest.StartedAt) >= Lifetime)
            {
                Remove(oldest);
            }

            int ofCaller = _countsOfCallers.GetValueOrDefault(caller);
            if (ofCaller >= limit / 2 || _count >= limit)
            {
                budget.Clients.CountRefused();
                throw new EtcdException(MemoryErrors.TooManyNegotiations(ofCaller, _count));
            }

            Negotiation added = new(this, caller, time.GetTimestamp());
            _unused.AddLast(added.Node);
            _countsOfCallers[caller] = ofCaller + 1;
            _count++;
            return added;
        }
    }

    /// <summary>Records the ID of the connection that SignalR has prepared.</summary>
    public void Name(Negotiation negotiation, string connectionId)
    {
        lock (_lock)
        {
            if (!negotiation.IsRemoved)
            {
                negotiation.ConnectionId = connectionId;
                _unusedById[connectionId] = negotiation;
            }
        }
    }

    /// <summary>Returns the negotiation of a connection that begins, which now counts until it is disposed; null if there is none.</summary>
    public Negotiation? Begin(string connectionId)
    {
        lock (_lock)
        {
            if (_unusedById.Remove(connectionId, out Negotiation? negotiation))
            {
                _unused.Remove(negotiation.Node);
            }

            return negotiation;
        }
    }

    private void Remove(Negotiation negotiation)
    {
        lock (_lock)
        {
            if (negotiation.IsRemoved)
            {
                return;
            }

            negotiation.IsRemoved = true;
            negotiation.Node.List?.Remove(negotiation.Node);
            _unusedById.Remove(negotiation.ConnectionId);
            _count--;
            if (--_countsOfCallers[negotiation.Caller] == 0)
            {
                _countsOfCallers.Remove(negotiation.Caller);
            }
        }
    }

    /// <summary>Its properties change only under the lock of its owner.</summary>
    internal sealed class Negotiation(Negotiations owner, HubCaller caller, long startedAt) : IDisposable
    {
        public HubCaller Caller => caller;

        public long StartedAt => startedAt;

        public LinkedListNode<Negotiation> Node => field ??= new(this);

        public string ConnectionId { get; set; } = "";

        public bool IsRemoved { get; set; }

        public void Dispose() => owner.Remove(this);
    }
}
