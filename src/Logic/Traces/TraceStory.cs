using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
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
        Waits = new TraceWaits(trace, Text, nameOf).Before(Timeline.First(moment => moment.Kind == Answered));
        Leaders = [.. Timeline.Where(moment => LeaderOf(moment) != 0).DistinctBy(moment => moment.Event.Term).OrderBy(moment => moment.Event.Term)
            .Select(moment => new TraceLeader(LeaderOf(moment), moment.Event.Term, Steps.First(step => step.Moments.Contains(moment))))];
    }

    public RequestTrace Trace { get; }

    public List<TraceMoment> Timeline { get; }

    public List<TraceStep> Steps { get; }

    public TraceText Text { get; }

    /// <summary>What the response waited for, in order.</summary>
    public List<TraceWait> Waits { get; }

    /// <summary>The waits with the same name, the longest first.</summary>
    public IEnumerable<(TraceWait First, TimeSpan Duration, bool IsEstimate)> Parts => Waits
        .GroupBy(wait => wait.Name)
        .Select(same => (same.First(), new TimeSpan(same.Sum(wait => wait.Duration.Ticks)), same.Any(wait => wait.End.Sending is not null)))
        .OrderByDescending(part => part.Item2);

    /// <summary>The leaders that the members knew, by term.</summary>
    public List<TraceLeader> Leaders { get; }

    /// <summary>The leaders whose term is newer than one that a member had during the trace.</summary>
    public IEnumerable<TraceLeader> Elected =>
        Leaders.Where(leader => Timeline.Exists(moment => moment.Event.Term > 0 && moment.Event.Term < leader.Term));

    public string Latency => TraceText.Of(Trace.AnsweredAt - Trace.CalledAt);

    /// <summary>The names of the quorum; null if none was observed.</summary>
    public string? Quorum => Timeline.Find(moment => moment.Quorum.Count > 0) is { } decision ? Text.NamesOf(decision.Quorum) : null;

    /// <summary>What took longest, or why a request failed and how far it came.</summary>
    public string Summary => Trace.Error is { } error
        ? $"The {TraceText.NameOf(Trace.Request)} failed after {Latency}: {ReasonOf(error)}. {MemberNames.Sentence(DescribeProgress())}"
        : DescribeLongestWait();

    /// <summary>One sentence for each way in which members have not reported.</summary>
    public IEnumerable<string> Gaps => Trace.Members
        .Where(member => member.Coverage != TraceCoverage.Full)
        .GroupBy(member => member.Coverage, member => member.Id)
        .Select(same => same.Key switch
        {
            TraceCoverage.Silent => $"{Text.NamesOf(same)} did not report: {_nameOf(Trace.ServingId)} got no answer.",
            _ => $"{Text.NamesOf(same)} did not report to the end, so steps may be missing.",
        })
        .Select(MemberNames.Sentence);

    public bool IsEstimate(TraceMoment moment) => moment.Member != Trace.ServingId;

    /// <summary>
    /// The steps of other members that the response did not wait for. That is known only if the causes lead through the quorum.
    /// After a failure or an election, all steps matter.
    /// </summary>
    public List<TraceStep> FindUnawaited()
    {
        if (Trace.Error is not null || Elected.Any() || !Waits.Exists(wait => wait.End.Quorum.Count > 0))
        {
            return [];
        }

        HashSet<TraceMoment> awaited = [];
        Add(Waits[^1].End);
        return Steps.FindAll(step => step.Main.Member != Trace.ServingId && !step.Moments.Exists(awaited.Contains));

        void Add(TraceMoment? moment)
        {
            if (moment is not null && awaited.Add(moment))
            {
                foreach (TraceMoment? earlier in moment.Votes.Append(moment.Cause))
                {
                    Add(earlier);
                }
            }
        }
    }

    /// <summary>The leader of the moment's term, as far as the moment shows it; else 0.</summary>
    private static ulong LeaderOf(TraceMoment moment) => moment.Kind switch
    {
        _ when moment.Event.Term == 0 => 0,
        EntrySent or CommitSent or HeartbeatSent or ReadIndexSent => moment.Member,
        EntryReceived or CommitReceived or HeartbeatReceived or ReadIndexReceived => moment.Event.Peer,
        _ when moment.Kind.IsSending() || moment.Kind.IsArrival() => 0,
        _ => moment.Event.Peer,
    };

    /// <summary>The messages of etcd for a full database and for a learner say little to a reader.</summary>
    private static string ReasonOf(EtcdError error)
    {
        if (error == EtcdErrors.NoSpace)
        {
            return "the database is full";
        }

        if (error == EtcdErrors.NotSupportedForLearner)
        {
            return "a learner serves only serializable reads";
        }

        string cause = ErrorText.CauseOf(error).TrimEnd('.');
        return error.Detail is null && cause.Length > 0 ? char.ToLowerInvariant(cause[0]) + cause[1..] : cause;
    }

    private string DescribeLongestWait()
    {
        (TraceWait wait, TimeSpan duration, bool isEstimate) = Parts.First();
        string time = $"{(isEstimate ? "about " : "")}{TraceText.Of(duration)} of {Latency}";
        return wait.Kind == TraceWaitKind.NotRecorded ? $"The longest part was not recorded: {time}." : $"{wait.Name} took longest: {time}.";
    }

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
            _ when Trace.Members.Any(member => member.Id == Trace.ServingId && member.Coverage != TraceCoverage.Full) =>
                "How far it came was not recorded.",
            _ when seen.Contains(ReadReleased) => $"{serving} was up to date, and refused the read itself.",
            _ when seen.Contains(ReadConfirmed) => $"{serving} had the read index, but was not seen to apply it.",
            _ when seen.Contains(HeartbeatSent) && !seen.Contains(ReadIndexSent) => "No quorum was seen to confirm the leader.",
            _ when seen.Contains(ReadTaken) => $"{serving} got no read index from a leader, so it cannot know whether its value is current.",
            _ => $"It was not seen to reach Raft on {serving}.",
        };
    }
}

/// <summary>The leader of a term in a trace.</summary>
/// <param name="FirstStep">The first step that shows this leader.</param>
internal sealed record TraceLeader(ulong Member, ulong Term, TraceStep FirstStep);
