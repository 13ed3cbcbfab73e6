using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>An election as a sequence diagram: the steps of the members in causal order, and the messages between them.</summary>
public sealed class SequenceDiagram
{
    /// <summary>Maximum number of drawn steps. Of a longer election, only the last steps are drawn.</summary>
    public const int MaxSteps = 60;

    /// <summary>Answers that arrive within this time after a step of the candidate belong to that step.</summary>
    private static readonly TimeSpan MaxStepTime = TimeSpan.FromMilliseconds(5);

    private readonly List<SequenceStep> _steps = [];

    private SequenceDiagram(Election election, Func<ulong, string> nameOf)
    {
        NameOf = nameOf;
        List<List<ClusterEvent>> groups = Group(election.Events);
        var repeats = RepeatedPreVotes.FindIn(groups).ToDictionary(repeated => repeated.First);
        List<int> rows = [];
        for (int index = 0; index < groups.Count; index += repeats.GetValueOrDefault(index)?.Count ?? 1)
        {
            rows.Add(index);
        }

        Omitted = Math.Max(0, rows.Count - MaxSteps);
        ClusterEvent? timeout = election.Rounds.FirstOrDefault(round => round.Start is { OtherMemberId: not 0 })?.Start;
        if (Omitted == 0 && election.LastLeaderMessageAt is { } heardAt && heardAt < election.From && timeout is not null)
        {
            string leader = nameOf(timeout.OtherMemberId);
            string text = $"{nameOf(timeout.MemberId)} receives the last message from leader {leader}";
            _steps.Add(new SequenceStep(1, timeout.MemberId, heardAt, "heard", [text], text, 0));
        }

        // The step of each group that has a row of its own. Groups count from 1 here, since 0 stands for a lost message.
        Dictionary<int, int> numbers = new() { [0] = 0 };
        foreach (int index in rows.Skip(Omitted))
        {
            int number = _steps.Count + 1;
            if (repeats.TryGetValue(index, out RepeatedPreVotes? repeated))
            {
                (ClusterEvent start, string text) = (repeated.Starts[0], repeated.Describe(nameOf));
                _steps.Add(new SequenceStep(number, start.MemberId, start.At, StepKinds.KindOf(start), [text], text, start.Term));
            }
            else
            {
                numbers[index + 1] = number;
                _steps.Add(StepOf(number, groups[index]));
            }
        }

        Arrows = [.. FindArrows(groups)
            .Where(arrow => numbers.ContainsKey(arrow.FromStep) && numbers.ContainsKey(arrow.ToStep))
            .Select(arrow => arrow with { FromStep = numbers[arrow.FromStep], ToStep = numbers[arrow.ToStep] })];
    }

    public IReadOnlyList<SequenceStep> Steps => _steps;

    public IReadOnlyList<SequenceArrow> Arrows { get; }

    /// <summary>Number of first steps that are not drawn.</summary>
    public int Omitted { get; }

    /// <summary>Returns what the sentences of the steps call a member.</summary>
    public Func<ulong, string> NameOf { get; }

    public static SequenceDiagram Of(Election election, Func<ulong, string> nameOf) => new(election, nameOf);

    private static SequenceStep StepOf(int number, List<ClusterEvent> group)
    {
        ClusterEvent main = group.MaxBy(StepKinds.Weight)!;
        string[] texts = [.. group.Where(item => StepKinds.HasSentence(item) || item == main).Select(item => item.Text).Distinct()];
        return new SequenceStep(number, main.MemberId, group[0].At, StepKinds.KindOf(main), texts, main.Text, main.Term);
    }

    /// <summary>A step is one <see cref="Reaction"/>, whose events have one time. So it has at most one change of state.</summary>
    private static List<List<ClusterEvent>> Group(IReadOnlyList<ClusterEvent> events)
    {
        List<List<ClusterEvent>> groups = [];
        foreach (IGrouping<DateTimeOffset, ClusterEvent> reaction in events.GroupBy(item => item.At))
        {
            ClusterEvent? previous = groups.Count > 0 ? groups[^1][0] : null;
            bool isLateAnswer = reaction.All(item => item.Kind is ClusterEventKind.GrantReceived or ClusterEventKind.RefusalReceived);
            if (isLateAnswer && previous?.MemberId == reaction.First().MemberId && reaction.Key - previous.At <= MaxStepTime)
            {
                groups[^1].AddRange(reaction);
            }
            else
            {
                groups.Add([.. reaction]);
            }
        }

        return groups;
    }

    /// <summary>Finds the step at which each message arrived. When a repeated request has only one answer, it belongs to the last request.</summary>
    private static List<SequenceArrow> FindArrows(List<List<ClusterEvent>> groups)
    {
        List<(SequenceArrow Arrow, ulong Term)> sent = [];
        foreach ((int index, List<ClusterEvent> group) in groups.Index())
        {
            foreach (ClusterEvent item in group)
            {
                int arrived = sent.FindLastIndex(message => message.Term == item.Term && IsArrival(message.Arrow, item));
                if (arrived >= 0)
                {
                    sent[arrived] = (sent[arrived].Arrow with { ToStep = index + 1 }, item.Term);
                }

                if (StepKinds.MessageOf(item) is { } kind)
                {
                    sent.Add((new SequenceArrow(index + 1, 0, item.MemberId, item.OtherMemberId, kind, item.IsPreVote), item.Term));
                }
            }
        }

        return [.. sent.Select(message => message.Arrow)];
    }

    private static bool IsArrival(SequenceArrow arrow, ClusterEvent item) =>
        arrow.ToStep == 0 && (arrow.To, arrow.From, arrow.IsPreVote) == (item.MemberId, item.OtherMemberId, item.IsPreVote)
        && StepKinds.ConfirmsArrival(arrow.Kind, item.Kind);
}

/// <summary>What a member did at one moment.</summary>
/// <param name="Number">Number of the step, from 1 on.</param>
/// <param name="Kind">One of heard, timeout, asks, campaigns, grants, refuses, answer, leads, follows, steps-down, gives-up, transfer, term.</param>
/// <param name="Texts">The sentences that the member recorded, one for each event.</param>
/// <param name="MainText">The sentence of the most important event.</param>
public sealed record SequenceStep(
    int Number, ulong Member, DateTimeOffset At, string Kind, IReadOnlyList<string> Texts, string MainText, ulong Term);

/// <summary>A message between two members.</summary>
/// <param name="FromStep">Number of the step that sent it.</param>
/// <param name="ToStep">Number of the step that received it; 0 when no member reports that.</param>
/// <param name="Kind">One of ask, grant, refuse.</param>
public sealed record SequenceArrow(int FromStep, int ToStep, ulong From, ulong To, string Kind, bool IsPreVote);

/// <summary>Kinds of steps, by the most important event of the step.</summary>
internal static class StepKinds
{
    public static string KindOf(ClusterEvent item) => item.Kind switch
    {
        ClusterEventKind.CampaignStarted when item.IsPreVote => "timeout",
        ClusterEventKind.CampaignStarted => "campaigns",
        ClusterEventKind.CampaignEnded => "gives-up",
        ClusterEventKind.VoteGranted => "grants",
        ClusterEventKind.VoteRefused => "refuses",
        ClusterEventKind.LeaderElected => item.OtherMemberId == item.MemberId ? "leads" : "follows",
        ClusterEventKind.SteppedDown or ClusterEventKind.LeaderLost or ClusterEventKind.Resigned => "steps-down",
        ClusterEventKind.TransferStarted or ClusterEventKind.TransferEnded or ClusterEventKind.TransferAborted
            or ClusterEventKind.SlowDiskHandover or ClusterEventKind.DistanceHandover => "transfer",
        ClusterEventKind.TermStarted => "term",
        _ => "answer",
    };

    /// <summary>The event with the highest weight names the step.</summary>
    public static int Weight(ClusterEvent item) => item.Kind switch
    {
        ClusterEventKind.LeaderElected => item.OtherMemberId == item.MemberId ? 12 : 9,
        ClusterEventKind.CampaignStarted => item.IsPreVote ? 10 : 11,
        ClusterEventKind.SteppedDown => 10,
        ClusterEventKind.TransferStarted or ClusterEventKind.TransferAborted => 9,
        ClusterEventKind.VoteGranted or ClusterEventKind.VoteRefused => 8,
        ClusterEventKind.CampaignEnded => 7,
        ClusterEventKind.GrantReceived or ClusterEventKind.RefusalReceived => 6,
        ClusterEventKind.LeaderLost => 5,
        ClusterEventKind.TransferEnded => 4,
        ClusterEventKind.TermStarted => 3,
        _ => 1,
    };

    /// <summary>
    /// Whether the step shows the sentence of the event. Vote requests are left out: the arrows show them, and the campaign's sentence says why they were sent.
    /// </summary>
    public static bool HasSentence(ClusterEvent item) => item.Kind != ClusterEventKind.VoteAsked;

    /// <summary>The kind of message that an event sends; null for none.</summary>
    public static string? MessageOf(ClusterEvent item) => item.Kind switch
    {
        ClusterEventKind.VoteAsked => "ask",
        ClusterEventKind.VoteGranted => "grant",

        // Always drawn, although a member that has a leader or a higher term may refuse without an answer.
        ClusterEventKind.VoteRefused => "refuse",
        _ => null,
    };

    /// <summary>Whether an event of this kind shows that the message arrived.</summary>
    public static bool ConfirmsArrival(string message, ClusterEventKind kind) => message switch
    {
        "ask" => kind is ClusterEventKind.VoteGranted or ClusterEventKind.VoteRefused,
        "grant" => kind == ClusterEventKind.GrantReceived,
        _ => kind == ClusterEventKind.RefusalReceived,
    };
}
