using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Logic.Traces;

/// <summary>Words the steps of a trace.</summary>
internal sealed class TraceText(RequestTrace trace, List<TraceMoment> timeline, Func<ulong, string> nameOf)
{
    public static string NameOf(TracedRequest request) => request switch
    {
        TracedRequest.Put => "put",
        TracedRequest.SerializableRead => "serializable read",
        _ => "linearizable read",
    };

    /// <summary>Formats a duration. Clocks that drift can make a short one negative.</summary>
    public static string Of(TimeSpan duration) => duration.TotalMilliseconds < 0.1
        ? Units.Latency(TimeSpan.FromMicroseconds(Math.Max(1, duration.TotalMicroseconds)))
        : Units.LatencyInSentence(duration);

    public string SentenceOf(TraceStep step)
    {
        string subject = step.Main.Kind == Notified ? "A watcher of the key" : step.Main.IsOfClient ? "The client" : nameOf(step.Main.Member);
        subject = MemberNames.Sentence(subject);
        string[] clauses = [.. step.Moments.GroupBy(moment => moment.Kind)
            .Select(same => ClauseOf(step, same.First(), NamesOf(same.Select(moment => moment.Event.Peer))))
            .OfType<string>()];
        return clauses.Length == 1 ? $"{subject} {clauses[0]}." : $"{subject} {string.Join(", ", clauses[..^1])}, and {clauses[^1]}.";
    }

    /// <summary>The measurements and reasons of a step; empty for none.</summary>
    public string DetailOf(TraceStep step) => string.Join(' ', step.Moments
        .DistinctBy(moment => moment.Kind).Select(DetailOf).OfType<string>()
        .Concat(step.Moments.Where(moment => moment.Event.Resends > 0).Select(DescribeResends)));

    public string NamesOf(IEnumerable<ulong> members) => MemberNames.Join(members.Select(nameOf).Order(StringComparer.Ordinal));

    /// <summary>Returns null if another clause of the step implies this one.</summary>
    private string? ClauseOf(TraceStep step, TraceMoment moment, string peers)
    {
        bool isFirst = moment == step.Moments[0];
        bool isLast = moment == step.Moments[^1];
        bool hasLeader = moment.Event.Peer != 0;
        bool leads = moment.Event.Peer == moment.Member;
        string index = Units.Ordinal(moment.Event.Index);
        string entry = isFirst ? $"entry {index}" : "it";
        return moment.Kind switch
        {
            Called => $"sends a {NameOf(trace.Request)} to {nameOf(moment.Member)}",
            Proposed when !hasLeader => "knows no leader, so the put waits",
            Proposed => isLast ? "queues the put for its raft thread" : null,
            PutSent => $"forwards the put to leader {peers}",
            PutReceived => isLast ? $"receives the put from {peers}" : null,
            Appended when leads => $"appends the put to its WAL as entry {index}",
            Appended => $"appends entry {index} to its WAL",
            EntrySent => $"replicates {entry} to {peers}",
            EntryReceived => isLast ? $"receives entry {index} from {peers}" : null,
            Synced => "has synced its WAL",
            AckSent => "acknowledges the entry",
            AckReceived => isLast ? $"receives the acknowledgement of {peers}" : null,
            Committed => $"commits entry {index}",
            CommitSent => $"sends the commit index to {peers}",
            CommitReceived => isLast ? $"receives the commit index from {peers}" : null,
            CommitLearned => "learns of the commit",
            Applied when moment.Event.Number == 0 => "applies the entry, which refuses the put",
            Applied => $"applies the put as MVCC revision {Units.Ordinal(moment.Event.Number)}",
            Replaced => $"replaces entry {index} with the leader's log or snapshot",
            ReadTaken when !hasLeader => "knows no leader to ask for the read index",
            ReadTaken => isLast ? "passes the request for the read index to Raft" : null,
            ReadSent => $"asks leader {peers} for the read index",
            ReadReceived => isLast ? $"receives the request of {peers}" : null,
            HeartbeatSent => $"sends heartbeats to {peers}",
            HeartbeatReceived => isLast ? $"receives the heartbeat of {peers}" : null,
            HeartbeatAckSent => $"confirms that {peers} is its leader",
            HeartbeatAckReceived => isLast ? $"receives the confirmation of {peers}" : null,
            ReadIndexSent => $"still leads, and answers with its commit index, {index}",
            ReadIndexReceived => isLast ? $"receives the answer of {peers}" : null,
            ReadConfirmed when leads => $"still leads, so its commit index, {index}, is the read index",
            ReadConfirmed => $"learns that the read index is {index}",
            ReadReleased => $"has applied all entries up to {index}",
            Served when trace.Error is not null => "ends the request with an error",
            Served => trace.Request == TracedRequest.Put ? "answers the put" : "reads the key from its own store",
            Answered when trace.Error is { } error => $"gets the error: {ErrorText.CauseOf(error).TrimEnd('.')}",
            Answered => $"gets the response, at revision {Units.Ordinal(trace.Revision)}",
            Notified => "gets the watch event",
            _ => "does a step that this release does not know",
        };
    }

    private string? DetailOf(TraceMoment moment) => moment switch
    {
        { Quorum.Count: > 0 } => DescribeQuorum(moment),
        { Kind: Synced, Cause: { Kind: Appended } append } => $"The entry is on its disk {Of(moment.At - append.At)} after the append.",
        { Kind: Applied } when FindBefore(moment, other => other.Kind == Synced) is null =>
            "It need not wait for its own sync: the disks of a quorum have the entry.",
        { Kind: AckReceived or HeartbeatAckReceived } => DescribeResponse(moment),
        { Kind: HeartbeatSent } => "A quorum must confirm that there is no newer leader.",
        { Kind: Served } when trace is { Error: null, Request: TracedRequest.SerializableRead, Members.Count: > 1 } =>
            "It asks no other member, so the value may be stale.",
        { Kind: Served } when trace is { Error: null, Request: TracedRequest.LinearizableRead } && TraceTimeline.MajorityOf(trace) == 1 =>
            "It is the only voter, so no other member can have a newer value.",
        _ => null,
    };

    private string DescribeResends(TraceMoment sending) =>
        $"The entry was sent to {nameOf(sending.Event.Peer)} {Units.Count(sending.Event.Resends + 1UL)} times.";

    private string DescribeQuorum(TraceMoment decision)
    {
        string quorum = NamesOf(decision.Quorum);
        string last = nameOf(decision.Quorum[^1]);
        return decision.Cause?.Kind switch
        {
            _ when decision.Quorum.Count == 1 => "As the only voter, it is the quorum.",
            Synced => $"Its own sync completed the quorum of {quorum}.",
            AckReceived => $"The acknowledgement of {last} completed the quorum of {quorum}.",
            HeartbeatAckReceived => $"The confirmation of {last} completed the quorum of {quorum}.",
            _ => $"It needs no heartbeats: the request has its term, and {quorum} are a quorum.",
        };
    }

    private string? DescribeResponse(TraceMoment response)
    {
        if (trace.Members.Any(member => member.Id == response.Event.Peer && !member.IsVoter))
        {
            return "A learner does not count for the quorum.";
        }

        return FindBefore(response, other => other.Quorum.Count > 0) is { } decision
            ? $"The quorum did not wait for it, and was complete {Of(response.At - decision.Cause!.At)} earlier."
            : null;
    }

    private TraceMoment? FindBefore(TraceMoment moment, Func<TraceMoment, bool> matches) =>
        timeline.TakeWhile(other => other != moment).Where(other => other.Member == moment.Member).FirstOrDefault(matches);
}
