using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.Node.Restores;

/// <summary>Applies the changes of a continuous backup to the tables of its base, up to the moment of a plan.</summary>
internal sealed class TableReplay(StateTables tables, RestorePlan plan)
{
    /// <summary>For a lease that was granted and revoked in a period whose single changes are unknown.</summary>
    private const long UnknownTtlSeconds = 60;

    private readonly HashSet<long> _leasesOfPiece = [];

    /// <summary>A copy that follows another cluster applies many revisions with one entry. These are the leases of the entry that is cut.</summary>
    private readonly List<CopiedLease> _leasesOfCutEntry = [];

    private ulong _lastIndex;
    private Dictionary<long, LeaseRow> _leases = tables.Leases.ToDictionary(lease => lease.Id);
    private bool _hasEnded;

    /// <summary>False if the moment lies in a period of which only the tables at its ends are known.</summary>
    public bool IsExact { get; private set; } = true;

    public void BeginPiece()
    {
        if (!_hasEnded)
        {
            _leasesOfPiece.Clear();
        }
    }

    /// <summary>Notes that a restored record has this lease.</summary>
    public void UseLease(long id) => _leasesOfPiece.Add(id);

    public void Apply(TableChange change)
    {
        if (_hasEnded && change.Index != _lastIndex)
        {
            return;
        }

        _lastIndex = change.Index;
        _hasEnded = change.Revision > plan.Revision || (change.Revision == plan.Revision && !change.HasMadeRevision && change.TimeMs > plan.TimeMs);
        switch (change)
        {
            case { AllTables: { } later } when _hasEnded:
                // A lease too many expires, but a missing one would keep its keys for ever.
                IsExact = false;
                foreach (LeaseRow lease in later.Leases)
                {
                    _leases.TryAdd(lease.Id, lease);
                }

                break;
            case { HasMadeRevision: true, Follow.Leases: { } leases } when _hasEnded:
                _leasesOfCutEntry.AddRange(leases.Granted);
                break;
            case not null when _hasEnded:
                break;
            case { AllTables: { } all }:
                _leases = all.Leases.ToDictionary(lease => lease.Id);
                tables.Auth = all.Auth;
                Compact(all.ScheduledCompactRevision);
                ReplaceLimitsAndAlarms(all);
                break;
            case { LimitsAndAlarms: { } some }:
                ReplaceLimitsAndAlarms(some);
                break;
            case { Follow: { } request }:
                Apply(request);
                break;
            default:
                foreach (LeaseRow checkpoint in change!.LeaseCheckpoints)
                {
                    if (_leases.TryGetValue(checkpoint.Id, out LeaseRow? lease))
                    {
                        lease.RemainingTtlSeconds = Math.Clamp(checkpoint.RemainingTtlSeconds, 0, lease.TtlSeconds);
                    }
                }

                break;
        }
    }

    public StateTables Finish()
    {
        foreach (CopiedLease lease in _leasesOfCutEntry.Where(lease => _leasesOfPiece.Contains(lease.Id)))
        {
            _leases.TryAdd(lease.Id, new LeaseRow { Id = lease.Id, TtlSeconds = lease.TtlSeconds });
        }

        foreach (long id in _leasesOfPiece.Where(_ => !IsExact))
        {
            _leases.TryAdd(id, new LeaseRow { Id = id, TtlSeconds = UnknownTtlSeconds });
        }

        tables.CurrentRevision = plan.Revision;
        tables.Leases.Clear();
        tables.Leases.AddRange(_leases.Values.OrderBy(lease => lease.Id));
        if (tables.Auth is { } users)
        {
            // The index belongs to the old log.
            users.TokenRevokedIndex = 0;
        }

        return tables;
    }

    private void Apply(FollowRequest request)
    {
        foreach (CopiedLease lease in request.Leases?.Granted ?? [])
        {
            _leases.TryAdd(lease.Id, new LeaseRow { Id = lease.Id, TtlSeconds = lease.TtlSeconds });
        }

        foreach (long id in request.Leases?.Removed ?? [])
        {
            _leases.Remove(id);
        }

        tables.Auth = request.Users.IsEmpty ? tables.Auth : AuthTables.Parser.ParseFrom(request.Users);
        Compact(request.CompactRevision);
    }

    /// <summary>The restore writes only the records that the compaction keeps, so the compaction is finished.</summary>
    private void Compact(long revision)
    {
        if (revision > tables.ScheduledCompactRevision)
        {
            tables.ScheduledCompactRevision = revision;
            tables.FinishedCompactRevision = revision;
        }
    }

    private void ReplaceLimitsAndAlarms(StateTables source)
    {
        tables.Limits.Clear();
        tables.Limits.AddRange(source.Limits);
        tables.Alarms.Clear();
        tables.Alarms.AddRange(source.Alarms);
    }
}
