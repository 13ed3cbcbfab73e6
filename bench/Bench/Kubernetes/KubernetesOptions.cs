using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Compare;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>The flags of <c>kubernetes</c>.</summary>
internal sealed record KubernetesOptions
{
    /// <summary>A pod must live longer than its start and end take.</summary>
    private const double MinimumPodSeconds = 10;

    public required IReadOnlyList<ServerCommand> Systems { get; init; }

    /// <summary>The directory for all data, so that both systems use the same file system.</summary>
    public required string Directory { get; init; }

    /// <summary>Members of the store's cluster.</summary>
    public int Members { get; init; } = 1;

    public int ApiServers { get; init; } = 3;

    /// <summary>Nodes of the first size.</summary>
    public int Nodes { get; init; } = ClusterShape.ReferenceNodes;

    /// <summary>The cluster does not grow beyond this.</summary>
    public int MaximumNodes { get; init; }

    /// <summary>How often a size is measured before it counts as missed.</summary>
    public int Tries { get; init; } = 2;

    public int PodsPerNode { get; init; }

    /// <summary>Pods that 5,000 nodes create each second.</summary>
    public double PodsPerSecond { get; init; }

    /// <summary>Length of each measurement in seconds.</summary>
    public double Seconds { get; init; }

    public double WarmupSeconds { get; init; }

    /// <summary>Time between two compactions. Each measurement has at least one, in its middle.</summary>
    public double CompactionSeconds { get; init; }

    /// <summary>Service level: the highest 99th percentile of writes.</summary>
    public double WriteMs { get; init; }

    /// <summary>Service level: the highest 99th percentile of the time from a write to its event.</summary>
    public double WatchMs { get; init; }

    public long QuotaBytes { get; init; }

    /// <summary>Whether lists use <c>RangeStream</c> where the store has it, as Kubernetes 1.37 does.</summary>
    public bool StreamsLists { get; init; }

    /// <exception cref="UsageException">A flag has an invalid value.</exception>
    public static KubernetesOptions Parse(Flags flags)
    {
        var options = new KubernetesOptions
        {
            Systems = CompareOptions.SystemsOf(flags),
            Directory = flags.Text("directory") ?? Path.GetTempPath(),
            Members = flags.Number("members", 1, 1, 5),
            ApiServers = flags.Number("apiservers", 3, 1, 20),
            Nodes = flags.Number("nodes", ClusterShape.ReferenceNodes, 100, 1_000_000),
            MaximumNodes = flags.Number("max-nodes", 160_000, 100, 1_000_000),
            Tries = flags.Number("tries", 2, 1, 100),
            PodsPerNode = flags.Number("pods-per-node", 3, 1, 250),
            PodsPerSecond = flags.Quantity("pods-per-second", 100),
            Seconds = flags.Quantity("seconds", 30),
            WarmupSeconds = flags.Quantity("warmup", 10),
            CompactionSeconds = flags.Quantity("compaction", 300),
            WriteMs = flags.Quantity("write-ms", 100),
            WatchMs = flags.Quantity("watch-ms", 200),
            StreamsLists = flags.Switch("range-stream"),
            QuotaBytes = 1024L * 1024 * 1024 * flags.Number("quota-gib", 64, 1, 1024),
        };
        return options switch
        {
            { Seconds: < 1 } => throw new UsageException("--seconds is at least 1"),
            { CompactionSeconds: < 1 } => throw new UsageException("--compaction is at least 1"),
            { PodsPerSecond: <= 0 } => throw new UsageException("--pods-per-second is more than 0"),
            _ when options.Nodes > options.MaximumNodes => throw new UsageException("--max-nodes is at least as large as --nodes"),
            _ when options.PodsPerNode * ClusterShape.ReferenceNodes / options.PodsPerSecond < MinimumPodSeconds =>
                throw new UsageException($"with --pods-per-second {options.PodsPerSecond} and --pods-per-node {options.PodsPerNode}, a pod lives less than {MinimumPodSeconds} s"),
            _ => options,
        };
    }
}
