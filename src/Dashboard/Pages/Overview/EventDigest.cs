using System.Runtime.CompilerServices;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>Makes one line of each incident, however many members report it in however many events. Leaves out routine events.</summary>
internal static class EventDigest
{
    /// <summary>If the pause between equal events is longer than this, they are two incidents.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    /// <summary>Slow syncs of several members share a line, which has one time, only if the last ones of each are this close.</summary>
    private static readonly TimeSpan SameSlowness = TimeSpan.FromSeconds(10);

    // All pages get the same list until there is a new event, and each renders several times a second.
    private static readonly ConditionalWeakTable<IReadOnlyList<ClusterEvent>, Digest> Digests = [];

    /// <summary>The incidents, newest first.</summary>
    public static IReadOnlyList<Incident> Important(ClusterView view, DateTimeOffset now)
    {
        string members = $"{view.FindLeader()?.MemberId} {string.Join(' ', view.Members.Select(member => (member.Name, member.Reachable)))}";
        if (!Digests.TryGetValue(view.RecentEvents, out Digest? digest) || digest.Members != members)
        {
            ClusterEvent[] events = [.. ElectionHistoryReader.InServingTime(view, view.RecentEvents).Order(EventOrder.Instance)];
            List<MemberChange> changes = MemberChange.Read(view, events);
            IEnumerable<Incident> incidents = LeadershipIncidents.Of(view, events, changes, now)
                .Concat(OtherIncidents(view, events, [.. changes.SelectMany(change => change.Events)]));
            digest = new Digest(members, [.. WithLabels(view, incidents).OrderByDescending(incident => incident.At)]);
            Digests.AddOrUpdate(view.RecentEvents, digest);
        }

        return digest.Incidents;
    }

    /// <summary>Each event as a line of its own, newest first.</summary>
    public static IEnumerable<Incident> All(ClusterView view) =>
        WithLabels(view, view.RecentEvents.Reverse().Select(item => IncidentOf(view, [item])));

    private static IEnumerable<Incident> WithLabels(ClusterView view, IEnumerable<Incident> incidents)
    {
        LabelledText labelled = new(view);
        return incidents.Select(incident => incident with { Text = labelled.Of(incident.Text), Note = labelled.Of(incident.Note) });
    }

    private static IEnumerable<Incident> OtherIncidents(ClusterView view, ClusterEvent[] events, HashSet<ClusterEvent> told)
    {
        List<List<ClusterEvent>> groups = [];
        Dictionary<Sameness, List<ClusterEvent>> lastGroups = [];
        bool IsNews(ClusterEvent item) => !item.IsElection && !IsRoutine(item.Kind) && !RepeatsStart(item)
            && !(item.IsMembership && MemberPeriod.IsCatchingUp(item, events));
        foreach (ClusterEvent item in events.Where(item => !told.Contains(item) && IsNews(item)))
        {
            Sameness key = SamenessOf(item);
            if (!lastGroups.TryGetValue(key, out List<ClusterEvent>? group) || item.At - group[^1].At >= MaxPause)
            {
                lastGroups[key] = group = [];
                groups.Add(group);
            }

            group.Add(item);
        }

        return JoinSlowSyncs(groups)
            .Select(group => group[0].IsMembership ? IncidentOf(view, group[..1]) with { Note = "" } : IncidentOf(view, group));
    }

    /// <summary>A busy machine or disk can slow several members at once.</summary>
    private static IEnumerable<List<ClusterEvent>> JoinSlowSyncs(List<List<ClusterEvent>> groups)
    {
        ILookup<bool, List<ClusterEvent>> bySlowness = groups.ToLookup(group => group[0].Kind == ClusterEventKind.SlowSync);
        List<List<ClusterEvent>> joined = [];
        foreach (List<ClusterEvent> group in bySlowness[true].OrderByDescending(group => group[^1].At))
        {
            if (joined is [.., var newer] && newer[^1].At - group[^1].At <= SameSlowness)
            {
                newer.InsertRange(0, group);
            }
            else
            {
                joined.Add(group);
            }
        }

        return bySlowness[false].Concat(joined);
    }

    /// <summary>A member's own report that it bootstraps or enters the cluster.</summary>
    private static bool RepeatsStart(ClusterEvent item) => item is { Kind: ClusterEventKind.JoinStep, OtherMemberId: 0 };

    private static Sameness SamenessOf(ClusterEvent item) => item switch
    {
        // Each says how much it has freed.
        { Kind: ClusterEventKind.Defragmented } => new(item.Kind, item.MemberId, 0, null, item.Text),

        // All members report a change of the membership, and the next leader may repeat a wait or a step of its predecessor.
        { IsMembership: true }
            or { Kind: ClusterEventKind.JoinWaits }
            or { Kind: ClusterEventKind.JoinStep, Detail.Step: not MemberStep.Handover } =>
            new(item.Kind, 0, item.OtherMemberId, item.Detail),
        _ => new(item.Kind, item.MemberId, item.OtherMemberId, item.Detail),
    };

    /// <param name="group">Equal events, with the newest one last.</param>
    private static Incident IncidentOf(ClusterView view, List<ClusterEvent> group)
    {
        ClusterEvent item = group[^1];

        // An event names a member by its ID when its name was not known yet.
        string text = item.OtherMemberId == 0
            ? item.Text
            : item.Text.Replace($" {Units.MemberId(item.OtherMemberId)} ", $" {MemberNames.Of(view, item.OtherMemberId)} ", StringComparison.Ordinal);
        string members = MemberNames.Join(group.Select(other => MemberNames.Of(view, other.MemberId)).Distinct().Order(StringComparer.Ordinal));
        bool needsMembers = view.Members.Count > 1 && !text.Contains(members, StringComparison.Ordinal);
        string?[] notes = [needsMembers ? $"on {members}" : null, group.Count > 1 ? $"{group.Count} times" : null];
        return new Incident(item.At, WeightOf(item.Kind), text)
        {
            Note = string.Join(" · ", notes.OfType<string>()),
            IsForRoot = item.Kind is ClusterEventKind.BackupSaved or ClusterEventKind.BackupFailed,
        };
    }

    /// <summary>Whether events of this kind happen in a healthy cluster.</summary>
    private static bool IsRoutine(ClusterEventKind kind) => kind is
        ClusterEventKind.SegmentCut or ClusterEventKind.SegmentRecycled or ClusterEventKind.CheckpointTaken or ClusterEventKind.Compaction
        or ClusterEventKind.LeaseExpired or ClusterEventKind.BackupSaved or ClusterEventKind.SnapshotTaken or ClusterEventKind.ProgressChanged;

    private static IncidentWeight WeightOf(ClusterEventKind kind) => kind switch
    {
        ClusterEventKind.AlarmRaised or ClusterEventKind.PeerUnreachable or ClusterEventKind.DamageFound or ClusterEventKind.PeerEnded => IncidentWeight.Bad,
        ClusterEventKind.QuotaNearlyFull or ClusterEventKind.SlowSync or ClusterEventKind.SlowDiskHandover or ClusterEventKind.SlowWatcher
            or ClusterEventKind.LeaderLost or ClusterEventKind.SteppedDown or ClusterEventKind.TransferAborted
            or ClusterEventKind.EventsLeftOut or ClusterEventKind.BackupFailed or ClusterEventKind.Resigned => IncidentWeight.Warn,
        ClusterEventKind.LeaderElected or ClusterEventKind.PeerReachable or ClusterEventKind.AlarmDisarmed or ClusterEventKind.Defragmented =>
            IncidentWeight.Good,
        _ => IncidentWeight.Plain,
    };

    /// <summary>What the events of one line have in common.</summary>
    /// <param name="Reporter">0 if any member may report them.</param>
    private readonly record struct Sameness(ClusterEventKind Kind, ulong Reporter, ulong OtherMemberId, EventDetail? Detail, string Text = "");

    /// <param name="Members">The parts of the view that the incidents depend on.</param>
    private sealed record Digest(string Members, IReadOnlyList<Incident> Incidents);
}

/// <summary>A line in the list of events.</summary>
public sealed record Incident(DateTimeOffset At, IncidentWeight Weight, string Text)
{
    /// <summary>The cause or the effect in a few words; empty for none.</summary>
    public string Note { get; init; } = "";

    /// <summary>True if the text has details that other users must not see.</summary>
    public bool IsForRoot { get; init; }

    /// <summary>True for an election that has produced a leader, or is still open.</summary>
    public bool IsElection { get; init; }

    /// <summary>The page with details; null for none.</summary>
    public string? Link { get; init; }
}

public enum IncidentWeight
{
    Plain,
    Good,
    Warn,
    Bad,
}
