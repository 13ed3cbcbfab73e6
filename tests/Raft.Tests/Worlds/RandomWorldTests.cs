using WebEtcd.Testing;

namespace WebEtcd.Raft.Tests.Worlds;

[Trait(Needs.Trait, Needs.Time)]
public sealed class RandomWorldTests(ITestOutputHelper output)
{
    internal const string SeedsVariable = "WEBETCD_RAFT_SEEDS";
    private const int QuickWorlds = 300;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Committed_entries_are_never_lost_and_a_healed_group_makes_progress()
    {
        int[] seeds = [.. SeedRange.Of(SeedsVariable, LongRun.Count(QuickWorlds, medium: 2000, large: 10_000))];

        var counts = seeds.SelectMany(seed => Check(seed, resigns: seed % 5 == 0)).CountBy(kind => kind).ToDictionary();

        output.WriteLine($"{seeds.Length} worlds: {string.Join(", ", counts)}");
        foreach (WorldEvent kind in Enum.GetValues<WorldEvent>())
        {
            Assert.True(seeds.Length < QuickWorlds || counts.GetValueOrDefault(kind) > 20, $"too few of {kind}");
        }
    }

    internal static List<WorldEvent> Check(int seed, bool resigns)
    {
        var world = new RandomWorld(seed) { Resigns = resigns };
        var checks = new WorldChecks(world.Members);
        try
        {
            world.Run(checks);
            new Healing(world.Members, checks).Run();
            return checks.Events;
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{SeedsVariable}={seed}-{seed}: {error.Message}\n{world.Settings}", error);
        }
    }
}
