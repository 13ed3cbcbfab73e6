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

    /// <summary>A row is taller if more than this share of the diagram's time follows it.</summary>
    private const double PauseShare = 0.25;

    private readonly TraceStory _story;
    private readonly List<MemberTrace> _members;
    private readonly Dictionary<TraceStep, int> _numbers = [];

    /// <param name="folded">Steps that get no row. Their messages get no arrow.</param>
    public TraceDiagram(TraceStory story, ClusterView view, IReadOnlyCollection<TraceStep> folded)
    {
        _story = story;
        ulong leader = story.Leaders.LastOrDefault()?.Member ?? 0;
        _members = [.. story.Trace.Members.OrderBy(member =>
            (member.Id != story.Trace.ServingId, member.Id != leader, MemberPlaces.Of(view, member.Id)))];
        Lanes =
        [
            new SequenceLane("client", "", null),
            .. _members.Select(member =>
                new SequenceLane(MemberNames.Of(view, member.Id), NoteOf(member, leader), MemberColors.Of(view, member.Id))),
        ];
        TraceStep[] shown = [.. story.Steps.Except(folded)];
        List<SequenceRow> rows = [];
        foreach ((int index, TraceStep step) in shown.Index())
        {
            foreach (TraceLeader elected in story.Elected.Where(elected => elected.FirstStep == step))
            {
                string text = $"An election has made {story.Text.NamesOf([elected.Member])} the leader of term {Units.Ordinal(elected.Term)}.";
                IReadOnlyList<string> stretches = rows.LastOrDefault()?.Stretches ?? [];
                rows.Add(new SequenceRow(LaneOf(elected.Member), "leads", "", text, "A trace does not record the votes.", stretches));
            }

            TimeSpan pause = index + 1 < shown.Length ? shown[index + 1].Main.At - step.Main.At : TimeSpan.Zero;
            _numbers[step] = rows.Count + 1;
            rows.Add(RowOf(step) with { IsBeforePause = pause > shown[^1].Main.At * PauseShare });
        }

        Rows = rows;
        Arrows =
        [
            .. story.Timeline
                .Where(moment => IsShown(moment) && (moment.Sending is null || IsShown(moment.Sending)))
                .Select(ArrowOf)
                .OfType<LaneArrow>(),
        ];
    }

    public IReadOnlyList<SequenceLane> Lanes { get; }

    public IReadOnlyList<SequenceRow> Rows { get; }

    public IReadOnlyList<LaneArrow> Arrows { get; }

    private static bool HasNoReport(MemberTrace member) => member.Coverage is TraceCoverage.Silent;

    private static string ColorOf(TraceEventKind sending) => sending switch
    {
        AckSent or HeartbeatAckSent => "grant",
        CommitSent or ReadIndexSent => "commit",
        _ => "ask",
    };

    private string NoteOf(MemberTrace member, ulong leader) => member switch
    {
        _ when HasNoReport(member) => "no report",
        { Coverage: TraceCoverage.Partial or TraceCoverage.Overdue } => "partial",
        { IsVoter: false } => "learner",
        _ when leader == 0 => "",
        _ when member.Id == leader => _story.Elected.Any() ? "new leader" : "leader",
        _ => _story.Leaders.Exists(earlier => earlier.Member == member.Id) ? "old leader" : "follower",
    };

    private SequenceRow RowOf(TraceStep step)
    {
        TraceMoment main = step.Main;
        bool isEstimate = _story.IsEstimate(main);
        string time = main.At <= TimeSpan.Zero ? "0 ms" : Units.Offset(main.At) is not "0" and var offset ? offset.TrimStart('+') : "0.0 ms";
        string[] stretches = [ClientStretchBelow(main), .. _members.Select(member => StretchBelow(main, member))];
        string shownTime = isEstimate ? $"≈ {time}" : time;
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
        PlaceOf(moment) < PlaceOf(_story.Timeline.First(other => other.Kind == Answered)) ? "stretch--waits" : "";

    private string StretchBelow(TraceMoment moment, MemberTrace member)
    {
        int place = PlaceOf(moment);
        List<TraceMoment> own = _story.Timeline.FindAll(other => other.Member == member.Id);
        if (member.Coverage != TraceCoverage.Full && own.TrueForAll(other => PlaceOf(other) <= place))
        {
            return "stretch--unreported";
        }

        TraceMoment? disk = own.FindLast(other => other.Kind is Appended or Synced or Replaced && PlaceOf(other) <= place);
        return disk is { Kind: Appended } && IsShown(disk) ? "stretch--syncs" : "stretch--member";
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

    /// <summary>The place among all steps, also the folded ones.</summary>
    private int PlaceOf(TraceMoment moment) => _story.Steps.FindIndex(step => step.Moments.Contains(moment));

    private bool IsShown(TraceMoment moment) => _numbers.ContainsKey(_story.Steps[PlaceOf(moment)]);

    private int NumberOf(TraceMoment moment) => _numbers[_story.Steps[PlaceOf(moment)]];

    private int LaneOf(TraceMoment moment) => moment.IsOfClient ? ClientLane : LaneOf(moment.Member);

    private int LaneOf(ulong id) => _members.FindIndex(member => member.Id == id) is >= 0 and var index ? index + 1 : -1;
}
