using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using static WebEtcd.Node.Joining.JoinRows;

namespace WebEtcd.Node.Joining;

/// <summary>What the leader has found out about a member in one round.</summary>
/// <param name="IsAnswering">Whether it has answered in this round, and follows this leader.</param>
/// <param name="Standing">Null if it has not answered, or runs without --join.</param>
/// <param name="Silence">Time since any member last heard it, at most since this member leads.</param>
internal sealed record MemberReport(MemberRecord Member, bool IsAnswering, JoinStanding? Standing, TimeSpan Silence)
{
    /// <summary>How long a learner has been caught up.</summary>
    public TimeSpan CaughtUp { get; init; }

    /// <summary>The URLs at which it answers, if the member table has other ones; otherwise null.</summary>
    public IReadOnlyList<string>? NewUrls { get; init; }

    /// <summary>Its --cluster-size; 0 if unknown.</summary>
    public int Size => Standing?.Size ?? 0;
}

/// <summary>The cluster as its leader sees it in one round.</summary>
internal sealed record ClusterReport(ulong LeaderId, int Size, int MaxLearners, IReadOnlyList<MemberReport> Members)
{
    public int Voters => Members.Count(report => !report.Member.IsLearner);

    public int LiveVoters => Members.Count(report => report is { IsAnswering: true, Member.IsLearner: false });

    /// <summary>The members that count towards the size, ordered by name.</summary>
    public MemberReport[] Counted() => [.. NameOrder.Sort(JoinRows.Counted(Members.Select(report => report.Member))).Select(Of)];

    public MemberReport Of(MemberRecord member) => Members.First(report => report.Member.Id == member.Id);
}

/// <summary>One change that the leader makes, and reports as an event.</summary>
/// <param name="Change">Null to hand leadership over to <paramref name="MemberId"/>.</param>
/// <param name="Cause">Empty if the statement contains it.</param>
internal sealed record JoinStep(MembershipChange? Change, ulong MemberId, string Statement, string Cause)
{
    /// <summary>Set for the steps that pages tell apart from others.</summary>
    public MemberStep Step { get; init; }

    public string Text => Cause.Length == 0 ? Statement : $"{Statement}: {Cause}";

    public EventDetail Detail => new() { Step = Step, Cause = Cause };

    public static JoinStep Of(MembershipChangeKind kind, MemberRecord member, string statement, string cause = "") => new(
        kind is MembershipChangeKind.Add or MembershipChangeKind.Update ? new MembershipChange(kind, member) : MembershipChange.OfId(kind, member.Id),
        member.Id,
        statement,
        cause);

    public static JoinStep HandOver(ulong successorId, string statement, string cause = "") =>
        new(null, successorId, statement, cause) { Step = MemberStep.Handover };
}

/// <summary>Steps to take in order, or the reason to take none. Neither if there is nothing to do.</summary>
internal sealed record JoinDecision(IReadOnlyList<JoinStep> Steps, JoinReason? Reason)
{
    public static readonly JoinDecision None = new([], null);

    public static JoinDecision Do(params JoinStep[] steps) => new(steps, null);

    public static JoinDecision Wait(JoinReason reason) => new([], reason);
}

/// <summary>When the leader adds, replaces, promotes, moves and removes members.</summary>
internal static class MembershipRules
{
    /// <summary>The member that an empty process would replace. Addresses are reused, so a URL counts only for a member without a name.</summary>
    public static MemberRecord? FindPredecessor(IEnumerable<MemberRecord> members, JoinStanding applicant) =>
        members.FirstOrDefault(member => member.IsStarted ? member.Name == applicant.Name : ShareUrl(member.PeerUrls, applicant.PeerUrls));

    /// <summary>Decides about an empty process that has answered at its own URL.</summary>
    public static JoinDecision Admit(ClusterReport cluster, JoinStanding applicant)
    {
        MemberRecord[] members = [.. cluster.Members.Select(report => report.Member)];
        MemberRecord? old = FindPredecessor(members, applicant);
        MemberRecord[] others = [.. members.Where(member => member != old)];
        JoinReason? obstacle = old is null ? FindObstacleToAdd(cluster, applicant, others) : FindObstacleToReplace(cluster, applicant, cluster.Of(old));
        MemberRecord? joining = others.FirstOrDefault(member => member.IsLearner && HasJoinedByItself(member));
        if (obstacle is null && joining is not null && cluster.Of(joining).Silence >= JoinTimes.LongSilence)
        {
            string statement = $"The learner {joining.NameOrId()} is removed";
            string cause = $"it stopped responding while it was joining, and {applicant.Name} is waiting to join";
            return JoinDecision.Do(JoinStep.Of(MembershipChangeKind.Remove, joining, statement, cause));
        }

        if ((obstacle ?? FindLearnerInTheWay(cluster, others)) is { } reason)
        {
            return JoinDecision.Wait(reason);
        }

        MemberRecord learner = RecordOf(RowOf(applicant)) with { IsLearner = true };
        if (old is null)
        {
            string room = $"it declares {applicant.Size} members, and the cluster has {cluster.Counted().Length}";
            return JoinDecision.Do(JoinStep.Of(MembershipChangeKind.Add, learner, $"{learner.Name} is added as a learner", room));
        }

        const string Lost = "it came back with an empty data directory, so its old membership is removed";
        return JoinDecision.Do(
            JoinStep.Of(MembershipChangeKind.Remove, old, $"{learner.Name} is replaced", Lost),
            JoinStep.Of(MembershipChangeKind.Add, learner,
                $"{learner.Name} is added as a learner, replacing the member that lost its data"));
    }

    public static JoinDecision Promote(ClusterReport cluster)
    {
        MemberReport? ready = cluster.Members.FirstOrDefault(report =>
            report is { IsAnswering: true, Member.IsLearner: true } && HasJoinedByItself(report.Member) && report.CaughtUp >= JoinTimes.CaughtUp);
        if (ready is null || cluster.LiveVoters + 1 < Quorum(cluster.Voters + 1))
        {
            return JoinDecision.None;
        }

        // As a voter it would count for the quorum, and soon be unable to store entries.
        if (ready.Standing is { LacksSpace: true })
        {
            return JoinDecision.Wait(JoinReasons.LacksSpace(ready.Member));
        }

        string statement = $"{ready.Member.NameOrId()} is promoted to a voter";
        string cause = $"it has been caught up for {JoinTimes.CaughtUp.TotalSeconds:0} seconds";
        return JoinDecision.Do(JoinStep.Of(MembershipChangeKind.Promote, ready.Member, statement, cause));
    }

    /// <summary>Enters the new URLs of a member, unless the table still has them for another one.</summary>
    public static JoinDecision Move(ClusterReport cluster)
    {
        foreach (MemberReport report in cluster.Members)
        {
            if (report.NewUrls is { } urls && !cluster.Members.Any(other => other != report && ShareUrl(other.Member.PeerUrls, urls)))
            {
                MemberRecord moved = report.Member with { PeerUrls = urls };
                string cause = $"it answers at {string.Join(',', urls)}";
                return JoinDecision.Do(JoinStep.Of(MembershipChangeKind.Update, moved, $"{moved.NameOrId()} has moved", cause));
            }
        }

        return JoinDecision.None;
    }

    /// <summary>Removes one member if the declared size was lowered, or explains why the cluster has another size.</summary>
    public static JoinDecision Resize(ClusterReport cluster)
    {
        MemberReport[] counted = cluster.Counted();
        MemberReport[] running = [.. counted.Where(report => report.IsAnswering || report.Standing is not null)];
        if (running.Any(report => report.Size != cluster.Size))
        {
            return JoinDecision.Wait(JoinReasons.SizesDiffer(running, counted.Length));
        }

        if (counted.Length <= cluster.Size)
        {
            return counted.Length == cluster.Size ? JoinDecision.None : JoinDecision.Wait(JoinReasons.Missing(counted.Length, cluster.Size));
        }

        // While a cluster grows, its old members still declare the old size. If the new members then stop, only this mark tells that from shrinking.
        var loweredIds = running.SelectMany(report => report.Standing!.LoweredIds).ToHashSet();
        MemberReport[] mayLeave = [.. counted.Where(report => loweredIds.Contains(report.Member.Id) || (report.IsAnswering && loweredIds.Count > 0))];
        return Shrink(cluster, counted, mayLeave);
    }

    private static JoinDecision Shrink(ClusterReport cluster, MemberReport[] counted, MemberReport[] mayLeave)
    {
        MemberReport[] staying = counted[..cluster.Size];

        // Silent members leave first, since that strengthens the quorum, and the leader last.
        MemberReport? next = counted[cluster.Size..]
            .Intersect(mayLeave)
            .Reverse()
            .OrderBy(report => (report.IsAnswering, report.Member.Id == cluster.LeaderId))
            .FirstOrDefault();
        if (next is null)
        {
            return JoinDecision.Wait(JoinReasons.NotLowered(counted.Length, cluster.Size));
        }

        MemberRecord[] awaited = [.. staying.Where(report => !report.IsAnswering).Select(report => report.Member)];
        if (awaited.Length > 0)
        {
            return JoinDecision.Wait(JoinReasons.ShrinkingWaits(cluster.Size, awaited));
        }

        int leaving = next.Member.IsLearner ? 0 : 1;
        int liveVoters = cluster.LiveVoters - (next.IsAnswering ? leaving : 0);
        bool keepsQuorum = liveVoters >= Quorum(cluster.Voters - leaving);
        bool isDue = next.IsAnswering || next.Silence >= JoinTimes.Silence;
        if (!keepsQuorum || !isDue || staying.Any(report => report.Member.IsLearner))
        {
            return JoinDecision.Wait(JoinReasons.Shrinking(cluster.Size));
        }

        string name = next.Member.NameOrId();
        string reason = $"--cluster-size was lowered to {cluster.Size}";
        return JoinDecision.Do(next.Member.Id == cluster.LeaderId
            ? JoinStep.HandOver(staying[0].Member.Id, $"{name} hands leadership over before it leaves", reason)
            : JoinStep.Of(MembershipChangeKind.Remove, next.Member, $"{name} is removed", reason));
    }

    /// <summary>The applicant's size counts: when a cluster grows, the new members are the first to declare the new size.</summary>
    private static JoinReason? FindObstacleToAdd(ClusterReport cluster, JoinStanding applicant, MemberRecord[] members)
    {
        // A learner that went silent holds no place, since it gives way to an applicant.
        MemberReport[] counted = [.. cluster.Counted().Where(report => !report.Member.IsLearner || report.Silence < JoinTimes.Silence)];

        // A replacement was interrupted while the cluster shrinks: the place belongs to the applicant, not to a member with a later name.
        bool isShrinking = counted.Any(report => report.Standing is { LoweredIds.Count: > 0 });
        string key = NameOrder.KeyOf(applicant.Name);
        if (counted.Count(report => !isShrinking || string.CompareOrdinal(NameOrder.KeyOf(report.Member.Name), key) < 0) >= applicant.Size)
        {
            return JoinReasons.Full(counted.Length, applicant.Size);
        }

        return members.FirstOrDefault(member => ShareUrl(member.PeerUrls, applicant.PeerUrls)) is { } holder ? JoinReasons.UrlInUse(holder) : null;
    }

    private static JoinReason? FindObstacleToReplace(ClusterReport cluster, JoinStanding applicant, MemberReport old)
    {
        if (old.Member.IsLearner && !HasJoinedByItself(old.Member))
        {
            return JoinReasons.ForeignLearner(old.Member);
        }

        if (old.IsAnswering || old.Standing is not null)
        {
            return JoinReasons.NameInUse(old.Member.NameOrId(), old.Member.PeerUrls);
        }

        MemberReport[] counted = cluster.Counted();
        if (applicant.Size == cluster.Size && Array.IndexOf(counted, old) >= cluster.Size)
        {
            return JoinReasons.Full(counted.Length, applicant.Size);
        }

        // A member that answers elsewhere gives the URL up as soon as its row is updated. A silent one would keep the applicant out.
        if (cluster.Members.FirstOrDefault(other => other != old && other.NewUrls is null && ShareUrl(other.Member.PeerUrls, applicant.PeerUrls)) is { } holder)
        {
            return JoinReasons.UrlInUse(holder.Member);
        }

        if (cluster.LiveVoters < Quorum(cluster.Voters))
        {
            return JoinReasons.TooFewVoters(cluster.LiveVoters, cluster.Voters);
        }

        return old.Silence < JoinTimes.Silence ? JoinReasons.AwaitsSilence(old.Member) : null;
    }

    private static JoinReason? FindLearnerInTheWay(ClusterReport cluster, MemberRecord[] others)
    {
        MemberRecord[] learners = [.. others.Where(member => member.IsLearner)];
        if (learners.FirstOrDefault(HasJoinedByItself) is { } joining)
        {
            return JoinReasons.OneAtATime(joining, cluster.Of(joining).Silence < JoinTimes.Silence);
        }

        return learners.Length >= cluster.MaxLearners ? JoinReasons.ForeignLearner(learners[0]) : null;
    }

    public static int Quorum(int voters) => (voters / 2) + 1;
}
