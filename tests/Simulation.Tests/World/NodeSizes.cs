using System.Collections.Concurrent;
using System.Globalization;
using WebEtcd.Node.Options;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>Options with small files and caches, so that a short life uses many segments, pages and checkpoints.</summary>
internal static class NodeSizes
{
    public static readonly string DataDirectory = Path.GetFullPath("/data/node");

    private static readonly ConcurrentDictionary<(int Heartbeat, int Election, bool PreVote, int Learners), NodeOptions> s_options = new();

    public static NodeOptions Options(WorldSettings settings, int maxLearners = 1) =>
        s_options.GetOrAdd((settings.HeartbeatMs, settings.ElectionMs, settings.PreVote, maxLearners), _ => Parse(FlagsOf(settings, maxLearners)));

    public static string[] FlagsOf(WorldSettings settings, int maxLearners) =>
    [
        "--data-dir", DataDirectory,
        "--heartbeat-interval", Text(settings.HeartbeatMs),
        "--election-timeout", Text(settings.ElectionMs),
        settings.PreVote ? "--pre-vote=true" : "--pre-vote=false",
        "--max-learners", Text(maxLearners),
    ];

    public static NodeOptions Parse(string[] flags)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        return parsed.Options ?? throw new ArgumentException(string.Join('\n', parsed.Errors), nameof(flags));
    }

    /// <summary>For a storage without a node.</summary>
    public static Storage.StorageOptions Of(WorldSettings settings, bool runsInline = true) =>
        Shrink(new Storage.StorageOptions { DataDirectory = DataDirectory }, settings) with { InlineBackgroundWork = runsInline };

    /// <summary>Keeps the memory ceilings that the node has derived, except for the cache of values.</summary>
    public static Storage.StorageOptions Shrink(Storage.StorageOptions derived, WorldSettings settings) => derived with
    {
        GuardsAgainstEtcd = false,
        WalSegmentBytes = 16 << 10,
        CheckpointLogBytes = settings.CheckpointLogBytes,
        CatchUpEntries = settings.CatchUpEntries,
        RevisionMemoryBytes = 1 << 14,
        RevisionSegmentBytes = 1 << 13,
        RevisionPageBits = 12,
        LogBytesPerOutlineByte = 1,
        RevisionIndexBytes = 1 << 12,
        ReserveBytes = 1 << 16,
        InlineBackgroundWork = true,
    };

    private static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);
}
