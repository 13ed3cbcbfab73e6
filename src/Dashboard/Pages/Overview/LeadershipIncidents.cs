using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Pages.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>Makes incidents of elections and outages. An outage or a start that caused an election is one incident with it.</summary>
internal sealed class LeadershipIncidents
{
    /// <summary>Outages that begin and end this close together have one cause, such as a cut that isolates the serving node.</summary>
    private static readonly TimeSpan SameCause = TimeSpan.FromSeconds(5);

    /// <summary>The largest distance between the loss or start of a member and the election that follows from it.</summary>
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
    public static List<Incident> Of(ClusterView view, IReadOnlyList<ClusterEvent> events, DateTimeOffset now)
    {
        // A removed member has no outage, and a member that answers has none that lasts.
        bool IsReal(Outage outage) => outage.Until is not null || view.Members.Any(member => member.MemberId == outage.Member && !member.Reachable);
        LeadershipIncidents reader = new(view, Outage.Read(events, view.ServingMemberId).FindAll(IsReal));
        List<Incident> incidents = [.. ElectionHistoryReader.Read(view, view.RecentEvents, now).Elections.Select(reader.IncidentOf).OfType<Incident>()];
        while (reader._untold.Count > 0)
        {
            Outage first = reader._untold[0];
            incidents.Add(new Incident(first.At, WeightOf(first), reader.Tell(first)));
        }

        return incidents;
    }

    private Incident? IncidentOf(Election election)
    {
        Incident? incident = election.Outcome switch
        {
            ElectionOutcome.Elected => ElectedOf(election, election.After!),
            ElectionOutcome.Open => new Incident(election.From, IncidentWeight.Bad, "There is no leader"),
            _ when election.Events.LastOrDefault(item => item.Kind == ClusterEventKind.TransferAborted) is { } aborted =>
                new Incident(aborted.At, IncidentWeight.Warn, aborted.Text),
            ElectionOutcome.Refused when !_outages.Exists(outage => outage.Overlaps(election.From - SameCause, election.Until + SameCause)) =>
                new Incident(election.From, IncidentWeight.Warn, new ElectionStory(NameOf, 0).Title(election)),
            _ => null,
        };
        return incident is null ? null : incident with { Link = ElectionsAddress.Default.For(election).Link };
    }

    private Incident ElectedOf(Election election, LeaderTerm after)
    {
        string leader = NameOf(after.Leader);
        LeaderTerm? before = election.Before;
        Outage? loss = before?.Until is { } end
            ? _untold.Find(outage => outage is { From: not null } && outage.Overlaps(end, end + ElectionDelay)
                && (outage.Member == before.Leader || before.Leader == _view.ServingMemberId))
            : null;
        if (election.Rounds.LastOrDefault(round => round.Term == after.Term)?.Start is { Reason: ClusterEventReason.Transfer } transfer)
        {
            string old = NameOf(transfer.OtherMemberId);
            bool isSlow = election.Events.Any(item => item.Kind == ClusterEventKind.SlowDiskHandover);
            string note = isSlow ? $"the disk of {old} is slow" : loss is { WasStopped: true } ? Tell(loss) : "";
            return new Incident(after.From, isSlow ? IncidentWeight.Warn : IncidentWeight.Plain, $"{old} handed leadership to {leader}") { Note = note };
        }

        Outage? start = _untold.FindLast(outage => outage.HasStarted && outage.Until <= after.From && after.From - outage.Until <= ElectionDelay
            && !(before?.Until > outage.Until));
        if (start is not null && (loss is null || loss.Until <= after.From))
        {
            return new Incident(after.From, IncidentWeight.Plain, Tell(start)) { Note = _view.Members.Count > 1 ? $"{leader} became leader" : "" };
        }

        string text = before is null ? $"{leader} became leader"
            : before.Leader == after.Leader ? $"{leader} became leader again"
            : $"{leader} replaced {NameOf(before.Leader)} as leader";
        string?[] notes = [election.Gap is { } gap ? $"no leader for {Units.Span(gap)}" : null, loss is null ? null : Tell(loss)];
        IncidentWeight weight = before is null ? IncidentWeight.Plain : loss is { Until: null } ? IncidentWeight.Bad : IncidentWeight.Warn;
        return new Incident(after.From, weight, text) { Note = string.Join(" · ", notes.OfType<string>()) };
    }

    /// <summary>Describes an outage together with those that have the same cause, and takes them from the list.</summary>
    private string Tell(Outage outage)
    {
        bool IsNear(DateTimeOffset? first, DateTimeOffset? second) => first == second || (first - second)?.Duration() <= SameCause;
        Outage[] together = [.. _untold
            .Where(other => other.HasStarted == outage.HasStarted && IsNear(other.From, outage.From) && IsNear(other.Until, outage.Until))
            .OrderBy(other => other != outage)
            .DistinctBy(other => other.Member)];
        _untold.RemoveAll(together.Contains);
        string names = MemberNames.Join(together.Select(other => NameOf(other.Member)).Order(StringComparer.Ordinal));
        return (outage.Until - outage.From) switch
        {
            null when outage.HasStarted => $"{names} started",
            null => $"{names} {(together.Length == 1 ? "is" : "are")} {(outage.WasStopped ? "stopped" : "unreachable")}",
            { } length when outage.HasStarted => $"{names} restarted after {Units.Span(length)}",
            { } length => $"{names} {(together.Length == 1 ? "was" : "were")} unreachable for {Units.Span(length)}",
        };
    }

    private static IncidentWeight WeightOf(Outage outage) => outage switch
    {
        { Until: null } => IncidentWeight.Bad,
        { From: null } or { WasStopped: true } => IncidentWeight.Plain,
        _ => IncidentWeight.Warn,
    };

    private string NameOf(ulong member) => MemberNames.Of(_view, member);
}
