namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>Tests of a node on real threads run alone: they check the exit code of the process, which every simulated cluster changes.</summary>
[CollectionDefinition(nameof(RealThreads), DisableParallelization = true)]
public sealed class RealThreads;
