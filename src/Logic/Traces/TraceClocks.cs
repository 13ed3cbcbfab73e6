using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Traces;

/// <summary>
/// Relates the monotonic clocks of the members. No message arrives before it is sent, so each one
/// bounds the difference of two clocks. The estimate is the middle of the tightest bounds, which is
/// right if both directions of a link are equally fast.
/// </summary>
internal static class TraceClocks
{
    /// <summary>Returns what converts the times of each member that has events to the serving member's clock.</summary>
    /// <param name="arrivals">Moments with a <see cref="TraceMoment.Predecessor"/>.</param>
    public static Dictionary<ulong, TimeSpan> OffsetsOf(RequestTrace trace, IReadOnlyList<TraceMoment> arrivals)
    {
        var least = trace.Members.ToDictionary(member => member.Id, member => member.StartedAfter);
        var most = trace.Members.ToDictionary(member => member.Id, member => member.StartedBefore);

        // Each round carries the bounds one member further.
        for (int round = 1; round < trace.Members.Count; round++)
        {
            foreach (TraceMoment arrival in arrivals)
            {
                ulong from = arrival.Predecessor!.Member;
                ulong to = arrival.Member;
                TimeSpan difference = arrival.Event.At - arrival.Predecessor.Event.At;
                if (to != trace.ServingId && least[from] - difference > least[to])
                {
                    least[to] = least[from] - difference;
                }

                if (from != trace.ServingId && most[to] + difference < most[from])
                {
                    most[from] = most[to] + difference;
                }
            }
        }

        return trace.Members.ToDictionary(member => member.Id, member => (least[member.Id] + most[member.Id]) / 2);
    }
}
