using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Joining;

/// <summary>What a member does at its start, after it has asked the other members.</summary>
internal enum RestartVerdict
{
    Resume,

    /// <summary>It removes all other members.</summary>
    Force,

    /// <summary>It resumes despite --force-new-cluster, because the cluster has a quorum.</summary>
    ResumeWithQuorum,

    /// <summary>It resumes despite --force-new-cluster, because the last start had that flag too.</summary>
    ResumeWithLeftOverFlag,

    /// <summary>It waits, because another process has run on a copy of its data directory.</summary>
    WaitAsCopy,

    /// <summary>It waits, because its data directory belongs to a member with another name and another address.</summary>
    WaitAsOtherMember,

    /// <summary>It waits, because --force-new-cluster on another member has removed it.</summary>
    WaitAsForcedOut,
}

/// <summary>The answer of a running member to an <see cref="IMemberProbe"/>.</summary>
internal sealed record MemberAnswer(NodeIdentity Identity, IReadOnlyList<MemberRecord> Members)
{
    /// <summary>0 if unknown. The probe is no member, so it also reaches a member whose release is too old to report an id.</summary>
    public ulong DirectoryId { get; init; }

    /// <summary>The members that it has removed with --force-new-cluster.</summary>
    public IReadOnlyList<ulong> ForcedIds { get; init; } = [];

    /// <summary>Where it is connected to members with host names.</summary>
    public IReadOnlyList<PeerLocation> Locations { get; init; } = [];
}

/// <summary>What a starting member knows of itself.</summary>
/// <param name="Members">The members by its own data.</param>
internal sealed record RestartingMember(NodeIdentity Identity, ulong DirectoryId, IReadOnlyList<MemberRecord> Members)
{
    /// <summary>Whether its WAL is cut or missing. Forcing then gives up acknowledged writes, even if it is the only member.</summary>
    public bool HasLostLog { get; init; }

    public MemberRecord? Row => Members.FirstOrDefault(member => member.Id == Identity.MemberId);
}

/// <summary>
/// Decides whether a member resumes, forces a new cluster, or waits. A forced cluster lacks the writes that its member has missed, so the flag
/// counts only at one start, and only without a quorum. A second process on a copy of a data directory would vote for the same member.
/// </summary>
internal static class RestartRules
{
    /// <param name="answers">Only those of <see cref="OfOwnCluster"/>.</param>
    public static RestartVerdict Decide(JoinSettings settings, RestartingMember own, JoinNote note, IReadOnlyList<MemberAnswer> answers)
    {
        ulong ownId = own.Identity.MemberId;
        bool isOriginalRunning = answers.Any(answer => answer.Identity.MemberId == ownId);
        bool hasQuorum = answers.Count > 0 && answers.Select(answer => answer.Members).Append(own.Members).Any(list => IsQuorum(list, ownId, answers));

        // A start that has failed before it wrote the removals has not used up the flag.
        bool hasNoLaterMember = own.Members.All(member => member.Id == ownId || note.ForcedIds.Contains(member.Id));
        bool isFlagNew = settings.ForcesCluster && (!note.HadForceFlag || (hasNoLaterMember && !own.HasLostLog));

        // A forced copy of a running member is a cluster of its own, since the other members call only the original.
        if (isFlagNew && (isOriginalRunning || !hasQuorum))
        {
            return RestartVerdict.Force;
        }

        if (isOriginalRunning || note.IsCopy)
        {
            return RestartVerdict.WaitAsCopy;
        }

        if (settings.RunsWithJoin && IsOtherMember(settings, own))
        {
            return RestartVerdict.WaitAsOtherMember;
        }

        // A quorum that still counts this member goes on, whatever a single member was told to do.
        MemberAnswer[] loyal = [.. answers.Where(answer => answer.Members.Any(member => member.Id == ownId))];
        bool isForcedOut = note.IsForcedOut || answers.Any(answer => answer.ForcedIds.Contains(ownId));
        if (isForcedOut && !loyal.Any(answer => IsQuorum(answer.Members, ownId, loyal)))
        {
            return RestartVerdict.WaitAsForcedOut;
        }

        return !settings.ForcesCluster ? RestartVerdict.Resume : hasQuorum ? RestartVerdict.ResumeWithQuorum : RestartVerdict.ResumeWithLeftOverFlag;
    }

    /// <summary>Writes into a note what later starts must know of a verdict.</summary>
    public static void Remember(JoinSettings settings, RestartingMember own, JoinNote note, RestartVerdict verdict)
    {
        note.HadForceFlag = settings.ForcesCluster;

        // The original may stop for a moment, and the member that has forced a cluster too. This process must not take their place then.
        note.IsCopy = verdict == RestartVerdict.WaitAsCopy;
        note.IsForcedOut = verdict == RestartVerdict.WaitAsForcedOut || (note.IsForcedOut && verdict == RestartVerdict.WaitAsOtherMember);
        note.IsRemoved &= verdict != RestartVerdict.Force;

        // Members that a failed start has not removed would otherwise be told that they were forced out.
        ulong[] others = [.. own.Members.Select(member => member.Id).Where(id => id != own.Identity.MemberId)];
        ulong[] forced = verdict == RestartVerdict.Force ? [.. note.ForcedIds.Union(others)] : [.. note.ForcedIds.Except(others)];
        note.ForcedIds.Clear();
        note.ForcedIds.AddRange(forced);
    }

    /// <summary>Whether the other voters can never be a quorum, and so can never replace this member.</summary>
    public static bool IsIndispensable(RestartingMember own) => own.Row is { IsLearner: false } && own.Members.Count(member => !member.IsLearner) < 3;

    /// <summary>Leaves out other clusters, and processes that have the id of a member but not its data directory.</summary>
    public static MemberAnswer[] OfOwnCluster(RestartingMember own, IEnumerable<MemberAnswer> answers) =>
        [.. answers.Where(answer => answer.Identity.ClusterId == own.Identity.ClusterId && HasKnownDirectory(own, answer))];

    public static bool IsAlone(RestartingMember own) => own.Members.All(member => member.Id == own.Identity.MemberId);

    /// <summary>With --join a member keeps its name, and the leader would move the member to the address of this process.</summary>
    private static bool IsOtherMember(JoinSettings settings, RestartingMember own) =>
        !IsAlone(own) && own.Row is { IsStarted: true } row && row.Name != settings.Name && !JoinRows.ShareUrl(row.PeerUrls, settings.PeerUrls);

    private static bool HasKnownDirectory(RestartingMember own, MemberAnswer answer)
    {
        bool IsOrMayBe(ulong directoryId) => answer.DirectoryId == 0 || answer.DirectoryId == directoryId;

        ulong id = answer.Identity.MemberId;
        if (id == own.Identity.MemberId)
        {
            // A directory without an id is new, and no copy.
            return own.DirectoryId != 0 && IsOrMayBe(own.DirectoryId);
        }

        return own.Members.FirstOrDefault(member => member.Id == id) is not { DirectoryId: not 0 } row || IsOrMayBe(row.DirectoryId);
    }

    /// <summary>Whether the members that answer and this one are a quorum of a member list.</summary>
    private static bool IsQuorum(IReadOnlyList<MemberRecord> list, ulong ownId, IReadOnlyList<MemberAnswer> answers)
    {
        ulong[] voters = [.. list.Where(member => !member.IsLearner).Select(member => member.Id)];
        return 2 * voters.Count(id => id == ownId || answers.Any(answer => answer.Identity.MemberId == id)) > voters.Length;
    }
}
