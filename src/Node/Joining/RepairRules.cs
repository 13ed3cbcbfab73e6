using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Joining;

/// <summary>Where the replacement of a damaged member stands. The first state that applies counts.</summary>
internal enum RepairState
{
    /// <summary>It leads, and hands leadership over first.</summary>
    Leads,

    /// <summary>It is a learner that --join has not added.</summary>
    ForeignLearner,

    /// <summary>The other voters that answer and know no damage are no quorum. Its copy may be the best one.</summary>
    NoSoundQuorum,

    /// <summary>A bug would look like damage on one member after the other.</summary>
    TooManyRepairs,

    CannotSetAside,

    LacksSpace,

    /// <summary>The cluster is larger than its --cluster-size, so it could not come back.</summary>
    NoPlace,

    /// <summary>Too few members can remember the repair, so a later leader might not count it.</summary>
    OtherReleases,

    /// <summary>Another member is being replaced, or joins.</summary>
    AwaitsTurn,

    /// <summary>The member may still run, and the damaged process be a copy.</summary>
    AwaitsSilence,

    /// <summary>The leader has not read all its own data since the damage was reported.</summary>
    VerifiesLeader,

    /// <summary>The sound voters have not all stored the repair yet.</summary>
    IsBeingNoted,

    /// <summary>The leader removes it.</summary>
    Due,
}

/// <summary>A member with proven damage.</summary>
/// <param name="Standing">Of the running member, or of the process that waits with its data.</param>
internal sealed record DamagedMember(MemberReport Report, JoinStanding Standing)
{
    public MemberRecord Member => Report.Member;

    public bool Runs => Standing.Kind == JoinStanding.Types.Kind.Member;
}

/// <summary>What the leader knows in one round, besides the reports of the members.</summary>
/// <param name="Recent">The repairs of the last day whose member was removed.</param>
/// <param name="StoreBytes">The size of the store that a new member receives.</param>
internal sealed record RepairFacts(ClusterReport Cluster, IReadOnlyList<Repair> Recent, long StoreBytes, bool IsLeaderSound);

/// <summary>When the leader removes a damaged member, which then comes back as every removed member does.</summary>
internal class RepairRules
{
    public const int MaxRepairsPerDay = 2;

    /// <summary>For the log of the new member.</summary>
    private const long SpareBytes = 256 << 20;

    /// <summary>The damaged members, ordered by name.</summary>
    /// <param name="waiting">The processes with damaged data of this cluster that have answered at their own URLs.</param>
    public static DamagedMember[] FindDamaged(ClusterReport cluster, IReadOnlyList<JoinStanding> waiting)
    {
        var damaged = new List<DamagedMember>();
        foreach (MemberReport report in NameOrder.Sort(cluster.Members.Select(report => report.Member)).Select(cluster.Of))
        {
            // A member that answers speaks for itself, whatever another process says with a copy of its data.
            JoinStanding? standing = report.Standing ?? (report.IsAnswering ? null : waiting.FirstOrDefault(process => HasDataOf(process, report.Member)));
            if (standing?.Damage is not null)
            {
                damaged.Add(new DamagedMember(report, standing));
            }
        }

        return [.. damaged];
    }

    /// <summary>The voter to which a damaged leader hands over; null if there is none.</summary>
    public static MemberRecord? FindSuccessor(ClusterReport cluster) =>
        SoundVoters(cluster).Where(report => report.CaughtUp > TimeSpan.Zero).OrderByDescending(KnowsRepairs).FirstOrDefault()?.Member;

    public static bool HasDataOf(JoinStanding process, MemberRecord member) =>
        process.MemberId == member.Id
        && (!member.IsStarted || process.Name == member.Name)
        && (member.DirectoryId == 0 || process.DirectoryId == member.DirectoryId);

    /// <summary>The name of a member that joins, or has not come back from its repair; null if there is none.</summary>
    public static string? FindJoining(RepairFacts facts, DamagedMember damaged)
    {
        MemberRecord[] counted = [.. facts.Cluster.Counted().Select(report => report.Member)];
        if (counted.FirstOrDefault(member => member.IsLearner && member.Id != damaged.Member.Id) is { } learner)
        {
            return learner.NameOrId();
        }

        bool isPlaceFree = counted.Length < facts.Cluster.Size;
        return isPlaceFree ? facts.Recent.FirstOrDefault(repair => counted.All(member => member.Name != repair.Name))?.Name : null;
    }

    /// <param name="repair">The leader's note of this repair; null if it has none.</param>
    public RepairState Decide(RepairFacts facts, DamagedMember damaged, Repair? repair) =>
        Check(facts, damaged, repair).Where(check => check.Applies).Select(check => check.State).FirstOrDefault(RepairState.Due);

    /// <summary>Virtual, so that the simulation can plant the bug that one is missing.</summary>
    protected virtual IEnumerable<(RepairState State, bool Applies)> Check(RepairFacts facts, DamagedMember damaged, Repair? repair)
    {
        ClusterReport cluster = facts.Cluster;
        int quorum = MembershipRules.Quorum(cluster.Voters);
        MemberReport[] sound = SoundVoters(cluster);
        yield return (RepairState.Leads, damaged.Member.Id == cluster.LeaderId);
        yield return (RepairState.ForeignLearner, damaged.Member.IsLearner && !JoinRows.HasJoinedByItself(damaged.Member));
        yield return (RepairState.NoSoundQuorum, sound.Length < quorum);
        yield return (RepairState.TooManyRepairs, facts.Recent.Count >= MaxRepairsPerDay);
        yield return (RepairState.CannotSetAside, !damaged.Standing.Damage.CanSetAside);
        yield return (RepairState.LacksSpace, damaged.Standing.Damage.FreeBytes < facts.StoreBytes + SpareBytes);
        yield return (RepairState.NoPlace, cluster.Counted().Length > damaged.Standing.Size);
        yield return (RepairState.OtherReleases, sound.Count(KnowsRepairs) < Math.Min(quorum, sound.Length));
        yield return (RepairState.AwaitsTurn, FindJoining(facts, damaged) is not null);
        yield return (RepairState.AwaitsSilence, !damaged.Runs && damaged.Report.Silence < JoinTimes.Silence);
        yield return (RepairState.VerifiesLeader, !facts.IsLeaderSound);
        yield return (RepairState.IsBeingNoted, repair is null || !sound.Where(KnowsRepairs).All(report => report.Standing!.Repairs.Contains(repair)));
    }

    private static MemberReport[] SoundVoters(ClusterReport cluster) =>
        [.. cluster.Members.Where(report => report is { IsAnswering: true, Member.IsLearner: false } && report.Standing?.Damage is null)];

    private static bool KnowsRepairs(MemberReport report) => report is { IsAnswering: true, Standing.Release.Length: > 0 };
}
