using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests;

/// <summary>
/// The seeds of this run. <c>WEBETCD_SIM_SEEDS</c> chooses those of simulated clusters, <c>WEBETCD_NODE_SEEDS</c> those of the single node on real threads: a
/// number of seeds, or <c>first-last</c>.
/// </summary>
internal static class Seeds
{
    public static IEnumerable<int> OfClusters() => SeedRange.Of("WEBETCD_SIM_SEEDS", Gate.Count(quick: 8, gate: 30, medium: 200, large: 500));

    public static IEnumerable<int> Of(int count) => SeedRange.Of("WEBETCD_NODE_SEEDS", count);

    /// <summary>Runs one seed; a failure names the seed and how to run it again.</summary>
    public static async Task ReplayableAsync(int seed, Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (Exception error)
        {
            throw new InvalidOperationException(
                $"seed {seed} failed; again with: WEBETCD_NODE_SEEDS={seed}-{seed} "
                    + $"dotnet test tests/Simulation.Tests --filter FullyQualifiedName~SingleNode\n{error.Message}",
                error);
        }
    }
}
