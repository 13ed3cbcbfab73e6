using WebEtcd.Logic.Cluster;
using WebEtcd.Logic.Elections;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>The title of an election, and its effect on clients. The steps between them have the sentences that the members recorded.</summary>
/// <param name="voters">Number of voting members at the time of the election.</param>
public sealed class ElectionStory(Func<ulong, string> nameOf, int voters)
{
    public string Title(Election election) => election.Outcome switch
    {
        ElectionOutcome.Elected => $"{nameOf(election.After!.Leader)} became leader in term {election.After.Term}",
        ElectionOutcome.Open => "No leader",
        ElectionOutcome.Refused => $"{CandidatesOf(election)} asked for votes without success",
        _ => $"{JoinNames(election.Events.Select(item => item.MemberId).Distinct())} joined term {election.Term}",
    };

    /// <returns>Null if the effect is unknown.</returns>
    public string? Ending(Election election) => election switch
    {
        { Outcome: ElectionOutcome.Elected, WriteWait: { } wait } => $"Writes waited for {Units.Span(wait)}.",
        { Outcome: ElectionOutcome.Refused, Before: { } term } when !(term.Until <= election.Until) =>
            $"{nameOf(term.Leader)} stayed leader in term {term.Term}. "
            + $"{CandidatesOf(election)} had lost contact with it, so requests there waited or failed.",
        { Outcome: ElectionOutcome.Open } => $"Writes wait until a member has {(voters / 2) + 1} of {Units.Plural(voters, "vote", "votes")}.",
        _ => null,
    };

    private string CandidatesOf(Election election) => JoinNames(election.Rounds.Select(round => round.Candidate).Distinct());

    private string JoinNames(IEnumerable<ulong> members) => MemberNames.Join(members.Select(nameOf));
}
