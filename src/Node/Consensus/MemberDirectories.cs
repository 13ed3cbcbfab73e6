using System.Collections.Concurrent;
using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Records the data directory of each member, and rejects a member that returns with a different directory. Such a member has lost its votes and the entries
/// that it acknowledged. If its messages counted, a quorum could form that lacks acknowledged writes. Thread-safe.
/// </summary>
/// <param name="storage">Stores the directory of each member that has connected.</param>
/// <param name="stateMachine">Contains the directories that were set by applied entries. These take precedence over stored directories.</param>
/// <param name="isLogNew">Whether the log had only the founding entries when this member started.</param>
internal sealed partial class MemberDirectories(NodeStorage storage, EtcdStateMachine stateMachine, bool isLogNew, ILogger<MemberDirectories> logger) : IFindingSource
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ulong, DirectoryClaim> _rejectedDirectories = new();

    public DirectoryClaim Own => new(storage.Identities.Own, isLogNew && stateMachine.AppliedTerm <= MembershipEntry.FoundingTerm);

    /// <summary>
    /// Whether to communicate with a member that has this data directory. When a member connects for the first time, its directory is stored durably before the
    /// method returns.
    /// </summary>
    public bool Admit(ulong memberId, DirectoryClaim claim)
    {
        if (claim.Id == 0)
        {
            return true;
        }

        MemberRecord? member = stateMachine.Membership.Find(memberId);
        ulong knownId = KnownDirectory(member, memberId);
        if (knownId == 0 && !(claim.IsNew && member is { IsStarted: true }))
        {
            knownId = Remember(memberId, claim);
        }

        if (knownId == claim.Id)
        {
            _rejectedDirectories.TryRemove(memberId, out _);
            return true;
        }

        if (_rejectedDirectories.Count > DirectoryIdentities.MaxOthers)
        {
            _rejectedDirectories.Clear();
        }

        // Several connections of the member may be rejected at the same time, but the rejection is logged once.
        if (_rejectedDirectories.TryAdd(memberId, claim)
            || (_rejectedDirectories.TryGetValue(memberId, out DirectoryClaim previous)
                && previous != claim
                && _rejectedDirectories.TryUpdate(memberId, claim, previous)))
        {
            LogRejection(memberId, member?.Name ?? "");
        }

        return false;
    }

    /// <summary>Whether a member was last rejected with a directory that has served in another founding.</summary>
    public bool HasOtherFounding(ulong memberId) => _rejectedDirectories.TryGetValue(memberId, out DirectoryClaim claim) && !claim.IsNew;

    /// <inheritdoc />
    public IEnumerable<Finding> FindProblems()
    {
        foreach ((ulong memberId, DirectoryClaim claim) in _rejectedDirectories)
        {
            if (stateMachine.Membership.Find(memberId) is { } member)
            {
                yield return FindingOf(member, claim);
            }
        }
    }

    /// <summary>A rejected member has just been started in vain, so its finding shows all steps instead of another start.</summary>
    public Finding Explain(Finding finding) =>
        finding.MembersToStart.Any(_rejectedDirectories.ContainsKey) ? finding with { FirstStep = null } : finding;

    /// <summary>A directory that has followed a leader belongs to another founding, and may be the one with the real data.</summary>
    private static Finding FindingOf(MemberRecord member, DirectoryClaim claim)
    {
        string name = member.NameOrId();
        (string title, string cause, string nextStep) = claim.IsNew
            ? ($"{name} has lost its data",
                "It started with another data directory than before. It lacks writes that it has acknowledged, so this node ignores it.",
                "If its old data directory still exists, start the member with that directory. "
                + $"Otherwise replace the member. {RecoverySteps.NeedsQuorum}"
                + RecoverySteps.Numbered(RecoverySteps.Replace(new KnownMember(member.Id, member.Name, member.PeerUrls), [])))
            : ($"{name} has the data of another founding",
                "It started with a data directory that has served in another cluster with the same names, so this node ignores it. "
                + "That happens if the cluster was bootstrapped again while its volumes were not mounted. "
                + "Either of the two clusters may have the data that you need.",
                $"Do not delete any data. Compare both on the machine of {name}: 'webetcd doctor --data-dir DIRECTORY --endpoints URLS'.");
        return new Finding(FindingLevel.Warning, FindingCodes.MemberLostData, title, cause, nextStep) { Subject = name };
    }

    private ulong KnownDirectory(MemberRecord? member, ulong memberId) =>
        member is { DirectoryId: not 0 } ? member.DirectoryId : storage.Identities.Others.GetValueOrDefault(memberId);

    private ulong Remember(ulong memberId, DirectoryClaim claim)
    {
        lock (_gate)
        {
            DirectoryIdentities identities = storage.Identities;
            if (identities.Others.TryGetValue(memberId, out ulong knownId))
            {
                return knownId;
            }

            // Ids of removed members are never reused. Any process that reaches the peer port can claim any id, so when the list is full, ids that are not in
            // the membership are dropped.
            MembershipStore membership = stateMachine.Membership;
            bool isFull = identities.Others.Count == DirectoryIdentities.MaxOthers;
            var others = identities.Others
                .Where(other => !membership.IsRemoved(other.Key) && (!isFull || membership.Find(other.Key) is not null))
                .ToDictionary();
            others[memberId] = claim.Id;
            storage.Remember(identities with { Others = others });
        }

        return claim.Id;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Rejected member {Member:x} {Name}: it started with another data directory than before, so it lacks writes that it has acknowledged here. 'webetcd doctor' has the next step")]
    private partial void LogRejection(ulong member, string name);
}
