using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Tracing;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Node.Services.Tracing;

/// <summary>Picks the events of one request from a recording. Of repeated messages, the first one counts.</summary>
internal static class TraceSelection
{
    public static List<TraceEvent> Of(ReadOnlySpan<TraceEvent> events, TraceSubject subject, ulong self) =>
        subject.HasReadContext ? OfRead(events, subject, self) : OfPut(events, subject.RequestId);

    /// <summary>Syncs, acknowledgements and commits name only an index. They count while that index holds the put.</summary>
    private static List<TraceEvent> OfPut(ReadOnlySpan<TraceEvent> events, ulong requestId)
    {
        List<TraceEvent> chosen = [];
        HashSet<(TraceEventKind, ulong, ulong)> seen = [];
        TraceEvent? received = null;
        TraceEvent? appended = null;
        foreach (TraceEvent item in events)
        {
            // The commit index can arrive before the raft thread has appended the entry.
            TraceEvent? entry = item.Kind == CommitReceived ? appended ?? received : appended;
            bool hasId = item.Kind is Proposed or PutSent or PutReceived or EntrySent or EntryReceived or Appended;
            bool belongs = item.Kind switch
            {
                _ when hasId => item.Number == requestId,
                Replaced => item.Index <= entry?.Index,
                Applied => item.Index == entry?.Index,
                _ => item.Index >= entry?.Index && item.Term >= entry?.Term,
            };
            if (!belongs)
            {
                continue;
            }

            received = item.Kind switch { EntryReceived => item, Replaced => null, _ => received };
            appended = item.Kind switch { Appended => item, Replaced => null, _ => appended };

            // A local step happens once for each entry, even if the term or the role changes later.
            bool isMessage = item.Kind.IsSending() || item.Kind.IsArrival();
            TraceEventKind step = item.Kind == CommitLearned ? Committed : item.Kind;
            if (seen.Add(isMessage || hasId ? (step, item.Peer, item.Term) : (step, 0, entry!.Value.Term)))
            {
                chosen.Add(hasId ? item : item with { Index = entry!.Value.Index });
            }
            else if (item.Kind == EntrySent)
            {
                int first = chosen.FindIndex(other => (other.Kind, other.Peer, other.Term) == (EntrySent, item.Peer, item.Term));
                chosen[first] = chosen[first] with { Resends = chosen[first].Resends + 1 };
            }
        }

        return chosen;
    }

    private static List<TraceEvent> OfRead(ReadOnlySpan<TraceEvent> events, TraceSubject subject, ulong self)
    {
        List<TraceEvent> chosen = [];
        HashSet<(TraceEventKind, ulong, ulong)> seen = [];
        bool leads = false;
        bool isAnswered = false;

        // Heartbeats have numbers of their own. The first ones after the leader took the read confirm it.
        TraceEvent? round = null;
        foreach (TraceEvent item in events)
        {
            round ??= item.Kind == HeartbeatSent && leads && !isAnswered ? item : null;
            bool belongs = item.Kind switch
            {
                HeartbeatSent or HeartbeatAckReceived => item.Term == round?.Term && item.Number >= round?.Number,
                HeartbeatReceived or HeartbeatAckSent =>
                    item.Term == subject.HeartbeatTerm && item.Number >= subject.HeartbeatNumber,
                ReadReleased => true,

                // The answer to a later request of the same member serves the read too. Each member counts from a random number.
                _ => !isAnswered && unchecked(item.Number - subject.ReadContext) <= uint.MaxValue,
            };
            if (!belongs || !seen.Add((item.Kind, item.Peer, item.Term)))
            {
                continue;
            }

            chosen.Add(item);
            leads |= item.Kind == ReadTaken && item.Peer == self;
            isAnswered |= item.Kind is ReadIndexSent or ReadConfirmed;
            if (item.Kind is ReadIndexSent or ReadConfirmed && item.Term == round?.Term
                && !chosen.Exists(earlier => earlier.Kind == HeartbeatAckReceived))
            {
                // The leader has not waited for these heartbeats, so they were for another read.
                chosen.RemoveAll(earlier => earlier.Kind == HeartbeatSent);
                round = null;
            }
        }

        return chosen;
    }
}
