using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Membership;

/// <summary>The members of the cluster, the ids of removed members, and the cluster version. Changed on the apply thread, read on any thread.</summary>
public sealed class MembershipStore
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<ulong, MemberRecord> _members = [];
    private readonly SortedSet<ulong> _removedIds = [];
    private readonly int _maxLearners;

    internal MembershipStore(int maxLearners) => _maxLearners = maxLearners;

    /// <summary>The version that all members support, such as "3.6.0"; empty until it is decided.</summary>
    public string ClusterVersion { get; private set; } = string.Empty;

    /// <summary>Target version of a downgrade; empty after a cancelled downgrade; null if no downgrade was ever requested.</summary>
    public string? DowngradeTarget { get; private set; }

    /// <summary>Names the cluster in notifications; 0 for none. Old checkpoints lack it, so no hash or backup has it.</summary>
    public ulong ClusterUid { get; internal set; }

    public TenureTable Tenures { get; } = new();

    public IReadOnlyList<MemberRecord> Members
    {
        get
        {
            lock (_gate)
            {
                return [.. _members.Values];
            }
        }
    }

    /// <summary>Ids of all members except <paramref name="self"/>, in order.</summary>
    public IReadOnlyList<ulong> OthersThan(ulong self) => [.. Members.Select(member => member.Id).Where(id => id != self)];

    /// <summary>Ids of removed members, in order. They are never used again.</summary>
    public IReadOnlyList<ulong> RemovedIds
    {
        get
        {
            lock (_gate)
            {
                return [.. _removedIds];
            }
        }
    }

    public MemberRecord? Find(ulong id)
    {
        lock (_gate)
        {
            return _members.GetValueOrDefault(id);
        }
    }

    public string NameOrId(ulong id) => MemberText.NameOrId(Find(id)?.Name, id);

    public bool IsRemoved(ulong id)
    {
        lock (_gate)
        {
            return _removedIds.Contains(id);
        }
    }

    /// <summary>
    /// Checks whether a change is possible now. Returns null if possible, otherwise the error. Called before the change is proposed, and again when it is
    /// applied, because other changes may have come first.
    /// </summary>
    public EtcdError? Check(MembershipChange change)
    {
        lock (_gate)
        {
            ulong id = change.Member.Id;
            if (_removedIds.Contains(id))
            {
                return EtcdErrors.MemberNotFound;
            }

            _members.TryGetValue(id, out MemberRecord? member);
            return change.Kind switch
            {
                MembershipChangeKind.Add => CheckAdd(change.Member, member),
                MembershipChangeKind.Promote => member is null ? EtcdErrors.MemberNotFound : member.IsLearner ? null : EtcdErrors.MemberNotLearner,
                MembershipChangeKind.Update => member is null ? EtcdErrors.MemberNotFound : CheckUrls(change.Member),
                _ => member is null ? EtcdErrors.MemberNotFound : null,
            };
        }
    }

    /// <summary>Applies a change. If it returns an error, nothing has changed.</summary>
    internal EtcdError? Apply(MembershipChange change, ulong term)
    {
        if (Check(change) is { } error)
        {
            return error;
        }

        MemberRecord member = change.Member;
        lock (_gate)
        {
            Tenures.Record(change, term, _members.Values);
            switch (change.Kind)
            {
                case MembershipChangeKind.Add:
                    _members.Add(member.Id, member);
                    break;
                case MembershipChangeKind.Promote:
                    _members[member.Id] = _members[member.Id] with { IsLearner = false };
                    break;
                case MembershipChangeKind.Update:
                    _members[member.Id] = _members[member.Id] with { PeerUrls = member.PeerUrls };
                    break;
                default:
                    _members.Remove(member.Id);
                    _removedIds.Add(member.Id);
                    break;
            }
        }

        return null;
    }

    /// <summary>
    /// Sets the name, client URLs and heap limit that a member has published. Also sets the id of its data directory (0 if unknown), unless an id was set
    /// before. Removed members are ignored.
    /// </summary>
    internal EtcdError? SetAttributes(ulong id, string name, IReadOnlyList<string> clientUrls, ulong directoryId, long heapLimitBytes)
    {
        lock (_gate)
        {
            if (!_members.TryGetValue(id, out MemberRecord? member))
            {
                return _removedIds.Contains(id) ? null : EtcdErrors.MemberNotFound;
            }

            _members[id] = member with
            {
                Name = name,
                ClientUrls = clientUrls,
                DirectoryId = member.DirectoryId == 0 ? directoryId : member.DirectoryId,
                HeapLimitBytes = heapLimitBytes,
            };
            return null;
        }
    }

    internal void SetClusterVersion(string version) => ClusterVersion = version;

    internal void SetDowngradeTarget(string? target) => DowngradeTarget = target;

    internal void SaveTo(StateTables tables)
    {
        lock (_gate)
        {
            tables.Members.AddRange(_members.Values.Select(static member => member.ToRow()));
            tables.RemovedMemberIds.AddRange(_removedIds);
            Tenures.SaveTo(tables);
        }

        tables.ClusterVersion = ClusterVersion;
        tables.ClusterUid = ClusterUid;
        if (DowngradeTarget is not null)
        {
            tables.DowngradeTarget = DowngradeTarget;
        }
    }

    internal void Restore(StateTables tables)
    {
        lock (_gate)
        {
            _members.Clear();
            _removedIds.Clear();
            foreach (MemberRow row in tables.Members)
            {
                _members.Add(row.Id, MemberRecord.FromRow(row));
            }

            _removedIds.UnionWith(tables.RemovedMemberIds);
            Tenures.Restore(tables);
        }

        ClusterVersion = tables.ClusterVersion;
        ClusterUid = tables.ClusterUid;
        DowngradeTarget = tables.HasDowngradeTarget ? tables.DowngradeTarget : null;
    }

    private EtcdError? CheckAdd(MemberRecord added, MemberRecord? existing)
    {
        if (existing is not null)
        {
            return EtcdErrors.MemberExists;
        }

        if (CheckUrls(added) is { } error)
        {
            return error;
        }

        bool hasMaxLearners = added.IsLearner && _members.Values.Count(static member => member.IsLearner) >= _maxLearners;
        return hasMaxLearners ? EtcdErrors.TooManyLearners : null;
    }

    private EtcdError? CheckUrls(MemberRecord changed)
    {
        foreach (MemberRecord other in _members.Values)
        {
            if (other.Id != changed.Id && other.PeerUrls.Any(changed.PeerUrls.Contains))
            {
                return EtcdErrors.PeerUrlExists;
            }
        }

        return null;
    }
}
