namespace WebEtcd.Simulation.Tests;

/// <summary>The order in which a search for a planted bug tries its seeds.</summary>
internal static class PlantSeeds
{
    /// <summary>
    /// Moves the seeds that are known to show the bug to the front. After a change of the product they may not, and the search goes on.
    /// Its output then names the seed to enter.
    /// </summary>
    public static IEnumerable<int> KnownFirst(this IEnumerable<int> seeds, params int[] known) => seeds.OrderBy(seed => !known.Contains(seed));
}
