using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Services.Inspection;

/// <summary>
/// Decodes entries of the log for the dashboard. Copies only selected fields, so that values, passwords, hashes and tokens are never shown.
/// </summary>
internal static class RaftEntryDecoder
{
    /// <summary>
    /// Maximum size of the entries decoded for one page. The newest entry is always decoded. There is a limit because decoding copies values, which are then
    /// discarded.
    /// </summary>
    private const int MaxDecodedBytes = 8 << 20;

    /// <summary>Decodes entries until the size limit is reached, beginning with the newest, because users look at those first.</summary>
    public static IReadOnlyList<RaftLogEntry> Decode(IReadOnlyList<Entry> entries)
    {
        var decoded = new RaftLogEntry[entries.Count];
        long bytes = 0;
        for (int i = entries.Count - 1; i >= 0; i--)
        {
            Entry entry = entries[i];
            bytes += entry.Data.Length;
            decoded[i] = bytes <= MaxDecodedBytes || i == entries.Count - 1 ? Decode(entry) : CreateWithoutItems(entry, RaftEntryKind.NotDecoded);
        }

        return decoded;
    }

    public static RaftLogEntry Decode(Entry entry)
    {
        try
        {
            return entry.Type switch
            {
                EntryType.Normal when entry.Data.IsEmpty => CreateWithoutItems(entry, RaftEntryKind.NoOp),
                EntryType.Normal => DecodeRequest(entry),
                _ => MemberChangeText.Describe(entry),
            };
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or FormatException)
        {
            return CreateWithoutItems(entry, RaftEntryKind.Unknown);
        }
    }

    private static RaftLogEntry CreateWithoutItems(Entry entry, RaftEntryKind kind) => new(entry.Index, entry.Term, kind, entry.Data.Length, "", 0, [], 0);

    private static RaftLogEntry DecodeRequest(Entry entry)
    {
        InternalRaftRequest request = EntryPayload.Decode(entry.Data);
        var items = new RaftItemList();
        RaftEntryKind kind = AddItems(request, items);
        ulong id = request.ID != 0 ? request.ID : request.Header?.ID ?? 0;
        string? user = request.Header is { IsOwnPassword: true } ? request.AuthUserChangePassword?.Name : request.Header?.Username;
        return new RaftLogEntry(entry.Index, entry.Term, kind, entry.Data.Length, user ?? "", id, items.Items, items.OmittedCount);
    }

    private static RaftEntryKind AddItems(InternalRaftRequest request, RaftItemList items)
    {
        switch (request)
        {
            case { Put: { } put }:
                items.Put("put", put);
                return RaftEntryKind.Put;
            case { DeleteRange: { } delete }:
                items.Delete("delete", delete);
                return RaftEntryKind.DeleteRange;
            case { Range: { } range }:
                items.Add("get", range.Key, range.RangeEnd);
                return RaftEntryKind.Range;
            case { Txn: { } txn }:
                items.Txn(txn, "");
                return RaftEntryKind.Txn;
            case { Compaction: { } compaction }:
                items.Add("compact", $"up to revision {compaction.Revision}{(compaction.Physical ? ", and answer when that is done" : "")}");
                return RaftEntryKind.Compaction;
            case { Alarm: { } alarm }:
                items.Add(alarm.Action == AlarmRequest.Types.AlarmAction.Deactivate ? "disarm" : "raise", $"{alarm.Alarm.ToString().ToUpperInvariant()} of member {alarm.MemberID:x}");
                return RaftEntryKind.Alarm;
            case { ClusterVersionSet: { } version }:
                items.Add("agree", $"on version {version.Ver}");
                return RaftEntryKind.ClusterVersion;
            case { DowngradeInfoSet: { } downgrade }:
                items.Add("downgrade", downgrade.Enabled ? $"to version {downgrade.Ver} is allowed" : "is not allowed");
                return RaftEntryKind.ClusterVersion;
            case { ClusterMemberAttrSet: { } attributes }:
                items.Add("name", $"member {attributes.MemberID:x} {attributes.MemberAttributes?.Name}, client URLs {string.Join(", ", attributes.MemberAttributes?.ClientUrls ?? [])}");
                return RaftEntryKind.MemberAttributes;
            case { FolderLimit: { } limit }:
                items.Add(limit is { MaxBytes: 0, MaxWritesPerSecond: 0 } ? "remove limit" : "limit", limit.Folder, ByteString.Empty);
                return RaftEntryKind.Limit;
            case { Follow: { } follow }:
                items.Add("copy", DescribeCopy(follow));
                return RaftEntryKind.Follow;
            default:
                return LeaseText.Describe(request, items) ?? AuthText.Describe(request, items) ?? RaftEntryKind.Unknown;
        }
    }

    private static string DescribeCopy(FollowRequest request) => request switch
    {
        { Records: { Records: [KeyValue first, ..] } records } => $"{records.Records.Count} changes from revision {first.ModRevision} on{(records.PublishRevision == 0 ? ", not visible yet" : "")}",
        { Records: { } records } => $"the state of revision {records.PublishRevision} becomes visible",
        { Phase: { } phase } => $"phase {phase.New.Phase}",
        { Leases: { } leases } => $"{leases.Granted.Count} leases granted, {leases.Removed.Count} ended",
        { Users.IsEmpty: false } => "users and roles",
        _ => $"compact up to revision {request.CompactRevision}",
    };
}

/// <summary>Describes membership changes.</summary>
internal static class MemberChangeText
{
    /// <exception cref="FormatException">The entry is not a membership change.</exception>
    /// <exception cref="Google.Protobuf.InvalidProtocolBufferException">The member in the change is damaged.</exception>
    public static RaftLogEntry Describe(Entry entry)
    {
        var change = ConfChange.Decode(entry.Type, entry.Data.Span);
        var membership = MembershipChange.Decode(change.Context.Span);
        var items = new RaftItemList();
        if (membership.Member.Id != 0)
        {
            items.Add(VerbOf(membership), DescribeMember(membership));
        }
        else
        {
            items.Add("change", $"member {change.NodeId:x}: {change.Type}");
        }

        return new RaftLogEntry(entry.Index, entry.Term, RaftEntryKind.MemberChange, entry.Data.Length, "", membership.RequestId, items.Items, items.OmittedCount);
    }

    private static string VerbOf(MembershipChange change) => change.Kind switch
    {
        MembershipChangeKind.Add => "add",
        MembershipChangeKind.Promote => "promote",
        MembershipChangeKind.Remove => "remove",
        _ => "update",
    };

    private static string DescribeMember(MembershipChange change)
    {
        MemberRecord member = change.Member;
        string urls = member.PeerUrls.Count > 0 ? $", peer URLs {string.Join(", ", member.PeerUrls)}" : "";
        return $"{(change.Kind == MembershipChangeKind.Add && member.IsLearner ? "learner" : "member")} {member.Id:x}{urls}";
    }
}

/// <summary>Describes requests about leases.</summary>
internal static class LeaseText
{
    /// <summary>Null for other requests.</summary>
    public static RaftEntryKind? Describe(InternalRaftRequest request, RaftItemList items)
    {
        switch (request)
        {
            case { LeaseGrant: { } grant }:
                items.Add("grant", $"lease {QueueKey.Hex(grant.ID)} for {grant.TTL} s");
                return RaftEntryKind.LeaseGrant;
            case { LeaseRevoke: { } revoke }:
                items.Add("revoke", $"lease {QueueKey.Hex(revoke.ID)}");
                return RaftEntryKind.LeaseRevoke;
            case { LeaseCheckpoint: { } checkpoint }:
                foreach (LeaseCheckpoint lease in checkpoint.Checkpoints)
                {
                    items.Add("note", $"lease {QueueKey.Hex(lease.ID)} has {lease.RemainingTTL} s left");
                }

                return RaftEntryKind.LeaseCheckpoint;
            default:
                return null;
        }
    }
}

/// <summary>Describes requests about users and roles by names and keys only, never by secrets.</summary>
internal static class AuthText
{
    /// <summary>Null for other requests.</summary>
    public static RaftEntryKind? Describe(InternalRaftRequest request, RaftItemList items)
    {
        if (request.Authenticate is { } login)
        {
            items.Add("sign in", $"user {login.Name}");
            return RaftEntryKind.Authenticate;
        }

        return DescribeUserChange(request, items) || DescribeRoleChange(request, items) ? RaftEntryKind.Auth : null;
    }

    private static bool DescribeUserChange(InternalRaftRequest request, RaftItemList items)
    {
        switch (request)
        {
            case { AuthEnable: not null }:
                items.Add("enable", "authentication is on");
                return true;
            case { AuthDisable: not null }:
                items.Add("disable", "authentication is off");
                return true;
            case { AuthUserAdd: { } add }:
                items.Add("add", $"user {add.Name}{(add.Options?.NoPassword == true ? ", without a password" : "")}");
                return true;
            case { AuthUserDelete: { } delete }:
                items.Add("delete", $"user {delete.Name}");
                return true;
            case { AuthUserChangePassword: { } change }:
                items.Add("password", $"of user {change.Name} is changed");
                return true;
            case { NamedToken: { } token }:
                items.Add("token", token switch
                {
                    { Create: { } created } => $"{created.Name} of user {created.User} is created, with the id {created.Id}",
                    { Used: { } used } => $"the last use of {used.Uses.Count} of them is noted",
                    _ => $"with the id {token.Revoke} is revoked",
                });
                return true;
            case { AuthUserGrantRole: { } grant }:
                items.Add("grant", $"role {grant.Role} to user {grant.User}");
                return true;
            case { AuthUserRevokeRole: { } revoke }:
                items.Add("revoke", $"role {revoke.Role} from user {revoke.Name}");
                return true;
            default:
                return false;
        }
    }

    private static bool DescribeRoleChange(InternalRaftRequest request, RaftItemList items)
    {
        switch (request)
        {
            case { AuthRoleAdd: { } add }:
                items.Add("add", $"role {add.Name}");
                return true;
            case { AuthRoleDelete: { } delete }:
                items.Add("delete", $"role {delete.Role}");
                return true;
            case { AuthRoleGrantPermission: { Perm: { } permission } grant }:
                items.Add("permit", permission.Key, permission.RangeEnd, note: $"{permission.PermType.ToString().ToLowerInvariant()} to role {grant.Name}");
                return true;
            case { AuthRoleRevokePermission: { } revoke }:
                items.Add("forbid", revoke.Key, revoke.RangeEnd, note: $"role {revoke.Role}");
                return true;
            default:
                return false;
        }
    }
}
