using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing;
using LargeRevisionException = WebEtcd.Node.Standby.LargeRevisionException;
using SourceChanges = WebEtcd.Node.Standby.SourceChanges;

namespace WebEtcd.Simulation.Tests.Following;

/// <summary>Runs clusters that copy another one, and tests that deliberate bugs are found.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class FollowTests(ITestOutputHelper output)
{
    private const int MaxPlantSeeds = 60;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Random_faults_never_make_a_copy_differ_or_two_clusters_accept_writes()
    {
        int taken = 0;
        int hashed = 0;
        int worlds = 0;
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 20, large: 40)))
        {
            using var run = new FollowRun(seed);
            run.Run();
            worlds++;
            taken += run.HasTakenOver ? 1 : 0;
            hashed += run.ComparedMembers;
        }

        output.WriteLine($"{worlds} clusters: {taken} have taken over, hashes of {hashed} members were compared");
        Assert.True(!SeedRange.AreUsual || worlds < 20 || (taken > worlds / 5 && hashed > worlds), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_copy_pauses_while_its_memory_is_full_and_goes_on_when_there_is_room()
    {
        using var run = new FollowRun(seed: 1, settings: WorldSettings.Quiet(founders: 1));
        run.RunOutOfMemory();
        Assert.Equal(1, run.ComparedMembers);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_fenced_source_is_copied_only_after_it_is_disarmed()
    {
        using var run = new FollowRun(seed: 1, settings: WorldSettings.Quiet(founders: 3));
        run.RunWithFencedSource();
        Assert.Equal(3, run.ComparedMembers);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Revisions_that_do_not_fit_into_memory_are_taken_from_backups()
    {
        List<long> refused = [];
        foreach (int seed in SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 3, medium: 10, large: 20)))
        {
            using var run = new FollowRun(seed, (source, scheduler, life) => new NarrowConnection(source, scheduler, life, refused));
            run.Run();
        }

        Assert.True(!SeedRange.AreUsual || refused.Count > 0, "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_missing_event_is_found() => FindOut(static (source, scheduler, life) => new LeakyConnection(source, scheduler, life));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_event_that_is_copied_twice_is_found() => FindOut(static (source, scheduler, life) => new RepeatingConnection(source, scheduler, life));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Two_clusters_that_accept_writes_are_found() => FindOut(static (source, scheduler, life) => new FencelessConnection(source, scheduler, life));

    private void FindOut(Func<SimulatedSource, Scheduler, MemberLife, SimulatedConnection> connect)
    {
        for (int seed = 1; seed <= MaxPlantSeeds; seed++)
        {
            using var run = new FollowRun(seed, connect);
            try
            {
                run.Run();
            }
            catch (InvalidOperationException failure)
            {
                output.WriteLine($"found by {failure.Message.Split('\n')[0]}");
                return;
            }
        }

        Assert.Fail($"not found in {MaxPlantSeeds} clusters");
    }

    /// <summary>Its watches end before each revision with more than two changes.</summary>
    private sealed class NarrowConnection(SimulatedSource source, Scheduler scheduler, MemberLife life, List<long> refused)
        : SimulatedConnection(source, scheduler, life)
    {
        private const int MaxChanges = 2;

        protected override SourceChanges Read(long from)
        {
            SourceChanges changes = base.Read(from);
            long large = changes.Events.CountBy(change => change.Kv.ModRevision).FirstOrDefault(revision => revision.Value > MaxChanges).Key;
            if (large == from)
            {
                refused.Add(large);
                throw new LargeRevisionException(large, MaxChanges);
            }

            return large == 0 ? changes : new SourceChanges([.. changes.Events.Where(change => change.Kv.ModRevision < large)], large - 1);
        }
    }

    /// <summary>Leaves out the last event of a revision with several.</summary>
    private sealed class LeakyConnection(SimulatedSource source, Scheduler scheduler, MemberLife life) : SimulatedConnection(source, scheduler, life)
    {
        protected override SourceChanges Read(long from)
        {
            SourceChanges changes = base.Read(from);
            return changes.Events is [.., { } previous, { } last] && previous.Kv.ModRevision == last.Kv.ModRevision ? changes with { Events = [.. changes.Events.SkipLast(1)] } : changes;
        }
    }

    /// <summary>Delivers the last event twice.</summary>
    private sealed class RepeatingConnection(SimulatedSource source, Scheduler scheduler, MemberLife life) : SimulatedConnection(source, scheduler, life)
    {
        protected override SourceChanges Read(long from)
        {
            SourceChanges changes = base.Read(from);
            return changes.Events is [.., Event last] ? changes with { Events = [.. changes.Events, last] } : changes;
        }
    }

    /// <summary>Reports a fence that does not exist.</summary>
    private sealed class FencelessConnection(SimulatedSource source, Scheduler scheduler, MemberLife life) : SimulatedConnection(source, scheduler, life)
    {
        public override Task FenceAsync(CancellationToken cancellation) => Task.CompletedTask;

        protected override bool IsFenced => true;
    }
}
