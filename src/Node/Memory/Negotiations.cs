using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Limits the connections that SignalR prepares for the hub and for pages. It keeps each for a while, even if its client never
/// connects, and no network connection is charged for it meanwhile. Thread-safe.
/// </summary>
internal sealed class Negotiations(MemoryBudget budget, TimeProvider time)
{
    /// <summary>One takes 4 KiB at first, and more after a first poll.</summary>
    public const int BytesEach = 12 * 1024;

    /// <summary>SignalR drops an unused connection after 15 s, at its next scan.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(20);

    private readonly Queue<long> _startedAt = [];

    /// <exception cref="EtcdException">There were too many within <see cref="Lifetime"/>.</exception>
    public void Add()
    {
        long limit = budget.Largest(Ceilings.Negotiations) / BytesEach;
        lock (_startedAt)
        {
            while (_startedAt.TryPeek(out long oldest) && time.GetElapsedTime(oldest) >= Lifetime)
            {
                _startedAt.Dequeue();
            }

            if (_startedAt.Count >= limit)
            {
                budget.Clients.CountRefused();
                throw new EtcdException(MemoryErrors.TooManyNegotiations(limit));
            }

            _startedAt.Enqueue(time.GetTimestamp());
        }
    }
}
