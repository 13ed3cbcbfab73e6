// Tests start real processes on few processors. One test at a time keeps their deadlines realistic.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
[assembly: AssemblyFixture(typeof(WebEtcd.SystemTests.DotNet.Servers.SharedServers))]
