namespace WebEtcd.Shared.Services;

/// <summary>
/// Runs experiments with the nodes of a playground. Only nodes that <c>webetcd playground</c> has started have this service. The process that started them
/// does the work, so experiments also work for a node that is not running.
/// </summary>
public interface IPlaygroundService
{
    /// <summary>Returns the state of the playground; null if the process that started it does not answer.</summary>
    ValueTask<PlaygroundView?> ReadAsync(CancellationToken cancellation);

    /// <summary>Runs an experiment. A rejected experiment is a result, not an exception.</summary>
    /// <param name="userToken">Token of the user, with whose rights values are written and members are changed; null if authentication is off.</param>
    ValueTask<ExperimentOutcome> DoAsync(Experiment experiment, string? userToken, CancellationToken cancellation);
}

/// <summary>An experiment with the nodes of a playground.</summary>
/// <param name="Node">Number of the node, from 1; 0 if the experiment has none.</param>
/// <param name="Other">Number of the node at the other end of a link; 0 if the experiment has none.</param>
/// <param name="Amount">
/// Milliseconds for <see cref="ExperimentKind.Slow"/> and <see cref="ExperimentKind.SlowLink"/>, writes per second for <see cref="ExperimentKind.Traffic"/>.
/// </param>
public sealed record Experiment(ExperimentKind Kind, int Node = 0, int Other = 0, int Amount = 0)
{
    /// <summary>Maximum delay of a disk sync, in milliseconds.</summary>
    public const int MaxMilliseconds = 30_000;

    /// <summary>Maximum round trip of a slow link, in milliseconds. Members wait only a second for each other's views.</summary>
    public const int MaxRoundTripMs = 500;

    /// <summary>Maximum number of writes per second.</summary>
    public const int MaxWritesPerSecond = 500;

    /// <summary>Maximum number of nodes in a playground.</summary>
    public const int MaxNodes = 5;

    /// <summary>The key of <see cref="ExperimentKind.MissWrite"/>.</summary>
    public const string StaleKey = "/playground/stale";
}

/// <summary>Kinds of experiments.</summary>
public enum ExperimentKind
{
    /// <summary>Kills a node, like a crash.</summary>
    Kill,

    /// <summary>Pauses the process of a node, like a machine that hangs.</summary>
    Pause,

    /// <summary>Resumes a paused node.</summary>
    Resume,

    /// <summary>Starts a node. If it is running, it is shut down first.</summary>
    Restart,

    /// <summary>Blocks the network between two nodes.</summary>
    Cut,

    /// <summary>Blocks the network from one node to another, but not back.</summary>
    CutOneWay,

    /// <summary>Blocks the network between a node and all other nodes.</summary>
    Isolate,

    /// <summary>Ends the cut or the delay between two nodes, or everywhere if no node is given.</summary>
    Heal,

    /// <summary>Delays every disk sync of a node by the given milliseconds; 0 ends the delay.</summary>
    Slow,

    /// <summary>Writes the given number of small values per second; 0 stops.</summary>
    Traffic,

    /// <summary>Starts another node as a learner, and promotes it when it has caught up.</summary>
    Add,

    /// <summary>Starts another node that stays a learner.</summary>
    AddLearner,

    /// <summary>Removes the member of a node, and stops the node.</summary>
    Remove,

    /// <summary>Flips a bit in the WAL of a node, and lets the node verify its disk. The leader then replaces its member.</summary>
    Damage,

    /// <summary>Removes the member of a damaged node that the leader may not replace. The node then joins again.</summary>
    Replace,

    /// <summary>Cuts a node off until the WALs of the others have dropped the entries that it needs. It then catches up by a snapshot.</summary>
    FallBehind,

    /// <summary>Connects two nodes by a link with a round trip of the given milliseconds; 0 ends the delay.</summary>
    SlowLink,

    /// <summary>Cuts a node off, and then changes <see cref="Experiment.StaleKey"/> through another node.</summary>
    MissWrite,
}

/// <summary>Result of an experiment.</summary>
/// <param name="Done">False if the experiment was rejected or failed.</param>
/// <param name="Text">One sentence that describes the action, or why it was rejected.</param>
public sealed record ExperimentOutcome(bool Done, string Text);
