using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Logic.Traces;

/// <summary>A trace as users read it: its steps, its quorum, what took longest, and what is missing.</summary>
internal sealed class TraceStory
{
    private readonly Func<ulong, string> _nameOf;

    public TraceStory(RequestTrace trace, Func<ulong, string> nameOf)
    {
        _nameOf = nameOf;
        Trace = trace;
        Timeline = TraceTimeline.Of(trace);
        Steps = TraceStep.Group(Timeline);
        Text = new TraceText(trace, Timeline, nameOf);
    }

    public RequestTrace Trace { get; }

    public List<TraceMoment> Timeline { get; }

    public List<TraceStep> Steps { get; }

    public TraceText Text { get; }

    public string Latency => TraceText.Of(Trace.AnsweredAt - Trace.CalledAt);

    /// <summary>The names of the quorum; null if none was observed.</summary>
    public string? Quorum => Timeline.Find(moment => moment.Quorum.Count > 0) is { } decision ? Text.NamesOf(decision.Quorum) : null;

    /// <summary>What took longest, or how far a failed request came.</summary>
    public string Summary => Trace.Error is null
        ? DescribeLongestWait()
        : $"The {TraceText.NameOf(Trace.Request)} failed after {Latency}. {DescribeProgress()}";

    /// <summary>One sentence for each way in which members have not reported.</summary>
    public IEnumerable<string> Gaps => Trace.Members
        .Where(member => member.Coverage != TraceCoverage.Full)
        .GroupBy(member => member.Coverage, member => member.Id)
        .Select(same => same.Key switch
        {
            TraceCoverage.EarlierRelease => $"{Text.NamesOf(same)} did not report, because earlier releases cannot trace.",
            TraceCoverage.Silent => $"{Text.NamesOf(same)} did not report: {_nameOf(Trace.ServingId)} got no answer.",
            _ => $"{Text.NamesOf(same)} did not report to the end, so steps may be missing.",
        });

    /// <summary>The first leader that a member knew; 0 for none.</summary>
    public ulong Leader =>
        Timeline.Find(moment => moment.Event.Peer != 0 && !moment.Kind.IsSending() && !moment.Kind.IsArrival())?.Event.Peer ?? 0;

    public bool IsEstimate(TraceMoment moment) => moment.Member != Trace.ServingId;

    /// <summary>Follows the causes back from the response. Work that the response did not wait for does not count.</summary>
    private string DescribeLongestWait()
    {
        List<TraceMoment> path = [];
        for (TraceMoment moment = Timeline.First(other => other.Kind == Answered); moment.Cause is { } cause; moment = cause)
        {
            path.Add(moment);
        }

        IGrouping<string, TraceMoment> longest = path.GroupBy(WaitBefore).MaxBy(LengthOf)!;
        string about = longest.Any(moment => moment.Sending is not null) ? "about " : "";
        return $"{longest.Key} took longest: {about}{TraceText.Of(LengthOf(longest))} of {Latency}.";

        static TimeSpan LengthOf(IEnumerable<TraceMoment> waits) => new(waits.Sum(moment => (moment.At - moment.Cause!.At).Ticks));
    }

    private string WaitBefore(TraceMoment moment)
    {
        string name = _nameOf(moment.Member);
        TraceMoment cause = moment.Cause!;
        bool hasNewLeader = !cause.IsOfClient && moment.Event.Term > 0 && (cause.Event.Peer == 0 || moment.Event.Term > cause.Event.Term);
        return moment.Kind switch
        {
            _ when moment.Sending is { Event.Resends: > 0 } => $"Sending the entry to {name} repeatedly",
            _ when moment.Sending is not null => $"The messages between {Text.NamesOf([moment.Member, cause.Member])}",
            _ when hasNewLeader => "Waiting for a leader",
            _ when moment.Kind.IsArrival() => $"Waiting for {_nameOf(moment.Event.Peer)}, which did not report,",
            Proposed => $"Checking and admitting the put on {name}",
            ReadTaken when cause.IsOfClient => $"Starting the read on {name}",
            Synced => $"The WAL sync of {name}",
            EntrySent or CommitSent => $"Waiting on {name} to send to {_nameOf(moment.Event.Peer)}",
            Committed when moment.Quorum.Count == 0 => "Waiting for a quorum",
            Applied or ReadReleased => $"Applying entries on {name}",
            Served when cause.Kind == ReadReleased || (Trace.Request != TracedRequest.Put && IsServingComplete) => $"Reading the key on {name}",
            Served => "Steps that were not recorded",
            Answered => $"Returning the response on {name}",
            _ => $"Waiting for the raft thread of {name}",
        };
    }

    private bool IsServingComplete => Trace.Members.Any(member => member.Id == Trace.ServingId && member.Coverage == TraceCoverage.Full);

    private string DescribeProgress()
    {
        const string Open = "It may still take effect.";
        string serving = _nameOf(Trace.ServingId);
        ILookup<TraceEventKind, TraceMoment> seen = Timeline.ToLookup(moment => moment.Kind);
        return seen[Applied].FirstOrDefault() switch
        {
            { Event.Number: 0 } => "It was committed, and refused when it was applied.",
            { } applied => $"It has taken effect nevertheless: {_nameOf(applied.Member)} has applied it.",
            _ when seen.Contains(Committed) || seen.Contains(CommitLearned) => "It is committed nevertheless.",
            _ when seen.Contains(Appended) =>
                $"It reached the WAL of {Text.NamesOf(seen[Appended].Select(moment => moment.Member).Distinct())}, but no commit was seen. {Open}",
            _ when seen.Contains(PutSent) => $"{serving} forwarded it, but no member reported its entry. {Open}",
            _ when seen.Contains(Proposed) => $"It was not seen to reach a leader. {Open}",
            _ when seen.Contains(ReadReleased) => $"{serving} was up to date, and refused the read itself.",
            _ when seen.Contains(ReadConfirmed) => $"{serving} had the read index, but was not seen to apply it.",
            _ when seen.Contains(HeartbeatSent) && !seen.Contains(ReadIndexSent) => "No quorum was seen to confirm the leader.",
            _ when seen.Contains(ReadTaken) => $"{serving} got no read index from a leader, so it cannot know whether its value is current.",
            _ => $"It was not seen to reach Raft on {serving}.",
        };
    }
}
