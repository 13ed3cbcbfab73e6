using WebEtcd.Raft.Tests.Exploration;
using WebEtcd.Raft.Tests.Worlds;
using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.OtherCores;

/// <summary>Tests the checks themselves, on copies of the core in which one rule of docs/raft.md is broken.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class InjectedBugTests(ITestOutputHelper output)
{
    private const int MaxWorlds = 2000;

    private static readonly Dictionary<string, Bug> Bugs = new()
    {
        ["rule 5: promises do not wait for the disk"] = new(
            new("Batches/Outbox.cs", "=> _promises,", "=> _immediate,"),
            "slow disks",
            "CommittedIsDurable"),
        ["rule 7: a vote needs no sync"] = new(
            new("Batches/Batcher.cs", " || hard.Term != _handedHardState.Term || hard.Vote != _handedHardState.Vote", ""),
            "crash of a voter",
            "MoreThanOneLeader"),
        ["rule 9: a member campaigns before it has applied a change"] = new(
            new("Elections/Elections.cs", " && !log.HasUnappliedConfiguration()", ""),
            "transfer to a removed voter",
            "OnlyVotersCampaign"),
        ["rule 10: a member votes twice"] = new(
            new("Elections/VoteRules.cs", "needsFreeVote && own.Vote != 0", "false"),
            "two campaigns",
            "MoreThanOneLeader"),
        ["rule 10: a shorter log gets the vote"] = new(
            new("Log/MemberLog.cs", " || (Term == other.Term && Index < other.Index)", ""),
            "read at a new leader",
            "LeaderCompleteness"),
        ["rule 16: an old append truncates the log"] = new(
            new("Log/MemberLog.cs", "TermAt(entry.Index) != entry.Term", "true"),
            "old appends",
            "CommittedIsDurable"),
        ["rule 21: an entry of an older term is committed by counting"] = new(
            new("Leading/Leadership.cs", " || _log.TermAt(stored) != _term", ""),
            "figure 8",
            "LeaderCompleteness"),
        ["rule 31: two changes are pending"] = new(
            new("Leading/Proposals.cs", "!IsChangePending && ", ""),
            "two removals",
            "LeaderCompleteness"),
        ["rule 33: a new leader answers reads before its first commit"] = new(
            new("Leading/LeaderReads.cs", " || log.TermAt(log.Commit) != term", ""),
            "read at a new leader",
            "FreshRead"),
        ["rule 35: a leader answers reads without heartbeats"] = new(
            new("Leading/LeaderReads.cs", "ConfirmsItself(request, replication.Roster)", "true"),
            "read at a deposed leader",
            "FreshRead"),
    };

    public static TheoryData<string> Names => [.. Bugs.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Each_check_finds_the_bug(string name)
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        Bug bug = Bugs[name];
        OtherCore broken = await OtherCore.CurrentWithAsync(bug.Edit);

        foreach (bool preVote in (bool[])[true, false])
        {
            string? violation = broken.Bind(Search)(bug.Scenario, preVote);
            output.WriteLine($"model checker: {violation}");
            Assert.StartsWith(bug.Invariant, violation, StringComparison.Ordinal);
        }

        Exception? failure = Record.Exception(broken.Bind(CheckWorlds));
        output.WriteLine($"random worlds: {failure?.Message}");
        Assert.Contains(failure?.InnerException?.GetType().Name, (string?[])["InvariantViolationException", "RaftInvariantException"]);
    }

    private static string? Search(string scenario, bool preVote) => Scenario.Named(scenario).Search(preVote).Violation;

    private static void CheckWorlds()
    {
        for (int seed = 1; seed <= MaxWorlds; seed++)
        {
            RandomWorldTests.Check(seed, resigns: false);
        }
    }

    private sealed record Bug(SourceEdit Edit, string Scenario, string Invariant);
}
