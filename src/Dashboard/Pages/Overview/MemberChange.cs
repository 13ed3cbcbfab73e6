using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>
/// The removal of a member, the arrival of a member, or both under one name. Each part is the first report of that change in the history.
/// </summary>
/// <param name="Learner">The addition as a learner.</param>
/// <param name="Voter">The promotion, or after a removal also the addition as a voter.</param>
internal sealed record MemberChange(string Name, ClusterEvent? Removal, ClusterEvent? Learner, ClusterEvent? Voter)
{
    /// <summary>A member that is added later than this after the removal of its name is an incident of its own.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    /// <summary>The leader reports a step at most this long after the change is applied.</summary>
    private static readonly TimeSpan StepDelay = TimeSpan.FromSeconds(5);

    public ClusterEvent? Arrival => Learner ?? Voter;

    public DateTimeOffset At => (Voter ?? Learner ?? Removal)!.At;

    public bool IsReplacement => Removal is not null && Arrival is not null;

    /// <summary>A member is called replaced only when its successor votes.</summary>
    public string Text => (Removal, Learner, Voter) switch
    {
        (not null, _, not null) => $"Member {Name} was replaced",
        (not null, not null, _) => $"Member {Name} was removed, and added again as a learner",
        (not null, _, _) => $"Member {Name} was removed",
        (_, _, null) => $"Member {Name} was added as a learner",
        _ => $"Member {Name} was added, and promoted to a voter",
    };

    /// <summary>Why the leader has removed the member; empty for a removal by a user, and if the leader's event is not kept.</summary>
    public string Reason { get; private init; } = "";

    /// <summary>The events that this change stands for.</summary>
    public IReadOnlyList<ClusterEvent> Events { get; private init; } = [];

    private DateTimeOffset From => (Removal ?? Arrival)!.At;

    /// <param name="events">The events of all members on the clock of the serving node, oldest first.</param>
    public static List<MemberChange> Read(ClusterView view, ClusterEvent[] events)
    {
        List<MemberChange> changes = [];
        IEnumerable<ClusterEvent> reports = events
            .Where(item => IsChange(item) && !MemberPeriod.IsCatchingUp(item, events))
            .DistinctBy(item => (item.OtherMemberId, item.Kind, item.Detail));
        foreach (ClusterEvent item in reports)
        {
            string name = MemberNames.Of(view, item.OtherMemberId);
            bool isLearner = item.Detail?.Step == MemberStep.Learner;
            bool IsVacancy(MemberChange change) => change is { Arrival: null, Removal: { } removal }
                && change.Name == name && removal.OtherMemberId != item.OtherMemberId && item.At - removal.At <= MaxPause;
            int earlier = changes.FindLastIndex(change => change.Arrival?.OtherMemberId == item.OtherMemberId || IsVacancy(change));
            if (item.Kind == ClusterEventKind.MemberRemoved)
            {
                changes.Add(new MemberChange(name, item, null, null));
            }
            else if (earlier >= 0)
            {
                changes[earlier] = isLearner ? changes[earlier] with { Learner = item } : changes[earlier] with { Voter = item };
            }
            else if (isLearner)
            {
                changes.Add(new MemberChange(name, null, item, null));
            }
        }

        return [.. changes.Select(change => change.WithEvents(events))];
    }

    /// <summary>Whether this start is the first one of the new member.</summary>
    public bool IsFirstStart(Outage outage, IEnumerable<Outage> all) =>
        outage.Until <= At + MaxPause && outage == all.FirstOrDefault(other => other.HasStarted && other.Member == Arrival?.OtherMemberId);

    /// <summary>Whether the old member had this outage when it was removed.</summary>
    public bool EndsWithRemoval(Outage outage) =>
        Removal is { } removal && outage.Member == removal.OtherMemberId && outage.Overlaps(removal.At, removal.At);

    /// <summary>A change of URLs has the kind of an addition too.</summary>
    private static bool IsChange(ClusterEvent item) =>
        item.Kind == ClusterEventKind.MemberRemoved || item.Detail?.Step is MemberStep.Learner or MemberStep.Voter;

    private MemberChange WithEvents(ClusterEvent[] events)
    {
        ClusterEvent? step = Array.Find(
            events, item => item.Kind == ClusterEventKind.JoinStep && IsAbout(item, Removal) && IsNear(item, Removal));

        // The reason names the damage. Without one, the report of the damage keeps its own line.
        bool IsDamage(ClusterEvent item) => item.Kind == ClusterEventKind.DamageFound
            && item.MemberId == Removal?.OtherMemberId && step?.Detail?.Step == MemberStep.DamageRemoval;
        ClusterEvent[] parts = Array.FindAll(events, item => item == step || IsDamage(item) || IsPart(item));
        return this with { Reason = step?.Detail?.Cause ?? "", Events = parts };
    }

    private bool IsPart(ClusterEvent item)
    {
        bool isOfSuccessor = item.MemberId == Arrival?.OtherMemberId && item.At <= (Voter is null ? At + MaxPause : At);
        return item.Kind switch
        {
            ClusterEventKind.MemberRemoved => IsAbout(item, Removal),
            ClusterEventKind.MemberAdded => IsAbout(item, Arrival) && IsChange(item),
            ClusterEventKind.SnapshotInstalled => isOfSuccessor,
            ClusterEventKind.JoinStep when item.Detail?.Step == MemberStep.Handover =>
                item.MemberId == Removal?.OtherMemberId && From - item.At <= MaxPause,
            ClusterEventKind.JoinStep when item.OtherMemberId == 0 => isOfSuccessor,
            ClusterEventKind.JoinStep => IsAbout(item, Arrival) && (IsNear(item, Learner) || IsNear(item, Voter)),

            // A wait that has ended with this change. A process that waits has no ID yet.
            ClusterEventKind.JoinWaits when item.OtherMemberId == 0 =>
                item.Detail?.Name == Name && item.At <= Arrival?.At && From - item.At <= MaxPause,
            ClusterEventKind.JoinWaits => IsAbout(item, Removal),
            _ => false,
        };
    }

    private static bool IsAbout(ClusterEvent item, ClusterEvent? change) => item.OtherMemberId == change?.OtherMemberId;

    private static bool IsNear(ClusterEvent item, ClusterEvent? change) => (item.At - change?.At)?.Duration() <= StepDelay;
}
