using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>What a replay begins with: the cause of the election, as far as the events prove it.</summary>
/// <param name="Text">The line before the first step.</param>
/// <param name="Leader">How the previous leader is drawn in place of its own role; null to draw that.</param>
/// <param name="Until">The end of <paramref name="Leader"/>.</param>
public sealed record FilmCause(string Text, IReadOnlyList<FilmCut> Cuts, FilmRole? Leader, int Until)
{
    private const int Always = int.MaxValue;

    internal static FilmCause Of(Election election, SequenceDiagram diagram, IReadOnlyList<FilmRole> roles, FilmClock clock)
    {
        string leader = Units.MemberId(election.FormerLeader);
        int EndOf(CutLink cut) => cut.Until is { } end && end <= diagram.Steps[^1].At ? clock.TimeOf(end) : Always;
        FilmCut[] cuts = [.. election.Cuts.Select(cut => new FilmCut(leader, Units.MemberId(cut.Member), EndOf(cut)))];

        // A cut to another member does not explain why the successor heard nothing.
        bool isCutOff = election.Cuts.Any(cut => election.After is null || cut.Member == election.After.Leader);
        FilmRole? shown = election.Cause switch
        {
            ElectionCause.ProcessEnded => new(leader, 0, "down", TopologyNode.WordOf("down"), "", ""),
            ElectionCause.Silence when !isCutOff => new(leader, 0, "unreachable", "silent", "", ""),
            _ => null,
        };

        // A member that acts or takes a new role runs again.
        IEnumerable<int> signsOfLife = roles
            .Where(role => role.Member == leader && role.Role is not ("leader" or "deposed" or "unreachable" or "unknown" or "down"))
            .Select(role => role.At)
            .Concat(diagram.Steps.Where(step => step.Member == election.FormerLeader).Select(step => clock.Times[step.Number - 1]));
        return new FilmCause(TextOf(election, diagram.NameOf), cuts, shown, signsOfLife.Append(Always).Min());
    }

    private static string TextOf(Election election, Func<ulong, string> nameOf)
    {
        string others = MemberNames.Join(election.Cuts.Select(cut => nameOf(cut.Member)));
        return (election.CauseText, election.Cuts.Count) switch
        {
            ("", 0) => "Before the election. Its cause is not known.",
            ("", _) => $"Cause: {nameOf(election.FormerLeader)} was cut off from {others}.",
            (string cause, 0) => $"Cause: {cause}.",
            (string cause, _) => $"Cause: {cause}. It was cut off from {others}.",
        };
    }
}

/// <summary>A link that is cut from the start of the replay.</summary>
public sealed record FilmCut(string From, string To, int Until);
