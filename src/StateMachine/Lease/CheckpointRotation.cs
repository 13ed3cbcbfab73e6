namespace WebEtcd.StateMachine.Lease;

/// <summary>
/// The long leases, in the order in which the leader records their remaining times, so that its successor does not give them
/// their full time again. All leases wait for the same interval, so the order of arrival is also the order of their turns.
/// Guarded by the lessor's lock.
/// </summary>
internal sealed class CheckpointRotation(long intervalMs)
{
    private readonly LinkedList<(LeaseEntry Lease, long SinceMs)> _waiting = new();

    /// <summary>Puts a lease at the end if it outlives its turn. A lease that waits already keeps its place.</summary>
    public void Add(LeaseEntry lease, long nowMs)
    {
        if (lease.ExpiryMs > nowMs + intervalMs + LeaseCountdown.ClockStepMs)
        {
            lease.RotationNode ??= _waiting.AddLast((lease, nowMs));
        }
    }

    public void Remove(LeaseEntry lease)
    {
        if (lease.RotationNode is { } node)
        {
            _waiting.Remove(node);
            lease.RotationNode = null;
        }
    }

    public void Clear()
    {
        while (_waiting.First is { } first)
        {
            Remove(first.Value.Lease);
        }
    }

    /// <summary>Returns the leases whose turn has come. Each goes to the end when it is enumerated; the others keep their turn.</summary>
    public IEnumerable<LeaseEntry> Advance(long nowMs)
    {
        while (_waiting.First is { Value: var (lease, sinceMs) } && nowMs - sinceMs >= intervalMs)
        {
            Remove(lease);
            Add(lease, nowMs);
            yield return lease;
        }
    }
}
