using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Lease;

/// <summary>
/// Leases and the keys attached to them. The caller passes the time, in milliseconds of a monotonic clock.
/// <para>
/// Threads: grant, revoke, attach, detach, checkpoint and restore only on the apply thread; everything else on any thread.
/// </para>
/// <para>
/// The log replicates the leases, their times to live and the checkpoints of their remaining times. It does not replicate expiry: only the primary (the leader)
/// counts down. On other members, a lease exists until the log revokes it.
/// </para>
/// </summary>
public sealed class Lessor
{
    /// <summary>Maximum time to live, in seconds.</summary>
    public const long MaxTtlSeconds = 9_000_000_000;

    /// <summary>Maximum number of leases that the caller of <see cref="TakeExpired"/> should revoke in a second.</summary>
    public const int RevokeRatePerSecond = 1000;

    /// <summary>Time after which an expired lease that still exists is returned for revocation again.</summary>
    public const long RevokeRetryMs = 3000;

    private readonly Lock _gate = new();
    private Dictionary<long, LeaseEntry> _leases = [];
    private LeasedKeys _keys = new();
    private readonly LeaseCountdown _countdown;
    private readonly long _minTtlSeconds;
    private bool _isPrimary;
    private bool _isExpiryHeld;

    /// <param name="minTtlSeconds">Minimum time to live, at least 1. A shorter time is raised to the minimum.</param>
    public Lessor(long minTtlSeconds, LeaseTimes times)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(minTtlSeconds, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minTtlSeconds, MaxTtlSeconds);
        _minTtlSeconds = minTtlSeconds;
        _countdown = new LeaseCountdown(times);
    }

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _leases.Count;
            }
        }
    }

    public int AttachedKeyCount
    {
        get
        {
            lock (_gate)
            {
                return _keys.Count;
            }
        }
    }

    /// <summary>The two counts without the lock, for estimates.</summary>
    public (int Leases, int AttachedKeys) RecentCounts => (_leases.Count, _keys.Count);

    /// <summary>True between <see cref="Promote"/> and <see cref="Demote"/>.</summary>
    public bool IsPrimary
    {
        get
        {
            lock (_gate)
            {
                return _isPrimary;
            }
        }
    }

    private bool IsCounting => _isPrimary && !_isExpiryHeld;

    /// <summary>True until the lease is revoked, also after it has expired.</summary>
    public bool Exists(long id)
    {
        lock (_gate)
        {
            return _leases.ContainsKey(id);
        }
    }

    /// <summary>The granted time to live; 0 if the lease does not exist.</summary>
    internal long TtlSecondsOf(long id)
    {
        lock (_gate)
        {
            return _leases.GetValueOrDefault(id)?.TtlSeconds ?? 0;
        }
    }

    /// <summary>Attaches a key to a lease, and detaches it from its previous lease. The lease must exist, so check that before the write begins.</summary>
    public void Attach(long id, ByteString key)
    {
        lock (_gate)
        {
            if (!_leases.TryGetValue(id, out LeaseEntry? lease))
            {
                throw new InvalidOperationException($"a key cannot be attached to lease {id:x16}: there is no such lease");
            }

            _keys.Attach(lease, key);
        }
    }

    public void Detach(ByteString key)
    {
        lock (_gate)
        {
            _keys.Detach(key);
        }
    }

    /// <summary>The lease of a key; 0 if the key has no lease.</summary>
    public long LeaseOf(ByteString key)
    {
        lock (_gate)
        {
            return _keys.LeaseOf(key);
        }
    }

    /// <summary>
    /// Grants a lease. An id of 0 must have been replaced before the request was proposed; otherwise the members would choose different ids.
    /// Errors: "lease already exists", "too large lease TTL", and "requested lease not found" for the id 0.
    /// </summary>
    public EtcdError? Grant(long id, long ttlSeconds, long nowMs, out long grantedTtlSeconds)
    {
        grantedTtlSeconds = 0;
        if (id == 0)
        {
            return EtcdErrors.LeaseNotFound;
        }

        if (ttlSeconds > MaxTtlSeconds)
        {
            return EtcdErrors.LeaseTtlTooLarge;
        }

        lock (_gate)
        {
            var lease = new LeaseEntry(id, Math.Max(ttlSeconds, _minTtlSeconds));
            if (!_leases.TryAdd(id, lease))
            {
                return EtcdErrors.LeaseExists;
            }

            grantedTtlSeconds = lease.TtlSeconds;
            if (IsCounting)
            {
                _countdown.Start(lease, nowMs);
            }

            return null;
        }
    }

    /// <summary>Removes a lease; false if it does not exist. The caller deletes the keys in the given order, in one revision.</summary>
    public bool Revoke(long id, out IReadOnlyList<ByteString> sortedKeys)
    {
        ByteString[] keys;
        lock (_gate)
        {
            if (!_leases.Remove(id, out LeaseEntry? lease))
            {
                sortedKeys = [];
                return false;
            }

            lease.IsRemoved = true;
            keys = _keys.DetachAll(lease);
            if (IsCounting)
            {
                _countdown.Remove(lease);
            }
        }

        LeasedKeys.Sort(keys);
        sortedKeys = keys;
        return true;
    }

    /// <summary>Applies a checkpoint: sets the remaining time that a new primary will give the lease; 0 clears it. Unknown leases are ignored.</summary>
    public void Checkpoint(long id, long remainingTtlSeconds)
    {
        lock (_gate)
        {
            if (_leases.TryGetValue(id, out LeaseEntry? lease))
            {
                lease.RemainingTtlSeconds = Math.Clamp(remainingTtlSeconds, 0, lease.TtlSeconds);
            }
        }
    }

    /// <summary>Gives a lease its full time again, on the primary only. <see cref="LeaseRenewalOutcome"/> describes the next step of the caller.</summary>
    /// <param name="appliedIndex">Read it before the call. Too low an index only asks for a clearing that is not needed.</param>
    public LeaseRenewal Renew(long id, long nowMs, ulong appliedIndex = 0)
    {
        lock (_gate)
        {
            if (!_isPrimary)
            {
                return new LeaseRenewal(LeaseRenewalOutcome.NotPrimary, 0);
            }

            if (!_leases.TryGetValue(id, out LeaseEntry? lease))
            {
                return new LeaseRenewal(LeaseRenewalOutcome.Unknown, 0);
            }

            if (IsCounting)
            {
                if (_countdown.Observe(lease, nowMs) == 0)
                {
                    bool isLate = _countdown.IsRevocationLate(lease, nowMs);
                    return new LeaseRenewal(isLate ? LeaseRenewalOutcome.RevocationIsLate : LeaseRenewalOutcome.ExpiredNotYetRevoked, 0);
                }

                _countdown.Renew(lease, nowMs);
            }

            return lease.HasCheckpoint(appliedIndex)
                ? new LeaseRenewal(LeaseRenewalOutcome.CheckpointMustBeCleared, 0)
                : new LeaseRenewal(LeaseRenewalOutcome.Renewed, lease.TtlSeconds);
        }
    }

    /// <summary>Whether the log has a checkpoint that a renewal of this lease must clear.</summary>
    public bool HasCheckpoint(long id, ulong appliedIndex)
    {
        lock (_gate)
        {
            return _leases.TryGetValue(id, out LeaseEntry? lease) && lease.HasCheckpoint(appliedIndex);
        }
    }

    /// <summary>Moves the expiry of a lease to a later time, also if it has expired but is not revoked yet. Has an effect only on the primary.</summary>
    public void Extend(long id, long expiryMs)
    {
        lock (_gate)
        {
            if (IsCounting && _leases.TryGetValue(id, out LeaseEntry? lease))
            {
                lease.PromisedMs = Math.Max(lease.PromisedMs, expiryMs);
                lease.Phase = LeasePhase.Running;
            }
        }
    }

    /// <summary>Describes a lease; null if it does not exist.</summary>
    public LeaseInfo? Lookup(long id, long nowMs, bool withKeys)
    {
        LeaseInfo info;
        ByteString[] keys;
        lock (_gate)
        {
            if (!_leases.TryGetValue(id, out LeaseEntry? lease))
            {
                return null;
            }

            long remainingMs = IsCounting ? _countdown.Observe(lease, nowMs) : lease.EffectiveTtlSeconds * 1000;
            keys = withKeys ? [.. lease.Keys] : [];
            info = new LeaseInfo(id, lease.TtlSeconds, remainingMs / 1000, IsExpired: remainingMs == 0, lease.Keys.Count, keys);
        }

        LeasedKeys.Sort(keys);
        return info;
    }

    /// <summary>Checks the keys of a lease in any order, without copying them. Returns the first error; null for a missing lease.</summary>
    /// <param name="passesAll">True only if every key within the bounds would pass <paramref name="check"/>.</param>
    /// <param name="check">Both functions run under the lock of all leases.</param>
    internal EtcdError? CheckKeys<TState>(
        long id, TState state, Func<TState, KeyBounds, bool> passesAll, Func<TState, ByteString, EtcdError?> check)
    {
        lock (_gate)
        {
            if (!_leases.TryGetValue(id, out LeaseEntry? lease))
            {
                return null;
            }

            if (lease.Keys.Count >= KeyBounds.MinKeys)
            {
                if (lease.Bounds is null || (!lease.Bounds.AreTight && !passesAll(state, lease.Bounds)))
                {
                    lease.Bounds = new KeyBounds(lease.Keys);
                }

                if (passesAll(state, lease.Bounds))
                {
                    return null;
                }
            }

            foreach (ByteString key in lease.Keys)
            {
                if (check(state, key) is { } error)
                {
                    return error;
                }
            }

            return null;
        }
    }

    /// <summary>Names of locks and elections that have keys, in byte order, starting at <paramref name="name"/>.</summary>
    public IReadOnlyList<ByteString> QueueNamesFrom(ByteString name, int limit)
    {
        lock (_gate)
        {
            return _keys.Queues.ListFrom(name, limit);
        }
    }

    /// <summary>The keys of all leases, in any order.</summary>
    internal ByteString[] AttachedKeys()
    {
        lock (_gate)
        {
            return _keys.ToArray();
        }
    }

    public LeasePage List(LeaseQuery query)
    {
        lock (_gate)
        {
            return LeaseSelection.Of(_leases, query);
        }
    }

    public IReadOnlyList<long> Leases()
    {
        (long ExpiryMs, long Id)[] leases;
        lock (_gate)
        {
            leases = new (long, long)[_leases.Count];
            int i = 0;
            foreach (LeaseEntry lease in _leases.Values)
            {
                leases[i++] = (lease.ExpiryMs, lease.Id);
            }
        }

        Array.Sort(leases);
        return Array.ConvertAll(leases, static lease => lease.Id);
    }

    /// <summary>
    /// Makes this member primary. Each lease starts with the remaining time of its checkpoint, or its full time without a checkpoint, plus
    /// <paramref name="extendMs"/> for the duration of the election. Expiries are spread so that at most three quarters of the revocation rate expire in any
    /// second.
    /// </summary>
    public void Promote(long extendMs, long nowMs)
    {
        lock (_gate)
        {
            _isPrimary = true;
            if (IsCounting)
            {
                _countdown.RestartAll(_leases.Values, extendMs, nowMs);
            }
        }
    }

    /// <summary>Makes this member a non-primary. Its leases then exist until the log revokes them.</summary>
    public void Demote()
    {
        lock (_gate)
        {
            _isPrimary = false;
            _countdown.StopAll(_leases.Values);
        }
    }

    /// <summary>
    /// Keeps all leases until <see cref="ReleaseExpiry"/>, because another cluster decides when they expire. Can be called again. Apply thread only.
    /// </summary>
    internal void HoldExpiry()
    {
        lock (_gate)
        {
            _isExpiryHeld = true;
            _countdown.StopAll(_leases.Values);
        }
    }

    /// <summary>Lets leases expire again. Each starts with its full time. Apply thread only.</summary>
    internal void ReleaseExpiry(long nowMs)
    {
        lock (_gate)
        {
            if (!_isExpiryHeld)
            {
                return;
            }

            _isExpiryHeld = false;
            foreach (LeaseEntry lease in _leases.Values)
            {
                lease.RemainingTtlSeconds = 0;
            }

            if (_isPrimary)
            {
                Promote(extendMs: 0, nowMs);
            }
        }
    }

    /// <summary>Removes a lease without keys. Returns false if it has keys or does not exist. Apply thread only.</summary>
    internal bool RemoveUnused(long id)
    {
        lock (_gate)
        {
            return _leases.TryGetValue(id, out LeaseEntry? lease) && lease.Keys.Count == 0 && Revoke(id, out _);
        }
    }

    /// <summary>
    /// Adds the ids of at most <paramref name="limit"/> expired leases, which the caller must revoke through the log, and returns the number of added ids. A
    /// lease that still exists after <see cref="RevokeRetryMs"/> is added again. Adds nothing if this member is not primary.
    /// </summary>
    public int TakeExpired(long nowMs, int limit, List<long> ids)
    {
        lock (_gate)
        {
            return IsCounting ? _countdown.TakeExpired(nowMs, limit, ids) : 0;
        }
    }

    /// <summary>
    /// Records that the revoker is about to look for expired leases, or has nothing to look for, and when it will return. If it returns much
    /// later, the cluster has stalled and could not serve renewals either.
    /// </summary>
    public void BeginRound(long nowMs, long intervalMs)
    {
        lock (_gate)
        {
            _countdown.BeginRound(_leases.Values, nowMs, intervalMs);
        }
    }

    /// <summary>Whether this primary has found the lease that now has this id to be expired. Ask when its revocation is appended.</summary>
    public bool AdmitExpiry(long id)
    {
        lock (_gate)
        {
            return _leases.GetValueOrDefault(id) is { Phase: LeasePhase.Expired };
        }
    }

    /// <summary>
    /// Whether a checkpoint still covers all renewals that this primary has counted. Ask when it is appended. If it does, later renewals must clear it.
    /// </summary>
    /// <param name="maxIndex">The entry gets this log index or a lower one.</param>
    public bool AdmitCheckpoint(long id, long remainingTtlSeconds, ulong maxIndex, long nowMs)
    {
        lock (_gate)
        {
            if (!_leases.TryGetValue(id, out LeaseEntry? lease) || nowMs + (remainingTtlSeconds * 1000) < lease.PromisedMs)
            {
                return false;
            }

            lease.CheckpointIndex = maxIndex;
            return true;
        }
    }

    /// <summary>
    /// Adds at most <paramref name="limit"/> leases whose checkpoint is due, with their remaining time rounded up, and returns the number of added leases. The
    /// caller must propose the checkpoints in one request. Adds nothing if this member is not primary.
    /// </summary>
    public int TakeDueCheckpoints(long nowMs, int limit, List<LeaseRecord> due)
    {
        lock (_gate)
        {
            LeaseRecord[] records = IsCounting ? [.. _countdown.TakeDueCheckpoints(nowMs).Take(limit)] : [];
            due.AddRange(records);
            return records.Length;
        }
    }

    /// <summary>All leases ordered by id, so that checkpoints have the same bytes on every member.</summary>
    public IReadOnlyList<LeaseRecord> Records()
    {
        LeaseRecord[] records;
        lock (_gate)
        {
            records = [.. _leases.Values.Select(static lease => new LeaseRecord(lease.Id, lease.TtlSeconds, lease.RemainingTtlSeconds))];
        }

        Array.Sort(records, static (left, right) => left.Id.CompareTo(right.Id));
        return records;
    }

    /// <summary>
    /// Replaces all leases and their keys by the leases and keys of a checkpoint or snapshot, atomically. Keys of missing leases are ignored. Whether this
    /// member is primary does not change.
    /// </summary>
    public void Restore(IEnumerable<LeaseRecord> records, IEnumerable<KeyValuePair<ByteString, long>> keys, long nowMs) => Restore(PrepareRestore(records, keys), nowMs);

    /// <summary>The slow part of a restore, which changes nothing. Any thread may call it.</summary>
    internal RestoredLeases PrepareRestore(IEnumerable<LeaseRecord> records, IEnumerable<KeyValuePair<ByteString, long>> keys) => new(records, keys, _minTtlSeconds);

    /// <summary>The quick part of a restore. Each prepared object can be used once.</summary>
    /// <param name="isExpiryHeld">See <see cref="HoldExpiry"/>.</param>
    internal void Restore(RestoredLeases restored, long nowMs, bool isExpiryHeld = false)
    {
        lock (_gate)
        {
            _isExpiryHeld = isExpiryHeld;
            foreach (LeaseEntry previousLease in _leases.Values)
            {
                previousLease.IsRemoved = true;
            }

            _countdown.Clear();
            _leases = restored.Leases;
            _keys = restored.Keys;
            if (IsCounting)
            {
                foreach (LeaseEntry lease in _leases.Values)
                {
                    _countdown.Start(lease, nowMs);
                }
            }
        }
    }

    /// <summary>Makes all other threads wait until the scope ends. It may be entered under the store's lock, but not the other way round.</summary>
    internal Lock.Scope EnterExclusive() => _gate.EnterScope();
}
