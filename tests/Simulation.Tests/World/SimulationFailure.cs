namespace WebEtcd.Simulation.Tests.World;

/// <summary>A seed has violated an invariant. The message says which one, and how to run the seed again.</summary>
internal sealed class SimulationFailure(int seed, WorldSettings settings, SimulationRun? run, Exception reason)
    : Exception(
        $"seed {seed}: {reason.Message}\n"
        + $"again with: WEBETCD_SIM_SEEDS={seed}-{seed} WEBETCD_SIM_TRACE=1 "
        + $"dotnet test tests/Simulation.Tests --filter FullyQualifiedName~{settings.TestClass}\n"
        + $"world: {settings}\n{string.Join('\n', (object[])[.. run?.World.Members.Values ?? []])}",
        reason)
{
    /// <summary>The last events before the failure.</summary>
    public string Trace { get; } = run?.World.Trace.Text() ?? string.Empty;

    /// <summary>The violation, in one line.</summary>
    public string Violation { get; } = reason.Message;
}
