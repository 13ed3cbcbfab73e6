using WebEtcd.Node.Leadership;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>Puts back bugs that the rules once had. The random worlds must find each one, in a world that the product passes.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class MovePlantTests(ITestOutputHelper output)
{
    private static readonly Variant Product = Variant.Product;
    private static readonly Variant WithoutResignation = Product with { Resignation = new ResignationRules(isOn: false) };

    private static readonly Dictionary<string, Bug> Bugs = new()
    {
        ["a disk hiccup leaves a far leader"] =
            new(Product with { Handover = new WithoutCommitTimes() }, Theme.Disks, Invariant.Latency, Seed: 298),
        ["load is mistaken for distance"] =
            new(Product with { MarksLoadedPings = false }, Theme.Import, Invariant.Calm, Seed: 89),
        ["the bypass keeps a bad leader"] =
            new(WithoutResignation, Theme.BadLink, Invariant.Puts, Seed: 3),
        ["small appends keep a bad leader"] =
            new(WithoutResignation with { HasBypass = false }, Theme.BadLink, Invariant.Recovery, Seed: 33),
        ["a healthy leader resigns when a follower returns"] =
            new(Product with { Resignation = new WithoutPatience() }, Theme.Absence, Invariant.Recovery, Seed: 79),
        ["a leader resigns without a successor"] =
            new(Product with { Resignation = new TrustingConnections() }, Theme.SecondOutage, Invariant.Reads, Seed: 14),
    };

    public static TheoryData<string> Names => [.. Bugs.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Random_worlds_find_the_bug(string name)
    {
        Assert.SkipWhen(LongRun.IsQuick, LongRun.SkipMessage);
        Bug bug = Bugs[name];
        Assert.Contains(Enumerable.Range(1, 600).Where(seed => PlanDraw.ThemeOf(seed) == bug.Theme).KnownFirst(bug.Seed), seed =>
        {
            MovePlan plan = PlanDraw.Of(seed);
            var judge = new MoveJudge(plan, bug.Variant);
            Violation? violation = judge.FindViolation(bug.Invariant);
            output.WriteLine($"seed {seed}: {violation?.Text ?? judge.Outcome.ToString()}");
            return violation is not null && new MoveJudge(plan, Product).FindViolation(bug.Invariant) is null;
        });
    }

    /// <param name="Seed">A world that is known to show the bug.</param>
    private sealed record Bug(Variant Variant, Theme Theme, Invariant Invariant, int Seed);

    private sealed class WithoutCommitTimes() : HandoverRules(isOn: true)
    {
        protected override bool WouldCommitSlower(HandoverFacts facts, VoterDistances distances, ulong successor) => false;
    }

    /// <summary>The delay from a follower's absence counts against the leader, and no second resignation repairs that.</summary>
    private class WithoutPatience() : ResignationRules(isOn: true)
    {
        protected override bool AreOthersBehind(ResignationMemory before, HandoverFacts facts, MemberView[] others, int quorum) => false;

        protected override bool HasBudget(HandoverFacts facts, ulong[] voters, bool hasLasted) => base.HasBudget(facts, voters, hasLasted: false);
    }

    /// <summary>A silent member also counts until its connections are closed.</summary>
    private sealed class TrustingConnections : WithoutPatience
    {
        protected override bool Reaches(MemberView from, MemberView to) => from.Links.Any(link => link.MemberId == to.MemberId && link.IsConnected);
    }
}
