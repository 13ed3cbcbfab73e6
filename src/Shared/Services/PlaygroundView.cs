using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Services;

/// <summary>The state of a playground. Immutable.</summary>
/// <param name="Cuts">The blocked directions of the network.</param>
/// <param name="Notes">The latest actions and events, newest first.</param>
/// <param name="CanPause">False on systems that cannot pause processes.</param>
public sealed record PlaygroundView(
    IReadOnlyList<PlaygroundNodeView> Nodes, IReadOnlyList<PlaygroundCut> Cuts, PlaygroundTrafficView Traffic, IReadOnlyList<PlaygroundNote> Notes, bool CanPause)
{
    /// <summary>The links with a delay. None of them is cut.</summary>
    public IReadOnlyList<PlaygroundSlowLink> SlowLinks { get; init; } = [];

    /// <summary>The events of all running nodes while links are cut, since the serving node then misses some. Otherwise empty.</summary>
    public IReadOnlyList<ClusterEvent> Events { get; init; } = [];

    /// <summary>The IDs of removed members. A node that is cut off still lists them.</summary>
    public IReadOnlyList<ulong> RemovedIds { get; init; } = [];

    /// <summary>The tenures of the node that has applied most entries. A node that is cut off misses changes of the members.</summary>
    public IReadOnlyList<MemberTenure> Tenures { get; init; } = [];

    /// <summary>True for some seconds after each experiment other than write traffic, while the members recover from it.</summary>
    public bool IsSettling { get; init; }

    /// <summary>The names of the nodes that an experiment has damaged since the playground started.</summary>
    public IReadOnlyList<string> DamagedNames { get; init; } = [];

    /// <summary>The names of the nodes that an experiment has let fall behind since the playground started.</summary>
    public IReadOnlyList<string> LaggedNames { get; init; } = [];
}

/// <summary>A node of a playground.</summary>
/// <param name="Number">Number of the node, from 1.</param>
/// <param name="Name">Also the name of the member.</param>
/// <param name="ClientUrl">Address of its dashboard.</param>
/// <param name="ExitCode">Exit code of the process; null while it runs, and if it was killed by an experiment.</param>
/// <param name="SlowSyncMs">Delay of every disk sync in milliseconds.</param>
public sealed record PlaygroundNodeView(int Number, string Name, string ClientUrl, PlaygroundNodeState State, int? ExitCode, int SlowSyncMs)
{
    /// <summary>The ID of its member; 0 if unknown.</summary>
    public ulong MemberId { get; init; }

    /// <summary>What the node reports about itself, also while it is cut off; null if it does not answer.</summary>
    public MemberView? Member { get; init; }

    /// <summary>Set from the damage of its data until it is a member again.</summary>
    public PlaygroundHealing? Healing { get; init; }
}

/// <summary>How far the replacement of a damaged member has come.</summary>
/// <param name="IsRemoved">Whether the member is removed, so that its node starts again and joins.</param>
/// <param name="Obstacle">Why the leader does not remove the member, in whole sentences; null if nothing is in the way.</param>
public sealed record PlaygroundHealing(bool IsRemoved, string? Obstacle)
{
    /// <summary>Returns the state in whole sentences.</summary>
    /// <param name="byHand">The sentence that says how a user gets past an obstacle.</param>
    public string Describe(string name, string byHand) => this switch
    {
        { IsRemoved: true } => $"{name} is removed. It sets its damaged data aside, and joins as a new member.",
        { Obstacle: { } obstacle } => $"{name} is damaged, and the leader does not replace it. {obstacle} {byHand}",
        _ => $"{name} is damaged. The leader verifies its own data, and then removes {name}.",
    };
}

/// <summary>State of a node's process.</summary>
public enum PlaygroundNodeState
{
    Running,

    Paused,

    Stopped,
}

/// <summary>A blocked direction between two nodes.</summary>
public sealed record PlaygroundCut(int From, int To);

/// <summary>A link with a delay in both directions.</summary>
/// <param name="First">The lower number of the two nodes.</param>
public sealed record PlaygroundSlowLink(int First, int Second, int RoundTripMs)
{
    /// <summary>Whether this is the link between two nodes, in any order.</summary>
    public bool Connects(int one, int other) => (First, Second) == (one, other) || (First, Second) == (other, one);
}

/// <summary>The values that the playground writes.</summary>
/// <param name="PerSecond">Requested writes per second; 0 for none.</param>
/// <param name="Written">Number of successful writes since the playground started.</param>
/// <param name="Failed">Number of failed writes since the playground started.</param>
/// <param name="Problem">Why the last write failed; null if it succeeded.</param>
public sealed record PlaygroundTrafficView(int PerSecond, long Written, long Failed, string? Problem)
{
    /// <summary>How long the last write took; null before the first.</summary>
    public TimeSpan? LastWrite { get; init; }
}

/// <summary>An action or event in the playground.</summary>
public sealed record PlaygroundNote(DateTimeOffset At, string Text);
