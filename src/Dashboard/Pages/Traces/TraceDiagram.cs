using WebEtcd.Dashboard.Sequences;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Traces;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Dashboard.Pages.Traces;

/// <summary>
/// A trace as a sequence diagram. The client, the serving member and the leader are neighbours,
/// so that few arrows cross a lane.
/// </summary>
internal sealed class TraceDiagram
{
    private const int ClientLane = 0;

    private readonly TraceStory _story;
    private readonly List<MemberTrace> _members;

    public TraceDiagram(TraceStory story, ClusterView view)
    {
        _story = story;
        ulong leader = story.Leader;
        _members = [.. story.Trace.Members.OrderBy(member =>
            (member.Id != story.Trace.ServingId, member.Id != leader, MemberPlaces.Of(view, member.Id)))];
        Lanes =
        [
            new SequenceLane("client", "", null),
            .. _members.Select(member =>
                new SequenceLane(MemberNames.Of(view, member.Id), NoteOf(member, leader), MemberColors.Of(view, member.Id))),
        ];
        Rows = [.. story.Steps.Select(RowOf)];
        Arrows = [.. story.Timeline.Select(ArrowOf).OfType<LaneArrow>()];
    }

    public IReadOnlyList<SequenceLane> Lanes { get; }

    public IReadOnlyList<SequenceRow> Rows { get; }

    public IReadOnlyList<LaneArrow> Arrows { get; }

    private static bool HasNoReport(MemberTrace member) => member.Coverage is TraceCoverage.Silent or TraceCoverage.EarlierRelease;

    private static string NoteOf(MemberTrace member, ulong leader) => member switch
    {
        _ when HasNoReport(member) => "no report",
        { Coverage: TraceCoverage.Partial or TraceCoverage.Overdue } => "partial",
        { IsVoter: false } => "learner",
        _ when leader == 0 => "",
        _ => member.Id == leader ? "leader" : "follower",
    };

    private static string ColorOf(TraceEventKind sending) => sending switch
    {
        AckSent or HeartbeatAckSent => "grant",
        CommitSent or ReadIndexSent => "commit",
        _ => "ask",
    };

    private SequenceRow RowOf(TraceStep step)
    {
        TraceMoment main = step.Main;
        bool isEstimate = _story.IsEstimate(main);
        string time = main.At <= TimeSpan.Zero ? "0 ms" : Units.Offset(main.At) is not "0" and var offset ? offset : "+0.0 ms";
        string[] stretches = [ClientStretchBelow(main), .. _members.Select(member => StretchBelow(main, member))];
        string shownTime = isEstimate ? $"≈ {time.TrimStart('+')}" : time;
        return new SequenceRow(LaneOf(main), KindOf(step), shownTime, _story.Text.SentenceOf(step), _story.Text.DetailOf(step), stretches)
        {
            TimeTitle = isEstimate ? "estimated" : "measured",
        };
    }

    private string KindOf(TraceStep step) => step.Main.Kind switch
    {
        _ when step.Moments.Exists(moment => moment.Kind == Committed || moment.Quorum.Count > 0) => "commits",
        Served or Answered when _story.Trace.Error is not null => "refuses",
        Replaced => "gives-up",
        Appended => "appends",
        Synced or HeartbeatReceived => "grants",
        Applied or Served => "applies",
        Called or Notified => "follows",
        Answered => "responds",
        _ => "heard",
    };

    private string ClientStretchBelow(TraceMoment moment) =>
        NumberOf(moment) < NumberOf(_story.Timeline.First(other => other.Kind == Answered)) ? "stretch--waits" : "";

    private string StretchBelow(TraceMoment moment, MemberTrace member)
    {
        int row = NumberOf(moment);
        List<TraceMoment> own = _story.Timeline.FindAll(other => other.Member == member.Id);
        if (member.Coverage != TraceCoverage.Full && own.TrueForAll(other => NumberOf(other) <= row))
        {
            return "stretch--unreported";
        }

        TraceMoment? disk = own.FindLast(other => other.Kind is Appended or Synced or Replaced && NumberOf(other) <= row);
        return disk?.Kind == Appended ? "stretch--syncs" : "stretch--member";
    }

    private LaneArrow? ArrowOf(TraceMoment moment)
    {
        if (moment.Cause is { } cause && (cause.Kind == Called || moment.IsOfClient) && cause.IsOfClient != moment.IsOfClient)
        {
            return Between(cause, moment, !moment.IsOfClient ? "ask" : _story.Trace.Error is null ? "commit" : "refuse");
        }

        if (moment.Sending is { } sending)
        {
            return Between(sending, moment, ColorOf(sending.Kind));
        }

        int row = NumberOf(moment);
        int peer = LaneOf(moment.Event.Peer);
        if (moment.Kind.IsArrival())
        {
            return new LaneArrow(row, row, peer, LaneOf(moment), ColorOf(moment.Kind.OtherEnd())) { IsDotted = true };
        }

        if (!moment.Kind.IsSending() || _story.Timeline.Exists(other => other.Sending == moment))
        {
            return null;
        }

        bool isLost = _members.Exists(member => member.Id == moment.Event.Peer && member.Coverage == TraceCoverage.Full);
        return new LaneArrow(row, isLost ? 0 : row, LaneOf(moment), peer, ColorOf(moment.Kind)) { IsDotted = !isLost };
    }

    private LaneArrow Between(TraceMoment from, TraceMoment to, string kind) =>
        new(NumberOf(from), NumberOf(to), LaneOf(from), LaneOf(to), kind);

    private int NumberOf(TraceMoment moment) => _story.Steps.FindIndex(step => step.Moments.Contains(moment)) + 1;

    private int LaneOf(TraceMoment moment) => moment.IsOfClient ? ClientLane : LaneOf(moment.Member);

    private int LaneOf(ulong id) => _members.FindIndex(member => member.Id == id) is >= 0 and var index ? index + 1 : -1;
}
