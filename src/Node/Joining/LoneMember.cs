using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Joining;

/// <summary>What <see cref="LoneRules"/> need to know of the only member of a cluster.</summary>
/// <param name="IsOnlyFounder">Its cluster ID is that of a cluster which it has founded alone, without --join.</param>
/// <param name="HasHadOthers">Its checkpoint or its log adds or removes a member after the founding.</param>
/// <param name="IsWritten">Its checkpoint or its log, committed or not, has anything but what a start writes.</param>
internal sealed record LoneMember(NodeIdentity Identity, bool IsOnlyFounder, bool IsRestored, bool HasHadOthers, bool IsWritten)
{
    /// <summary>Whether it has nothing but what its own start has written.</summary>
    public bool IsUnused => IsOnlyFounder && !IsRestored && !HasHadOthers && !IsWritten;

    /// <summary>Null if the directory has no member or several, or cannot be read.</summary>
    /// <param name="rootPassword">That of --root-password-file on the present start; null without the flag.</param>
    public static LoneMember? Read(NodeStorage storage, string? rootPassword)
    {
        if (storage.Recovered.LogLoss is not null || RestartCheck.FindMember(storage) is not { Row: not null, Members.Count: 1 } own)
        {
            return null;
        }

        try
        {
            RecoveredCheckpoint? checkpoint = storage.Recovered.Checkpoint;
            StateTables tables = StateTables.Parser.ParseFrom((checkpoint?.Tables ?? default).Span);
            Entry[] entries = [.. storage.Recovered.Entries.Where(entry => entry.Index > Math.Max(1, checkpoint?.AppliedIndex ?? 0))];
            bool addsOthers = entries.Any(entry => entry.Type != EntryType.Normal
                && ConfChange.Decode(entry.Type, entry.Data.Span).NodeId != own.Identity.MemberId);
            StartLogin? login = rootPassword is null ? null : new StartLogin(rootPassword);
            return new LoneMember(
                own.Identity,
                IsOnlyFounder: own.Identity.ClusterId == ClusterIds.ClusterId([own.Identity.MemberId]),
                IsRestored: storage.RestoreFile.Read().Length > 0,
                HasHadOthers: tables.RemovedMemberIds.Count > 0 || addsOthers,
                IsWritten: HasWrites(tables, login) || entries.Any(entry => IsWrite(entry, login)));
        }
        catch (InvalidProtocolBufferException)
        {
            // The recovery reports that.
            return null;
        }
    }

    /// <summary>Only known fields are cleared, so a field that is added later counts as data.</summary>
    private static bool HasWrites(StateTables tables, StartLogin? login)
    {
        var rest = new StateTables(tables) { Format = 0, AppliedIndex = 0, AppliedTerm = 0, CurrentRevision = 0, ClusterVersion = "", Origins = null };
        rest.ClusterUid = 0;
        rest.Auth = null;
        rest.Members.Clear();
        rest.Tenures.Clear();
        rest.Terms.Clear();
        rest.ClearScheduledCompactRevision();
        rest.ClearFinishedCompactRevision();
        return tables.CurrentRevision > 1 || rest.CalculateSize() > 0 || (tables.Auth is { } auth && login?.Explains(auth) != true);
    }

    /// <summary>Some reads go through the log too, such as the list of alarms that <c>etcdctl endpoint health</c> asks for.</summary>
    private static bool IsWrite(Entry entry, StartLogin? login)
    {
        if (entry.Type != EntryType.Normal)
        {
            return true;
        }

        InternalRaftRequest request = EntryPayload.Decode(entry.Data);
        return !entry.Data.IsEmpty && login?.Explains(request) != true && request is not (
            { ClusterMemberAttrSet: not null } or { ClusterVersionSet: not null } or { Compaction: not null } or { Range: not null }
            or { Alarm.Action: AlarmRequest.Types.AlarmAction.Get }
            or { AuthStatus: not null } or { AuthUserList: not null } or { AuthRoleList: not null });
    }
}
