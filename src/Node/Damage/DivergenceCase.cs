using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Damage;

/// <summary>What is known of one member while members are on different timelines.</summary>
/// <param name="Summary">Null if it has not reported.</param>
internal sealed record MemberHistory(ulong MemberId, string Name, CopySummary? Summary)
{
    /// <summary>Why it has stopped serving; empty if it has not diverged.</summary>
    public string Reason { get; init; } = "";

    public bool IsDiverged => Reason.Length > 0;
}

/// <summary>
/// Members on different timelines. It prefers none: either timeline may have the writes that matter, and so may a backup.
/// </summary>
/// <param name="Copies">All members, of which at least one has diverged.</param>
/// <param name="HasQuorum">Whether the members that have not diverged have a leader.</param>
internal sealed record DivergenceCase(IReadOnlyList<MemberHistory> Copies, bool HasQuorum)
{
    public const string Title = "Members are on different timelines";

    public Finding ToFinding()
    {
        IEnumerable<string> stops = Copies.Where(copy => copy.IsDiverged)
            .Select(copy => $"{copy.Name} has stopped serving, and keeps its data: {copy.Reason}. ");
        string cause = string.Concat(stops)
            + string.Concat(Copies.GroupBy(copy => copy.Summary).Select(Describe))
            + "This happens when disks are rolled back, for example to machine snapshots. "
            + "Each timeline may have acknowledged writes that the other lacks.";
        return new Finding(FindingLevel.Error, FindingCodes.HistoriesDiffer, Title, cause, RecoverySteps.AskDoctor)
        {
            IsNotifiedAtOnce = true,
        };
    }

    private static string Describe(IGrouping<CopySummary?, MemberHistory> members) =>
        members.Key is { } summary ? $"The timeline of {NamesOf(members)}: {summary.Describe()}. " : $"The state of {NamesOf(members)} is "
            + "not known. ";

    private static string NamesOf(IEnumerable<MemberHistory> members) => string.Join(", ", members.Select(member => member.Name));
}
