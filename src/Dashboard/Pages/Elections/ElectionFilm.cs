using System.Text.Json;
using System.Text.Json.Serialization;
using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>
/// An election for the replay in the browser. All times are milliseconds of the replay. It runs ten times as slowly as the election did; votes, which take only milliseconds,
/// are slowed down more, and long pauses are shortened.
/// </summary>
/// <param name="Id">Stays the same while events of the election still arrive.</param>
/// <param name="Length">Length of the replay.</param>
public sealed record ElectionFilm(
    string Id, int Length, FilmCause Cause, IReadOnlyList<FilmMoment> Moments, IReadOnlyList<FilmRole> Roles,
    IReadOnlyList<FilmMessage> Messages, IReadOnlyList<FilmCountdown> Countdowns)
{
    private const double Slowness = 10;
    private const int LeadIn = 2500;
    private const int TailLength = 3000;
    private const int MinStep = 1400;
    private const int MaxStep = 6000;
    private const int FlightLength = 1100;

    /// <returns>Null for an election without steps.</returns>
    public static ElectionFilm? Of(ElectionHistory history, Election election, SequenceDiagram diagram)
    {
        if (diagram.Steps.Count == 0)
        {
            return null;
        }

        FilmClock clock = new(diagram.Steps, LeadIn, MinStep, MaxStep, Slowness);
        FilmMoment[] moments = [.. diagram.Steps.Select((step, i) => new FilmMoment(clock.Times[i], (step.At - election.Zero).TotalMilliseconds, step.Kind, step.MainText))];
        DateTimeOffset start = diagram.Steps[0].At.AddTicks(-1);
        IEnumerable<MemberTimeline> members = history.Members.Where(timeline => election.Members.Any(member => member.Id == timeline.Member));
        FilmRole[] roles = [.. members.SelectMany(member => RolesOf(member, start, diagram.Steps[^1].At, clock))];
        FilmMessage[] messages = [.. diagram.Arrows.Select(arrow =>
        {
            int at = clock.Times[arrow.FromStep - 1];
            int until = arrow.ToStep == 0 ? at + FlightLength : Math.Max(at + (MinStep / 2), clock.Times[arrow.ToStep - 1]);
            return new FilmMessage(Units.MemberId(arrow.From), Units.MemberId(arrow.To), Math.Max(at, until - FlightLength), until, arrow.Kind, arrow.ToStep == 0);
        })];
        ClusterEvent first = election.Events[0];
        return new ElectionFilm(
            $"{first.MemberId:x}-{first.Epoch}-{first.Sequence}", clock.Times[^1] + TailLength, FilmCause.Of(election, diagram, roles, clock),
            moments, roles, messages, [.. CountdownsOf(election, clock)]);
    }

    private static IEnumerable<FilmRole> RolesOf(MemberTimeline member, DateTimeOffset start, DateTimeOffset end, FilmClock clock)
    {
        FilmRole? last = null;
        foreach (RoleSpan span in member.Spans.Where(span => span.Until > start && span.From <= end))
        {
            string role = span.IsDeposed ? "deposed" : span.Role switch { "unheard" => "unreachable", "absent" => "unknown", _ => span.Role };
            string word = role == "follower" && span.Leader == 0 ? "no leader" : TopologyNode.WordOf(role);
            string note = role is "down" or "unreachable" or "unknown" || span.Term == 0 ? "" : $"term {span.Term}";
            string leader = span.Leader == 0 ? "" : Units.MemberId(span.Leader);
            if ((last?.Role, last?.Word, last?.Note, last?.Leader) != (role, word, note, leader))
            {
                last = new FilmRole(Units.MemberId(member.Member), span.From <= start ? 0 : clock.TimeOf(span.From), role, word, note, leader);
                yield return last;
            }
        }
    }

    /// <summary>Finds the members whose election timeout is known: those that campaigned after it, and those that voted before it.</summary>
    private static IEnumerable<FilmCountdown> CountdownsOf(Election election, FilmClock clock)
    {
        HashSet<ulong> known = [];
        foreach (ClusterEvent item in election.Events.Where(item => item.Duration > TimeSpan.Zero && item.Kind is ClusterEventKind.CampaignStarted or ClusterEventKind.VoteGranted))
        {
            bool isFirst = known.Add(item.MemberId);
            if (item.Kind == ClusterEventKind.CampaignStarted)
            {
                DateTimeOffset from = item.At - item.Duration;
                yield return new FilmCountdown(Units.MemberId(item.MemberId), clock.TimeOf(from), clock.TimeOf(item.At), 1, 0);
            }
            else if (isFirst && election.LastLeaderMessageAt is { } lastMessage && item.At > lastMessage)
            {
                double left = Math.Clamp(1 - ((item.At - lastMessage) / item.Duration), 0, 1);
                yield return new FilmCountdown(Units.MemberId(item.MemberId), clock.TimeOf(lastMessage), clock.TimeOf(item.At), 1, left);
            }
        }
    }
}

/// <summary>A step of the election.</summary>
/// <param name="Real">Milliseconds since the first vote request, in reality.</param>
public sealed record FilmMoment(int At, double Real, string Kind, string Text);

/// <summary>From this time on, a member has this role.</summary>
/// <param name="Leader">The member that it follows; empty for none.</param>
public sealed record FilmRole(string Member, int At, string Role, string Word, string Note, string Leader);

/// <summary>A vote request or an answer on its way.</summary>
public sealed record FilmMessage(string From, string To, int At, int Until, string Kind, bool IsLost);

/// <summary>The ring of an election timeout; 1 is full.</summary>
public sealed record FilmCountdown(string Member, int At, int Until, double From, double To);

/// <summary>Converts times of an election into times of its replay.</summary>
internal sealed class FilmClock
{
    private readonly IReadOnlyList<SequenceStep> _steps;

    public FilmClock(IReadOnlyList<SequenceStep> steps, int first, int minStep, int maxStep, double slowness)
    {
        _steps = steps;
        int[] times = new int[steps.Count];
        times[0] = first;
        for (int i = 1; i < steps.Count; i++)
        {
            times[i] = times[i - 1] + (int)Math.Clamp((steps[i].At - steps[i - 1].At).TotalMilliseconds * slowness, minStep, maxStep);
        }

        Times = times;
    }

    /// <summary>The time of each step.</summary>
    public IReadOnlyList<int> Times { get; }

    /// <summary>
    /// A moment of a step has the time of that step; no two steps are simultaneous (see <see cref="CausalOrder"/>). Any other moment lies
    /// strictly between two steps. So does the end of a leader, which follows its last message.
    /// </summary>
    public int TimeOf(DateTimeOffset moment)
    {
        int next = 0;
        while (next < _steps.Count && _steps[next].At <= moment)
        {
            next++;
        }

        if (next == 0 || next == _steps.Count)
        {
            return next == 0 ? 0 : Times[^1];
        }

        double part = (moment - _steps[next - 1].At) / (_steps[next].At - _steps[next - 1].At);
        int length = Times[next] - Times[next - 1];
        bool isStep = part == 0 && _steps[next - 1].Kind != "heard";
        return Times[next - 1] + (isStep ? 0 : Math.Clamp((int)(part * length), 1, length - 1));
    }
}

/// <summary>What the replay gives its script.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ElectionFilm))]
internal sealed partial class ElectionFilmJson : JsonSerializerContext;
