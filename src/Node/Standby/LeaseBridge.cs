using WebEtcd.Node.Services.Leases;
using WebEtcd.Shared.Foundation;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Lets a renewal at either cluster count at both after a takeover, on the leader. A fenced etcd still renews leases, so a client that has stayed
/// there believes that it holds its lock: the lease must not expire here. And a lease that is renewed only here must not run out there while the
/// way back is open, because the source would revoke it as soon as it is unfenced.
/// </summary>
internal sealed class LeaseBridge(IFollowSource source, CopyCluster cluster, FollowProgressHolder progress, MonotonicClock clock) : ILeaseObserver
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A source that does not answer may still answer its clients. Its leases get this time beyond their time to live.</summary>
    private static readonly TimeSpan UnreachableTime = TimeSpan.FromMinutes(1);

    /// <summary>Remaining times are rounded down to seconds, and WebEtcd reports none below 0. A lease that shows 0 for this long is over.</summary>
    private const long RoundingMs = 1200;

    // Each collection has at most one item for each lease.
    private readonly Lock _gate = new();
    private readonly HashSet<long> _renewed = [];
    private readonly HashSet<long> _released = [];

    /// <summary>Leases that have expired here, and since when the source shows no remaining time for them; null before that.</summary>
    private readonly Dictionary<long, long?> _expired = [];

    /// <summary>The leases that the source had after the takeover; null until they are listed.</summary>
    private HashSet<long>? _shared;

    /// <summary>Whether this cluster has no write that the source lacks.</summary>
    private bool CanGoBack => cluster.Follow is { Phase: Phase.Independent } follow && cluster.Revision == follow.TakenOverRevision;

    public void OnRenewed(long id)
    {
        if (CanGoBack)
        {
            lock (_gate)
            {
                _renewed.Add(id);
            }
        }
    }

    public bool MayRevoke(long id)
    {
        if (!MayLiveAtSource(id))
        {
            return true;
        }

        lock (_gate)
        {
            if (_shared?.Contains(id) == false || _released.Remove(id))
            {
                return true;
            }

            _expired.TryAdd(id, null);
            return false;
        }
    }

    public bool MayExtend(long id)
    {
        if (!MayLiveAtSource(id))
        {
            return false;
        }

        lock (_gate)
        {
            return _shared?.Contains(id) != false && !_released.Contains(id);
        }
    }

    /// <summary>Works until the call is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await cluster.CatchUpAsync(cancellation);
        while (true)
        {
            Reset();
            while (cluster.CurrentPhase != Phase.Independent)
            {
                await Task.Delay(cluster.CurrentPhase == Phase.TakingOver ? Interval : IdleInterval, cluster.Time, cancellation);
            }

            // A takeover and a new leader give all leases their full time here, so they get it there too.
            foreach (long id in cluster.Machine.Leases.Leases())
            {
                OnRenewed(id);
            }

            while (cluster.CurrentPhase == Phase.Independent)
            {
                await Task.WhenAll(ForwardRenewalsAsync(cancellation), DecideExpiredAsync(cancellation));
                await Task.Delay(CanGoBack ? Interval : IdleInterval, cluster.Time, cancellation);
            }
        }
    }

    /// <summary>Gives the leases of this cluster their full time at the source, on any member. Returns one that the source cannot renew, or null.</summary>
    /// <exception cref="FollowSourceException">The source does not answer.</exception>
    public async Task<long?> RenewAllAsync(CancellationToken cancellation)
    {
        foreach (long[] ids in cluster.Machine.Leases.Leases().Chunk(LeaseCopier.MaxParallelCalls))
        {
            bool[] areRenewed = await Task.WhenAll(ids.Select(id => source.RenewLeaseAsync(id, cancellation)));
            if (Array.IndexOf(areRenewed, false) is >= 0 and int lost)
            {
                return ids[lost];
            }
        }

        return null;
    }

    private void Reset()
    {
        lock (_gate)
        {
            _renewed.Clear();
            _released.Clear();
            _expired.Clear();
            _shared = null;
        }
    }

    private bool MayLiveAtSource(long id) => cluster.CurrentPhase == Phase.Independent && !HasOutlivedSource(id, UnreachableTime);

    /// <summary>Whether the last renewal that the source can have accepted has run out.</summary>
    private bool HasOutlivedSource(long id, TimeSpan extraTime)
    {
        long ttlSeconds = cluster.Machine.Leases.Lookup(id, clock.NowMs, withKeys: false)?.GrantedTtlSeconds ?? 0;

        // The source is asked once a second. If it has not answered since this member started, it may have run until then.
        TimeSpan silence = cluster.Uptime - (progress.Current.SourceSeenAt ?? TimeSpan.Zero);
        return (silence - extraTime).TotalSeconds > ttlSeconds + 1;
    }

    private async Task ForwardRenewalsAsync(CancellationToken cancellation)
    {
        long[] renewed;
        lock (_gate)
        {
            renewed = [.. _renewed];
            _renewed.Clear();
        }

        try
        {
            foreach (long[] ids in renewed.Chunk(LeaseCopier.MaxParallelCalls).TakeWhile(_ => CanGoBack))
            {
                await Task.WhenAll(ids.Select(id => source.RenewLeaseAsync(id, cancellation)));
            }
        }
        catch (FollowSourceException)
        {
            // The next renewal is forwarded again. The way back is refused if a lease has run out meanwhile.
        }
    }

    private async Task DecideExpiredAsync(CancellationToken cancellation)
    {
        long[] expired;
        lock (_gate)
        {
            expired = [.. _expired.Keys];
        }

        try
        {
            if (expired.Length > 0 && _shared is null)
            {
                HashSet<long> listed = [.. await source.ListLeasesAsync(cancellation)];
                lock (_gate)
                {
                    _shared = listed;
                }
            }

            foreach (long[] ids in expired.Chunk(LeaseCopier.MaxParallelCalls))
            {
                await Task.WhenAll(ids.Select(async id => Decide(id, await source.FindLeaseAsync(id, cancellation))));
            }
        }
        catch (FollowSourceException error)
        {
            // A source that refuses connections was stopped, and renews nothing.
            foreach (long id in expired)
            {
                Settle(id, extensionMs: HasOutlivedSource(id, error.IsConnectionRefused ? TimeSpan.Zero : UnreachableTime) ? 0 : RoundingMs);
            }
        }
    }

    private void Decide(long id, SourceLease? lease)
    {
        if (lease is not { RemainingSeconds: 0 })
        {
            Settle(id, extensionMs: lease is { RemainingSeconds: > 0 } ? (lease.RemainingSeconds * 1000) + RoundingMs : 0);
            return;
        }

        bool isOver;
        lock (_gate)
        {
            long sinceMs = _expired.GetValueOrDefault(id) ?? clock.NowMs;
            _expired[id] = sinceMs;
            isOver = clock.NowMs - sinceMs > RoundingMs;
        }

        if (isOver)
        {
            Settle(id, extensionMs: 0);
        }
    }

    /// <param name="extensionMs">0 to let the lease be revoked.</param>
    private void Settle(long id, long extensionMs)
    {
        lock (_gate)
        {
            if (!_expired.Remove(id))
            {
                return;
            }

            if (extensionMs == 0)
            {
                _released.Add(id);
                return;
            }
        }

        cluster.Machine.Leases.Extend(id, clock.NowMs + extensionMs);
    }
}
