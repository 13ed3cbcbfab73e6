using WebEtcd.Bench.Disks;

namespace WebEtcd.SystemTests.Harness;

/// <summary>
/// A test with its own clusters, which are killed at its end. A failed test shows the output of the processes. The test also fails if a member has crashed, since the others would
/// hide that.
/// </summary>
public abstract class ClusterTest : IAsyncDisposable
{
    private const int ShownCharacters = 3_000;
    private const string Crash = "Unhandled exception.";
    private readonly List<ServerCluster> _clusters = [];

    public virtual async ValueTask DisposeAsync()
    {
        foreach (ServerCluster cluster in _clusters)
        {
            await cluster.DisposeAsync();
            if (TestContext.Current.TestState?.Result == TestResult.Failed)
            {
                Show(cluster);
            }
        }
        GC.SuppressFinalize(this);
        Assert.All(_clusters.SelectMany(cluster => cluster.Members), NotCrashed);
    }

    /// <summary>Creates the members of a cluster without starting them.</summary>
    private protected ServerCluster Prepare(ClusterOptions options)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "signals to processes and the kernel's socket tables are Linux's here");
        var cluster = ServerCluster.Prepare(options);
        _clusters.Add(cluster);
        return cluster;
    }

    private protected async Task<ServerCluster> StartAsync(ClusterOptions? options = null)
    {
        ServerCluster cluster = Prepare(options ?? new ClusterOptions());
        await cluster.StartAsync();
        return cluster;
    }

    internal static void SkipWithoutSlowDisks()
    {
        if (SlowDisk.FindObstacle() is { } obstacle)
        {
            Assert.Skip(obstacle);
        }
    }

    /// <summary>Adds a line to the output of the test.</summary>
    private protected static void Tell(string text)
    {
        TestContext.Current.TestOutputHelper?.WriteLine(text);
        TestContext.Current.SendDiagnosticMessage("{0}: {1}", TestContext.Current.TestMethod?.MethodName ?? "", text);
    }

    /// <summary>Reads a number from the environment, so that the same test can run for a minute or for a night.</summary>
    private protected static int Setting(string variable, int fallback)
        => int.TryParse(Environment.GetEnvironmentVariable(variable), out int value) ? value : fallback;

    private static void NotCrashed(ClusterMember member)
    {
        string output = member.Output;
        int crash = output.IndexOf(Crash, StringComparison.Ordinal);
        if (crash >= 0)
        {
            Assert.Fail($"{member.Name} crashed: {output.Substring(crash, Math.Min(ShownCharacters, output.Length - crash))}");
        }
    }

    private static void Show(ServerCluster cluster)
    {
        string file = Path.Combine(Path.GetTempPath(), $"webetcd-cluster-output-{Guid.NewGuid():N}.txt");
        File.WriteAllText(file, cluster.Output);
        Tell($"All that the processes printed is in {file}. The last of each:");
        foreach (string? output in cluster.Members.Select(member => member.Output))
        {
            Tell(output.Length > ShownCharacters ? "…" + output[^ShownCharacters..] : output);
        }
    }
}
