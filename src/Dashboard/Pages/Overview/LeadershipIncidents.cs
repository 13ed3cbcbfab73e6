using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>
/// Makes incidents of elections, changes of the members, and outages. An outage or a start that belongs to an election or a change is
/// one incident with it.
/// </summary>
internal sealed class LeadershipIncidents
{
    /// <summary>Outages that begin and end this close together have one cause. An outage is noticed within this time.</summary>
    private static readonly TimeSpan SameCause = TimeSpan.FromSeconds(5);

    /// <summary>The largest distance between the start of a member and the election that follows from it.</summary>
    private static readonly TimeSpan ElectionDelay = TimeSpan.FromSeconds(15);

    private readonly ClusterView _view;
    private readonly List<Outage> _outages;
    private readonly List<Outage> _untold;

    private LeadershipIncidents(ClusterView view, List<Outage> outages)
    {
        _view = view;
        _outages = outages;
        _untold = [.. outages];
    }

    /// <param name="events">The events of all members on the clock of the serving node, oldest first.</param>
    public static List<Incident> Of(ClusterView view, ClusterEvent[] events, List<MemberChange> changes, DateTimeOffset now)
    {
        ElectionHistory history = ElectionHistoryReader.Read(view, view.RecentEvents, now);
        LeadershipIncidents reader = new(view, OutageReader.Read(view, events, history.Periods, now));
        List<Incident> incidents = [.. history.Elections.Select(reader.IncidentOf).OfType<Incident>()];
        incidents.AddRange(changes.Select(reader.IncidentOf));
        while (reader._untold.Count > 0)
        {
            Outage first = reader._untold[0];
            incidents.Add(new Incident(first.At, WeightOf(first), reader.Tell(first)));
        }

        return incidents;
    }

    private Incident? IncidentOf(Election election)
    {
        string candidates = NamesOf(election.Rounds.Select(round => round.Candidate));
        Incident? incident = election.Outcome switch
        {
            ElectionOutcome.Elected => ElectedOf(election, election.After!),
            ElectionOutcome.Open => new Incident(election.From, IncidentWeight.Bad, DescribeNoLeader()) { Note = election.CauseText },
            _ when election.Events.LastOrDefault(item => item.Kind == ClusterEventKind.TransferAborted) is { } aborted =>
                new Incident(aborted.At, IncidentWeight.Warn, aborted.Text),
            ElectionOutcome.Refused when !_outages.Exists(outage => outage.Overlaps(election.From - SameCause, election.Until + SameCause)) =>
                new Incident(election.From, IncidentWeight.Warn, $"{candidates} asked for votes without success"),
            _ => null,
        };
        bool isElection = election.Outcome is ElectionOutcome.Elected or ElectionOutcome.Open;
        return incident is null ? null : incident with { Link = ElectionsAddress.Default.For(election).Link, IsElection = isElection };
    }

    private Incident IncidentOf(MemberChange change)
    {
        _untold.RemoveAll(outage => change.IsFirstStart(outage, _outages));
        Outage? loss = change.IsReplacement ? _untold.Find(change.EndsWithRemoval) : null;
        string[] notes = [loss is null ? "" : Tell(loss), change.Reason.Length > 0 ? $"because {change.Reason}" : ""];
        IncidentWeight weight = change.IsReplacement ? IncidentWeight.Warn : IncidentWeight.Plain;
        return new Incident(change.At, weight, change.Text) { Note = string.Join(" · ", notes.Where(note => note.Length > 0)) };
    }

    /// <summary>The members that the serving node does not reach may have a leader.</summary>
    private string DescribeNoLeader() =>
        ClusterSummary.Of(_view).TolerableFailures < 0 ? MemberNames.Sentence($"{NameOf(_view.ServingMemberId)} knows no leader") : "There is no leader";

    private Incident ElectedOf(Election election, LeaderTerm after)
    {
        string leader = NameOf(after.Leader);
        LeaderTerm? before = election.Before;
        Outage? loss = before?.Until is { } end
            ? _untold.Find(outage => outage is { From: not null } && outage.Member == before.Leader && outage.Overlaps(end, end + SameCause))
            : null;
        if (election.Rounds.LastOrDefault(round => round.Term == after.Term)?.Start is { Reason: ClusterEventReason.Transfer } transfer)
        {
            bool isSlow = election.Cause == ElectionCause.SlowDisk;
            string note = isSlow || election.Cause == ElectionCause.Distance ? election.CauseText
                : loss is { Kind: OutageKind.Stopped } ? Tell(loss) : "";
            string handover = $"{NameOf(transfer.OtherMemberId)} handed leadership to {leader}";
            return new Incident(after.From, isSlow ? IncidentWeight.Warn : IncidentWeight.Plain, handover) { Note = note };
        }

        Outage? start = _untold.FindLast(outage => outage.HasStarted && outage.Until <= after.From && after.From - outage.Until <= ElectionDelay
            && !(before?.Until > outage.Until));
        if (start is not null && (loss is null || loss.Until <= after.From))
        {
            // The downtime of a single member is its time without a leader.
            (IncidentWeight startWeight, string note) = election switch
            {
                { Members.Count: <= 1 } => (IncidentWeight.Plain, ""),
                { Gap: { } outage } => (IncidentWeight.Warn, $"no leader for {Units.Span(outage)} · {leader} became leader"),
                _ => (IncidentWeight.Plain, $"{leader} became leader"),
            };
            return new Incident(after.From, startWeight, Tell(start)) { Note = note };
        }

        string text = before is null ? $"{leader} became leader"
            : before.Leader == after.Leader ? $"{leader} became leader again"
            : $"{leader} replaced {NameOf(before.Leader)} as leader";

        // The outage of a silent leader says more than its silence.
        bool isCauseTold = loss is not null && election.Cause is ElectionCause.Silence or ElectionCause.QuorumLost;
        string[] notes =
        [
            election.Gap is { } gap ? $"no leader for {Units.Span(gap)}" : "",
            isCauseTold ? "" : election.CauseText,
            loss is null ? "" : Tell(loss),
        ];
        IncidentWeight weight = before is null || election.Cause == ElectionCause.LeaderRemoved ? IncidentWeight.Plain
            : loss is { Until: null } ? IncidentWeight.Bad
            : IncidentWeight.Warn;
        return new Incident(after.From, weight, MemberNames.Sentence(text)) { Note = string.Join(" · ", notes.Where(note => note.Length > 0)) };
    }

    /// <summary>Describes an outage together with those that have the same cause, and takes them from the list.</summary>
    private string Tell(Outage outage)
    {
        List<Outage> together = [outage];
        IEnumerable<Outage> alike = _untold.Where(other => HaveOneCause(outage, other)).OrderBy(other => other != outage)
            .DistinctBy(other => outage.Kind == OutageKind.LostLinks ? other.Others[0] : other.Member);
        foreach (Outage other in alike.Where(other => other != outage))
        {
            // Members that were restarted one after another must not read as down together.
            if (together.TrueForAll(told => !(told.Until <= other.From) && !(other.Until <= told.From)))
            {
                together.Add(other);
            }
        }

        _untold.RemoveAll(together.Contains);
        string names = NamesOf(together.Select(other => other.Member));
        string others = NamesOf(together.SelectMany(other => other.Others));
        string state = outage.Kind switch { OutageKind.Stopped => "stopped", OutageKind.CutOff => "cut off", _ => "unreachable" };
        string? length = outage.Until - outage.From is { } span ? Units.Span(span) : null;
        return MemberNames.Sentence((outage, length) switch
        {
            ({ HasStarted: true }, null) => $"{names} {(together.TrueForAll(other => other.HasRun) ? "restarted" : "started")}",
            ({ HasStarted: true }, _) => $"{names} {(together.Count == 1 ? "was" : "were")} down for {length}",
            ({ Kind: OutageKind.LostLinks }, null) => $"{names} cannot reach {others}",
            ({ Kind: OutageKind.LostLinks }, _) => $"{names} could not reach {others} for {length}",
            ({ Kind: OutageKind.BrokenLink }, null) => $"{names} and {others} cannot reach each other",
            ({ Kind: OutageKind.BrokenLink }, _) => $"{names} and {others} could not reach each other for {length}",
            (_, null) => $"{names} {(together.Count == 1 ? "is" : "are")} {state}",
            _ => $"{names} {(together.Count == 1 ? "was" : "were")} {state} for {length}",
        });
    }

    private static bool HaveOneCause(Outage outage, Outage other)
    {
        static bool IsNear(DateTimeOffset? first, DateTimeOffset? second) => first == second || (first - second)?.Duration() <= SameCause;
        return IsNear(other.From, outage.From) && IsNear(other.Until, outage.Until) && outage switch
        {
            { HasStarted: true } => other.HasStarted,
            { Kind: OutageKind.LostLinks } => other.Kind == outage.Kind && other.Member == outage.Member,
            { Kind: OutageKind.BrokenLink } => other == outage,
            _ => other.Kind == outage.Kind && !other.HasStarted,
        };
    }

    private static IncidentWeight WeightOf(Outage outage) => outage switch
    {
        { Until: null } => IncidentWeight.Bad,
        { From: null } or { Kind: OutageKind.Stopped } => IncidentWeight.Plain,
        _ => IncidentWeight.Warn,
    };

    private string NamesOf(IEnumerable<ulong> members) => MemberNames.Join(members.Distinct().Select(NameOf).Order(StringComparer.Ordinal));

    private string NameOf(ulong member) => MemberNames.InSentence(_view, member);
}
