using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Reassurance;

/// <summary>"Solved", "You can lose a member" and each good result of a check were true when they were observed.</summary>
public sealed class ReassuranceTests(ITestOutputHelper output)
{
    private const int MaxPlantSeeds = 60;

    [Fact]
    [Trait(Needs.Trait, Needs.Time)]
    [Trait(Gate.Trait, Gate.MoreSeeds)]
    public void Each_reassuring_statement_was_true()
    {
        var witness = new Witness();
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 8, medium: 30, large: 300)))
        {
            var run = new ReassuranceRun(seed, [witness]);
            run.Run();
            Assert.True(witness.False.Count == 0, $"seed {seed}:\n{string.Join('\n', witness.False)}\n{string.Join('\n', run.Story)}");
        }

        output.WriteLine(string.Join('\n', witness.Made));
    }

    /// <summary>Statements do not change a run, so one run serves all plants.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_plant_for_each_statement_is_found()
    {
        Dictionary<string, Witness> plants = new()
        {
            ["Solved member-unreachable"] = new() { NewTracker = minDuration => new SolvedByAbsence(minDuration) },
            ["Solved disk-nearly-full"] = new() { NewTracker = minDuration => new SolvedByAbsence(minDuration) },
            ["members"] = new() { See = view => WithAll(view, member => AsReportedNow(view, member)) },
            ["leader"] = new() { See = view => WithAll(view, member => AsFollowerOf(view.FindLeader(), member)) },
            ["connections"] = new() { Report = WithOpenLinks },
            ["can lose"] = new() { Report = WithOpenLinks },
            ["member-lists"] = new() { Report = member => member with { MemberList = member.MemberList with { Fingerprint = 1 } } },
            ["hashes"] = new() { See = view => WithAll(view with { Alarms = [] }, member => AsEqualToAll(view, member)) },
            ["clocks"] = new() { Report = member => member with { ClockAhead = TimeSpan.Zero } },
            ["alarms"] = new() { See = view => view with { Alarms = [] } },
            ["space"] = new() { Report = member => member with { Storage = member.Storage with { DiskFreeBytes = 1L << 40 } } },
            ["endpoints Good"] = new() { Report = member => member with { ProcessId = member.MemberId } },
        };
        foreach (int seed in Enumerable.Range(1, MaxPlantSeeds).KnownFirst(1, 2, 3, 4, 8, 19).TakeWhile(_ => plants.Count > 0))
        {
            new ReassuranceRun(seed, [.. plants.Values]).Run();
            foreach ((string kind, Witness plant) in plants.Where(plant => plant.Value.False.ContainsKey(plant.Key)).ToList())
            {
                output.WriteLine($"{kind}: seed {seed}, {plant.False[kind]}");
                plants.Remove(kind);
            }
        }

        Assert.Empty(plants.Keys);
    }

    private static ClusterView WithAll(ClusterView view, Func<MemberView, MemberView> change) => view with { Members = [.. view.Members.Select(change)] };

    private static MemberView AsReportedNow(ClusterView view, MemberView member) =>
        member with { Reachable = true, ObservedAt = view.FindServing()?.ObservedAt ?? member.ObservedAt };

    private static MemberView AsEqualToAll(ClusterView view, MemberView member) =>
        member with { Comparison = member.Comparison with { Equal = [.. view.Members.Select(other => new ComparedMember { MemberId = other.MemberId })] } };

    private static MemberView AsFollowerOf(MemberView? leader, MemberView member) =>
        leader is null ? member : member with { Raft = member.Raft with { LeaderId = leader.MemberId, Term = leader.Raft.Term } };

    private static MemberView WithOpenLinks(MemberView member) => member with { Links = [.. member.Links.Select(link => link with { IsConnected = true })] };

    private sealed class SolvedByAbsence(TimeSpan minDuration) : FindingTracker(minDuration)
    {
        protected override FindingEnd? FindEnd(Finding finding, MemberView? subject, ClusterEvidence seen, IReadOnlyList<Finding> present) =>
            base.FindEnd(finding, subject, seen, present) ?? FindingEnd.Solved;
    }
}
