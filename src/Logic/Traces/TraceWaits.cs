using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Logic.Traces;

internal enum TraceWaitKind
{
    Other,
    Sync,
    Messages,
    Work,
    NotRecorded,
}

/// <summary>A part of a request's latency.</summary>
/// <param name="End">The event that ended the wait.</param>
internal sealed record TraceWait(string Name, TraceWaitKind Kind, TraceMoment End)
{
    /// <summary>Clocks that drift can make a short wait negative.</summary>
    public TimeSpan Duration => End.At > End.Cause!.At ? End.At - End.Cause.At : TimeSpan.Zero;
}

/// <summary>Splits the latency by following the causes back from the response. Work that the response did not wait for does not count.</summary>
internal sealed class TraceWaits(RequestTrace trace, TraceText text, Func<ulong, string> nameOf)
{
    private static readonly (string, TraceWaitKind) NotRecorded = ("Not recorded", TraceWaitKind.NotRecorded);

    private bool IsServingComplete => trace.Members.Any(member => member.Id == trace.ServingId && member.Coverage == TraceCoverage.Full);

    /// <summary>Returns the waits in their order.</summary>
    public List<TraceWait> Before(TraceMoment response)
    {
        List<TraceWait> waits = [];
        for (TraceMoment moment = response; moment.Cause is { } cause; moment = cause)
        {
            (string name, TraceWaitKind kind) = Describe(moment, cause);
            waits.Insert(0, new TraceWait(name, kind, moment));
        }

        return waits;
    }

    private (string Name, TraceWaitKind Kind) Describe(TraceMoment moment, TraceMoment cause)
    {
        string name = nameOf(moment.Member);
        bool hasNewLeader = !cause.IsOfClient && moment.Event.Term > 0 && (cause.Event.Peer == 0 || moment.Event.Term > cause.Event.Term);
        return moment.Kind switch
        {
            _ when moment.Sending is { Event.Resends: > 0 } => ($"Sending the entry to {name} repeatedly", TraceWaitKind.Messages),
            _ when moment.Sending is not null => ($"The messages between {text.NamesOf([moment.Member, cause.Member])}", TraceWaitKind.Messages),
            _ when hasNewLeader => ("Waiting for a leader", TraceWaitKind.Other),

            // The sender may have waited for any other member.
            _ when moment.Kind.IsArrival() => NotRecorded,
            Proposed => ($"Checking and admitting the put on {name}", TraceWaitKind.Other),
            ReadTaken when cause.IsOfClient => ($"Starting the read on {name}", TraceWaitKind.Other),
            Synced => ($"The WAL sync of {name}", TraceWaitKind.Sync),
            EntrySent or CommitSent => ($"Waiting on {name} to send to {nameOf(moment.Event.Peer)}", TraceWaitKind.Other),
            Committed when moment.Quorum.Count == 0 => ("Waiting for a quorum", TraceWaitKind.Other),
            Applied or ReadReleased => ($"Applying entries on {name}", TraceWaitKind.Work),
            Served when trace.Error is not null && IsServingComplete => ("The time until the error", TraceWaitKind.Other),
            Served when cause.Kind == ReadReleased || (trace.Request != TracedRequest.Put && IsServingComplete) =>
                ($"Reading the key on {name}", TraceWaitKind.Work),

            // The client's times are known also after the recording has ended.
            Served or Notified => NotRecorded,
            Answered => ($"Returning the response on {name}", TraceWaitKind.Other),
            _ => ($"Waiting for the raft thread of {name}", TraceWaitKind.Other),
        };
    }
}
