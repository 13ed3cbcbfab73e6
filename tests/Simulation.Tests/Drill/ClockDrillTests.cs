using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The drill with skewed and jumping clocks, and with removed members.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class ClockDrillTests(ITestOutputHelper output)
{
    private static readonly string[] s_expected =
        [ClockEpisodes.Restored, ClockEpisodes.Ambiguous, ClockEpisodes.Pruned, nameof(ClockEpisodes.RemoveMember)];

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_wrong_clock_changes_no_restore_and_stops_no_pruning()
    {
        int[] seeds = [.. SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 1, gate: 4, medium: 30, large: 500))];
        SortedDictionary<string, int> totals = JoinSeeds.RunAll(seeds, output, seed => Run(seed, new DrillPlant()).Checks.Counts);

        Assert.True(!SeedRange.AreUsual || seeds.Length < 30 || Array.TrueForAll(s_expected, totals.ContainsKey), "too little happened");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_restore_that_trusts_the_times_in_names_is_found() =>
        JoinSeeds.FindViolation(Enumerable.Range(1, 60), output, seed => Run(seed, new NamesDecide()), "a restore takes another time");

    private static DrillWorld Run(int seed, DrillPlant plant)
    {
        var world = new DrillWorld(seed, plant, backups: DrillSettings.Draw(seed) with { IsContinuous = true }) { RunsWithJoin = false };
        world.States = new RealStates(world);
        world.RunSeed(seed, nameof(ClockDrillTests), () => Live(world));
        return world;
    }

    private static void Live(DrillWorld world)
    {
        var tool = new RestoreTool(world);
        var checks = new DrillChecks(world, tool);
        var steps = new DrillSteps(world, checks);
        var clocks = new ClockEpisodes(world, checks, steps, tool);
        Action[] kinds = [clocks.JumpClock, clocks.JumpClock, clocks.BootWithWrongClock, clocks.LetSkewedFollowersWrite];
        List<Action> episodes = [.. Enumerable.Range(0, steps.Random.Next(1, 4)).Select(_ => world.Scheduler.OneOf(kinds))];
        if (world.Scheduler.Chance(50))
        {
            episodes.Insert(steps.Random.Next(episodes.Count + 1), clocks.RemoveMember);
        }

        new BackupEpisodes(world, checks, steps, tool).Adopt();
        steps.Heal();
        steps.Wait(10, 20);
        bool needsChain = tool.List().Chains.Count > 1;
        foreach (Action episode in episodes)
        {
            world.Trace.Add("begins an episode", 0, text: episode.Method.Name);
            world.Checks.Count(episode.Method.Name);
            episode();
            steps.Wait(0, 10);
            clocks.CheckTimes();
        }

        // With daily backups, a life ends before anything is due to be pruned.
        if (world.Backups.Interval < TimeSpan.FromDays(1))
        {
            clocks.CheckPruning(needsChain);
        }
    }

    /// <summary>Injected bug: a restore looks only at the last piece whose name has the time, and at its neighbours.</summary>
    private sealed class NamesDecide : DrillPlant
    {
        public override RestoreRules RestoreRules { get; } = new Rules();

        private sealed class Rules : RestoreRules
        {
            public override TimeChoice ChooseRevision(IReadOnlyList<PeriodTimes> periods, long timeMs)
            {
                (CoveredPeriod period, IReadOnlyList<RevisionTime> times) = periods[^1];
                ChainFile[] pieces = [.. period.Pieces];
                int number = Array.FindLastIndex(pieces, piece => piece.From.TimeMs <= timeMs && timeMs <= piece.To.TimeMs);
                if (number < 1)
                {
                    return base.ChooseRevision(periods, timeMs);
                }

                long after = pieces[number - 1].From.Revision;
                long last = pieces[Math.Min(number + 1, pieces.Length - 1)].To.Revision;
                long found = OriginSlices.RevisionAt(times.Where(time => time.Revision > after && time.Revision <= last), timeMs);
                long revision = Math.Max(found > 0 ? found : after, period.Start.Revision);
                return new TimeChoice(TimeOutcome.Found, [new RevisionTime(revision, timeMs)], period);
            }
        }
    }
}
