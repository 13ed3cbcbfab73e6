using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>A time in which a member was stopped or did not answer, or a start whose stop is not recorded.</summary>
/// <param name="From">Null for such a start.</param>
/// <param name="Until">Null while it lasts.</param>
/// <param name="WasStopped">The member has reported its stop.</param>
/// <param name="HasStarted">It ended with a start of the member.</param>
internal sealed record Outage(ulong Member, DateTimeOffset? From, DateTimeOffset? Until, bool WasStopped, bool HasStarted)
{
    public DateTimeOffset At => From ?? Until!.Value;

    public bool Overlaps(DateTimeOffset from, DateTimeOffset until) => At <= until && (Until is null || Until >= from);

    /// <summary>Finds the outages in the starts and stops of all members, and in the reports of the serving member on the others.</summary>
    /// <param name="events">The events of all members, oldest first.</param>
    public static List<Outage> Read(IEnumerable<ClusterEvent> events, ulong serving)
    {
        List<Outage> outages = [];
        foreach (ClusterEvent item in events)
        {
            bool isOwn = item.Kind is ClusterEventKind.NodeStarted or ClusterEventKind.NodeStopping;
            bool isReport = item.Kind is ClusterEventKind.PeerUnreachable or ClusterEventKind.PeerReachable && item.MemberId == serving;
            if (!isOwn && !isReport)
            {
                continue;
            }

            ulong member = isOwn ? item.MemberId : item.OtherMemberId;
            int open = outages.FindLastIndex(outage => outage.Member == member && outage.Until is null);
            bool isStop = item.Kind == ClusterEventKind.NodeStopping;
            bool isStart = item.Kind == ClusterEventKind.NodeStarted;
            if (isStop || item.Kind == ClusterEventKind.PeerUnreachable)
            {
                if (open < 0)
                {
                    outages.Add(new Outage(member, item.At, null, isStop, false));
                }
                else if (!isStop && !outages[open].WasStopped)
                {
                    // The member came back while the serving node was down, so the end of its last outage is unknown.
                    outages[open] = outages[open] with { From = item.At };
                }
            }
            else if (open >= 0)
            {
                outages[open] = outages[open] with { Until = item.At, HasStarted = isStart };
            }
            else if (isStart)
            {
                outages.Add(new Outage(member, null, item.At, false, true));
            }
        }

        return outages;
    }
}
