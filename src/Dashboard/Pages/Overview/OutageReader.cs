using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>
/// Finds outages in the starts and stops of all members, and in what each one reports on the others. A member that is cut off misses all others, and they miss
/// only that one. So a lost link counts against the end that has lost more links. The reports of the serving node weigh no more than any others.
/// </summary>
internal sealed class OutageReader
{
    /// <summary>Members notice one failure within this time of each other.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(4);

    /// <summary>The others reach a member at the latest this long after its start.</summary>
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(5);

    private readonly ClusterView _view;
    private readonly ClusterEvent[] _events;
    private readonly IReadOnlyList<MemberPeriod> _periods;

    private OutageReader(ClusterView view, ClusterEvent[] events, IReadOnlyList<MemberPeriod> periods)
    {
        _view = view;
        _events = events;
        _periods = periods;
    }

    /// <summary>Returns the outages, oldest first.</summary>
    /// <param name="events">The events of all members on the clock of the serving node, oldest first.</param>
    public static List<Outage> Read(ClusterView view, ClusterEvent[] events, IReadOnlyList<MemberPeriod> periods, DateTimeOffset now)
    {
        OutageReader reader = new(view, Array.FindAll(events, item => item.IsHistory), periods);
        List<Miss> misses = [.. reader.ReadMisses()];
        List<Outage> downtimes = [.. periods.SelectMany(period => reader.ReadDowntimes(period, misses))];
        foreach (Outage downtime in downtimes)
        {
            misses = [.. misses.SelectMany(miss => Without(miss, downtime, now))];
        }

        return [.. downtimes.Concat(reader.ReadLostContacts(misses)).OrderBy(outage => outage.At).ThenBy(outage => outage.Member)];
    }

    private IEnumerable<Miss> ReadMisses()
    {
        IEnumerable<ClusterEvent> reports = _events.Where(item => item.Kind is ClusterEventKind.PeerUnreachable or ClusterEventKind.PeerReachable);
        foreach (ClusterEvent[] link in reports.GroupBy(item => (item.MemberId, item.Epoch, item.OtherMemberId)).Select(link => link.ToArray()))
        {
            for (int i = 0; i < link.Length; i++)
            {
                ClusterEvent report = link[i];
                DateTimeOffset end = i + 1 < link.Length ? link[i + 1].At : EndOfOpenReport(report);
                DateTimeOffset until = new[] { end, RemovalOf(report.MemberId), RemovalOf(report.OtherMemberId) }.Min();
                if (report.Kind == ClusterEventKind.PeerUnreachable && until > report.At)
                {
                    yield return new Miss(report.MemberId, report.OtherMemberId, report.At, until) { LastAnswer = report.At - report.Duration };
                }
            }
        }
    }

    /// <summary>A report holds only as long as its member is known to run.</summary>
    private DateTimeOffset EndOfOpenReport(ClusterEvent report)
    {
        ClusterEvent[] own = Array.FindAll(_events, item => item.MemberId == report.MemberId);
        bool isRunning = IsReachable(report.MemberId) && !Array.Exists(own, item => item.Epoch > report.Epoch);
        return isRunning ? DateTimeOffset.MaxValue : own.Where(item => item.Epoch == report.Epoch).Max(item => item.At);
    }

    private IEnumerable<Outage> ReadDowntimes(MemberPeriod period, List<Miss> misses)
    {
        ClusterEvent[] own = [.. _events.Where(item => item.MemberId == period.Member).OrderBy(item => item.Epoch).ThenBy(item => item.Sequence)];
        ClusterEvent? stop = null;
        bool hasRun = false;
        foreach (ClusterEvent item in own.Where(item => item.At < period.Until))
        {
            if (item is { Kind: ClusterEventKind.NodeStopping, IsKill: false })
            {
                stop ??= item;
            }
            else if (item.Kind == ClusterEventKind.NodeStarted)
            {
                OutageKind kind = stop is null ? OutageKind.Ended : OutageKind.Stopped;
                yield return new Outage(period.Member, kind, stop?.At ?? FindEnd(item, own, misses), item.At) { HasStarted = true, HasRun = hasRun };
                (stop, hasRun) = (null, true);
            }
        }

        if (stop is not null && !IsReachable(period.Member))
        {
            yield return new Outage(period.Member, OutageKind.Stopped, stop.At, period.IsRemoved ? period.Until : null);
        }
    }

    /// <summary>Estimates when the process before a start was killed; null if there is no sign of it.</summary>
    private DateTimeOffset? FindEnd(ClusterEvent start, ClusterEvent[] own, List<Miss> misses)
    {
        ClusterEvent? last = own.Where(item => item.Epoch < start.Epoch && item.At <= start.At).MaxBy(item => item.At);
        ClusterEvent? refusal = Array.Find(
            _events, item => item.Kind == ClusterEventKind.PeerEnded && item.OtherMemberId == start.MemberId && item.At >= last?.At && item.At <= start.At);

        // The latest report counts, because a member that was cut off has missed this one before its end.
        DateTimeOffset? missed = misses
            .Where(miss => miss.Missed == start.MemberId && miss.From <= start.At && miss.Until >= start.At)
            .Max(miss => (DateTimeOffset?)miss.LastAnswer);
        DateTimeOffset? end = refusal?.At ?? missed ?? (last is { IsKill: true } ? last.At : null);
        return end < last?.At ? last.At : end;
    }

    /// <summary>Returns the parts of a miss that a downtime does not explain.</summary>
    private static IEnumerable<Miss> Without(Miss miss, Outage downtime, DateTimeOffset now)
    {
        if (miss.Missed != downtime.Member || miss.Until <= downtime.At || miss.From >= downtime.Until + ReconnectTime)
        {
            yield return miss;
            yield break;
        }

        if (miss.From < downtime.At - DetectionTime)
        {
            yield return miss with { Until = downtime.At };
        }

        if (downtime.Until is { } start && (miss.Until < now ? miss.Until : now) > start + ReconnectTime)
        {
            yield return miss.From < start ? miss with { From = start } : miss;
        }
    }

    private List<Outage> ReadLostContacts(List<Miss> misses)
    {
        ILookup<ulong, Miss> byCulprit = misses.ToLookup(miss => FindCulprit(miss, misses));
        List<Outage> outages = [.. byCulprit.Where(own => own.Key != 0).SelectMany(own => Overlapping(own).Select(group => OutageOf(own.Key, group)))];

        // The link between two members that are both cut off is no outage of its own.
        bool IsTold(Miss miss) => outages.Exists(outage => outage.Kind != OutageKind.LostLinks
            && miss.Touches(outage.Member) && outage.At <= miss.From + DetectionTime && !(outage.Until + DetectionTime < miss.Until));
        Outage[] links = [.. byCulprit[0]
            .Where(miss => !IsTold(miss))
            .GroupBy(miss => (Math.Min(miss.Reporter, miss.Missed), Math.Max(miss.Reporter, miss.Missed)))
            .SelectMany(Overlapping)
            .Select(LinkOutageOf)];
        return [.. outages, .. links];
    }

    /// <summary>Returns the end of a link that has lost most members, and more than the other end; 0 for neither.</summary>
    private ulong FindCulprit(Miss miss, List<Miss> misses)
    {
        int LostBy(ulong member) => misses
            .Where(other => other.Touches(member) && other.From <= miss.From + DetectionTime && other.From <= miss.Until && other.Until >= miss.From)
            .Select(other => other.Reporter == member ? other.Missed : other.Reporter)
            .Distinct()
            .Count();
        (int byReporter, int byMissed) = (LostBy(miss.Reporter), LostBy(miss.Missed));
        bool isMost = 2 * Math.Max(byReporter, byMissed) > _periods.Count(period => period.Contains(miss.From));
        return !isMost || byReporter == byMissed ? 0 : byReporter > byMissed ? miss.Reporter : miss.Missed;
    }

    private static Outage OutageOf(ulong member, List<Miss> group)
    {
        if (group.TrueForAll(miss => miss.Reporter == member))
        {
            return Spanning(member, OutageKind.LostLinks, group) with { Others = [.. group.Select(miss => miss.Missed).Distinct()] };
        }

        // A frozen process can miss the others for a moment when it continues.
        bool wasRunning = group.Exists(miss => miss.Reporter == member && miss.From <= group[0].From + DetectionTime);
        return Spanning(member, wasRunning ? OutageKind.CutOff : OutageKind.Unreachable, group);
    }

    private static Outage LinkOutageOf(List<Miss> group)
    {
        Miss first = group.MinBy(miss => miss.Reporter)!;
        OutageKind kind = group.TrueForAll(miss => miss.Reporter == first.Reporter) ? OutageKind.LostLinks : OutageKind.BrokenLink;
        return Spanning(first.Reporter, kind, group) with { Others = [first.Missed] };
    }

    private static Outage Spanning(ulong member, OutageKind kind, List<Miss> group)
    {
        DateTimeOffset until = group.Max(miss => miss.Until);
        return new Outage(member, kind, group[0].From, until == DateTimeOffset.MaxValue ? null : until);
    }

    /// <summary>Groups misses without a pause between them. Each group is ordered by time.</summary>
    private static List<List<Miss>> Overlapping(IEnumerable<Miss> misses)
    {
        List<List<Miss>> groups = [];
        foreach (Miss miss in misses.OrderBy(miss => miss.From))
        {
            if (groups.Count == 0 || groups[^1].TrueForAll(earlier => earlier.Until < miss.From))
            {
                groups.Add([]);
            }

            groups[^1].Add(miss);
        }

        return groups;
    }

    private bool IsReachable(ulong member) => _view.Members.Any(known => known.MemberId == member && known.Reachable);

    private DateTimeOffset RemovalOf(ulong member) => _periods.FirstOrDefault(period => period.Member == member)?.Until ?? DateTimeOffset.MinValue;

    /// <summary>A time in which one member got no answers from another.</summary>
    /// <param name="Until">The greatest time while it lasts.</param>
    private sealed record Miss(ulong Reporter, ulong Missed, DateTimeOffset From, DateTimeOffset Until)
    {
        public DateTimeOffset LastAnswer { get; init; }

        public bool Touches(ulong member) => Reporter == member || Missed == member;
    }
}
