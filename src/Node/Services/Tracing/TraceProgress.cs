using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Node.Services.Tracing;

/// <summary>Decides whether more events of an answered request are to be expected.</summary>
internal static class TraceProgress
{
    public static bool IsComplete(RequestTrace trace)
    {
        bool isWritten = trace is { Request: TracedRequest.Put, Error: null };
        bool haveAnswered = trace.Members.All(member => member.Coverage != TraceCoverage.Overdue);
        return haveAnswered && !(isWritten && trace.NotifiedAt is null) && trace.Members
            .Where(member => member.Coverage == TraceCoverage.Full)
            .All(member => (!isWritten || (Has(member, Synced) && Has(member, Applied)))
                && member.Events.All(item => IsSettled(trace, member, item)));
    }

    private static bool IsSettled(RequestTrace trace, MemberTrace member, TraceEvent item)
    {
        if (!(item.Kind.IsSending() || item.Kind.IsArrival())
            || trace.Members.FirstOrDefault(other => other.Id == item.Peer) is not { } peer
            || peer.Coverage == TraceCoverage.Silent)
        {
            return true;
        }

        bool hasResponse = item.Kind switch
        {
            EntrySent => Has(member, AckReceived, peer.Id),
            HeartbeatSent => Has(member, HeartbeatAckReceived, peer.Id),
            _ => true,
        };
        return hasResponse && (peer.Coverage != TraceCoverage.Full || Has(peer, item.Kind.OtherEnd(), member.Id));
    }

    private static bool Has(MemberTrace member, TraceEventKind kind, ulong? peer = null) =>
        member.Events.Any(item => item.Kind == kind && item.Peer == (peer ?? item.Peer));
}
