using WebEtcd.Node.Consensus;
using WebEtcd.Peers;
using WebEtcd.StateMachine.Lease;
using WebEtcd.Storage;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Hosting;

/// <summary>Replaceable dependencies of a node. The cluster simulation has its own.</summary>
/// <param name="Transport">Creates the connections to other members; the node starts them.</param>
internal sealed record NodeEnvironment(IDisk Disk, TimeProvider Time, Func<NodeIdentity, IPeerHandler, IPeerTransport> Transport)
{
    public const ulong DefaultCommittedBytesPerReady = 64UL << 20;

    /// <summary>Overrides some of the sizes of files and caches that the node has derived from its options and its memory.</summary>
    public Func<Storage.StorageOptions, Storage.StorageOptions> AdjustStorage { get; init; } = static derived => derived;

    /// <summary>Overrides some of the times that the node has derived from its election timeout.</summary>
    public Func<LeaseTimes, LeaseTimes> AdjustLeaseTimes { get; init; } = static derived => derived;

    /// <summary>Random source for elections and ids; null for an unpredictable source.</summary>
    public Random? Random { get; init; }

    /// <summary>Whether all work runs on the thread that steps the raft loop.</summary>
    public bool IsSingleThreaded { get; init; }

    /// <summary>The most bytes of committed entries that Raft hands over at once.</summary>
    public ulong MaxCommittedBytesPerReady { get; init; } = DefaultCommittedBytesPerReady;

    /// <summary>Divides Raft's limits of bytes. In a simulation of bandwidth, each byte of an entry stands for this many.</summary>
    public ulong PayloadScale { get; init; } = 1;

    public DivergenceRules DivergenceRules { get; init; } = new();

    public LogRules LogRules { get; init; } = new();

    public ReadRules ReadRules { get; init; } = new();

    /// <summary>Lets a simulation check each applied batch before a checkpoint can drop its entries.</summary>
    public Action? BatchApplied { get; init; }

    public Action? SnapshotInstalled { get; init; }
}
