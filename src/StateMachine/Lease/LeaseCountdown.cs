namespace WebEtcd.StateMachine.Lease;

/// <summary>
/// The primary's rules for when a lease expires, and when its remaining time is recorded; see docs/reference/leases.md.
/// Guarded by the lessor's lock.
/// </summary>
internal sealed class LeaseCountdown(LeaseTimes times)
{
    /// <summary>Part of each deadline. The clock drops the fraction of a millisecond, so a lease could otherwise end that much too early.</summary>
    public const long ClockStepMs = 1;

    private readonly LeaseHeap _expiries = new();
    private readonly CheckpointRotation _checkpoints = new(times.CheckpointIntervalMs);

    /// <summary>When the revoker's last round began. A stall cannot have begun earlier.</summary>
    private long _lastRoundMs;
    private long _nextRoundMs = long.MaxValue;

    public void Start(LeaseEntry lease, long nowMs)
    {
        lease.Restart(DeadlineOf(nowMs, lease.EffectiveTtlSeconds));
        Schedule(lease, nowMs);
    }

    public void RestartAll(IReadOnlyCollection<LeaseEntry> leases, long extendMs, long nowMs)
    {
        Clear();
        foreach (LeaseEntry lease in leases)
        {
            lease.Restart(DeadlineOf(nowMs, lease.EffectiveTtlSeconds) + extendMs);
        }

        ExpirySpread.Apply(leases, Lessor.RevokeRatePerSecond * 3 / 4);
        foreach (LeaseEntry lease in leases)
        {
            Schedule(lease, nowMs);
        }
    }

    public void StopAll(IEnumerable<LeaseEntry> leases)
    {
        Clear();
        foreach (LeaseEntry lease in leases)
        {
            lease.Restart(LeaseEntry.Forever);
        }
    }

    public void Clear()
    {
        _expiries.Clear();
        _checkpoints.Clear();
    }

    /// <summary>Forgets a lease that was counted down, and is marked as removed.</summary>
    public void Remove(LeaseEntry lease)
    {
        _expiries.NoteRemoved();
        _checkpoints.Remove(lease);
    }

    /// <summary>
    /// Returns the milliseconds until the lease expires; 0 if it has expired. That verdict is final for this term,
    /// because the caller may report it.
    /// </summary>
    public long Observe(LeaseEntry lease, long nowMs)
    {
        long expiryMs = DeservesGrace(lease, nowMs) ? nowMs + times.GraceMs : lease.ExpiryMs;
        if (expiryMs <= nowMs)
        {
            lease.Phase = LeasePhase.Expired;
        }

        return lease.Phase == LeasePhase.Expired ? 0 : expiryMs - nowMs;
    }

    /// <summary>Gives a lease that has not expired its full time, and ends any delay.</summary>
    public void Renew(LeaseEntry lease, long nowMs)
    {
        lease.PromisedMs = Math.Max(lease.PromisedMs, DeadlineOf(nowMs, lease.TtlSeconds));
        lease.DelayedUntilMs = long.MinValue;
        lease.Phase = LeasePhase.Running;
        _checkpoints.Add(lease, nowMs);
    }

    /// <summary>Whether the revocation of an expired lease should have been applied by now.</summary>
    public bool IsRevocationLate(LeaseEntry lease, long nowMs) => nowMs - lease.ExpiryMs >= times.RevocationWaitMs;

    /// <summary>Ends a stall, if there is one. The grace counts from here, so a stall of any length uses it only once.</summary>
    public void BeginRound(IEnumerable<LeaseEntry> leases, long nowMs, long intervalMs)
    {
        if (IsStalled(nowMs))
        {
            foreach (LeaseEntry lease in leases.Where(lease => DeservesGrace(lease, nowMs)))
            {
                lease.DelayedUntilMs = nowMs + times.GraceMs;
                lease.Phase = LeasePhase.InGrace;
            }
        }

        _lastRoundMs = nowMs;
        _nextRoundMs = nowMs + intervalMs;
    }

    /// <inheritdoc cref="Lessor.TakeExpired"/>
    public int TakeExpired(long nowMs, int limit, List<long> ids)
    {
        int taken = 0;
        while (taken < limit && _expiries.TryTakeDue(nowMs, out LeaseEntry lease))
        {
            long remainingMs = Observe(lease, nowMs);
            if (remainingMs == 0)
            {
                ids.Add(lease.Id);
                taken++;
            }

            // A renewal ends a delay, but leaves a whole TTL. So the lease is never due before its place in the heap.
            long waitMs = remainingMs == 0 ? Lessor.RevokeRetryMs : Math.Min(remainingMs, lease.TtlSeconds * 1000);
            _expiries.Add(lease, nowMs + waitMs);
        }

        return taken;
    }

    /// <summary>The leases whose checkpoint is due. A second that has begun counts in full, so that a checkpoint never shortens a lease.</summary>
    public IEnumerable<LeaseRecord> TakeDueCheckpoints(long nowMs) => _checkpoints.Advance(nowMs)
        .Select(lease => new LeaseRecord(lease.Id, lease.TtlSeconds, (lease.ExpiryMs - nowMs + 999) / 1000))
        .Where(static record => record.RemainingTtlSeconds > 0 && record.RemainingTtlSeconds < record.TtlSeconds);

    private static long DeadlineOf(long nowMs, long ttlSeconds) => nowMs + ClockStepMs + (ttlSeconds * 1000);

    private bool IsStalled(long nowMs) => nowMs > _nextRoundMs && nowMs - _nextRoundMs >= times.StallMs;

    private bool DeservesGrace(LeaseEntry lease, long nowMs) =>
        IsStalled(nowMs) && lease.Phase == LeasePhase.Running && lease.ExpiryMs > _lastRoundMs && lease.ExpiryMs < nowMs + times.GraceMs;

    private void Schedule(LeaseEntry lease, long nowMs)
    {
        _expiries.Add(lease, lease.PromisedMs);
        _checkpoints.Add(lease, nowMs);
    }
}
