using Xunit;

namespace WebEtcd.Testing;

/// <summary>The trait of tests that the part <c>slow-tests</c> of <c>.ci/run</c> runs, and its values.</summary>
public static class Gate
{
    public const string Trait = "Gate";

    /// <summary>
    /// A slow test. <c>dotnet test</c> runs it only in a long run, or if a filter selects it. It must not skip in the gate. A test that
    /// checks a table for completeness never gets this value, so that a missing row fails before the commit.
    /// </summary>
    public const string Only = "only";

    /// <summary>A test that <c>dotnet test</c> runs too, but with fewer seeds than the gate.</summary>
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
