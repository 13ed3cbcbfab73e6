using System.Globalization;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Elections;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>State of the page Cluster in its address. <c>MembersAddress</c> has that of its forms.</summary>
/// <param name="Term">The term whose election is shown; null for the latest election with a result, or the present one.</param>
/// <param name="At">Start of a group of events of that term that elected no leader, in milliseconds since 1970; null for the election of the leader.</param>
/// <param name="Member">Name or hex ID of the open member; null for none.</param>
/// <param name="Range">The time of the timelines; without a length, all recorded time.</param>
public sealed record ElectionsAddress(ulong? Term, long? At, string? Member, TimeRange Range)
{
    public static readonly ElectionsAddress Default = new(null, null, null, new TimeRange(0));

    /// <summary>Tolerance for <see cref="At"/>: it has whole milliseconds, and times move when the clocks of members are compared again.</summary>
    private const long SameMomentMs = 2000;

    public static ElectionsAddress Parse(string? term, string? at, string? member, string? span, string? until = null) => new(
        ulong.TryParse(term, NumberStyles.None, CultureInfo.InvariantCulture, out ulong termNumber) ? termNumber : null,
        long.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out long startMs) ? startMs : null,
        string.IsNullOrEmpty(member) ? null : member,
        TimeRange.Parse(span, until));

    /// <summary>Name of the playground's lesson whose text is shown; null for none.</summary>
    public string? Lesson { get; init; }

    public string Link => PageLinks.With(
        PageLinks.Cluster,
        ("term", Term?.ToString(CultureInfo.InvariantCulture)),
        ("at", At?.ToString(CultureInfo.InvariantCulture)),
        ("member", Member),
        ("lesson", Lesson),
        ("span", Range.Span),
        ("until", Range.Until));

    public ElectionsAddress For(Election election) => this with
    {
        Term = election.Term,
        At = election.Outcome == ElectionOutcome.Elected ? null : election.From.ToUnixTimeMilliseconds(),
    };

    /// <summary>The election at this address; null when none is recorded.</summary>
    /// <param name="elections">The elections to choose from, newest first.</param>
    public Election? Choose(IReadOnlyList<Election> elections)
    {
        if (Term is not { } term)
        {
            // A member that only came back, or asked in vain, has not held an election.
            return elections.FirstOrDefault(election => election.Outcome is ElectionOutcome.Elected or ElectionOutcome.Open)
                ?? elections.FirstOrDefault(election => election.Outcome == ElectionOutcome.Refused)
                ?? (elections.Count > 0 ? elections[0] : null);
        }

        Election[] electionsOfTerm = [.. elections.Where(election => election.Term == term)];
        return At is { } at
            ? electionsOfTerm.Where(election => Math.Abs(election.From.ToUnixTimeMilliseconds() - at) <= SameMomentMs).MinBy(election => Math.Abs(election.From.ToUnixTimeMilliseconds() - at))
            : electionsOfTerm.FirstOrDefault(election => election.Outcome == ElectionOutcome.Elected) ?? electionsOfTerm.FirstOrDefault();
    }

    /// <summary>Start of the timelines.</summary>
    public DateTimeOffset Start(ElectionHistory history) => Range.Minutes == 0 ? history.From : End(history) - TimeSpan.FromMinutes(Range.Minutes);

    /// <summary>End of the timelines.</summary>
    public DateTimeOffset End(ElectionHistory history) => Range.End(history.Now) ?? history.Now;

    /// <summary>Whether the timelines end in the past. Then only the elections of that time are listed.</summary>
    public bool IsPast(ElectionHistory history) => Range.End(history.Now) is not null;
}
