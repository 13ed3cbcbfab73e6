using WebEtcd.Testing;

namespace WebEtcd.Simulation.Tests;

/// <summary>The trait of tests that the part <c>simulation</c> of <c>.ci/run</c> runs, and its values.</summary>
internal static class Gate
{
    public const string Trait = "Gate";

    /// <summary>A slow test of the simulation itself. <c>dotnet test</c> runs it only in a long run, or if a filter selects it.</summary>
    public const string Only = "only";

    /// <summary>A test that runs more seeds in the gate than in <c>dotnet test</c>.</summary>
    public const string MoreSeeds = "seeds";

    private static readonly bool s_isRunning = Environment.GetEnvironmentVariable(LongRun.Variable) == "gate";

    /// <summary>Whether this run has at least the seeds of the gate, which are known to contain the rare events.</summary>
    public static bool HasRareEvents => SeedRange.AreUsual && (s_isRunning || !LongRun.IsQuick);

    /// <summary>Returns the number of seeds for this run.</summary>
    public static int Count(int quick, int gate, int medium, int large)
    {
        // Without the trait, the further seeds would never run.
        Assert.Contains(Trait, TestContext.Current.Test!.Traits.Keys);
        return LongRun.Count(s_isRunning ? gate : quick, medium, large);
    }
}
