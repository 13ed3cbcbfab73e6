using WebEtcd.Dashboard.Pages.Traces;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Playground;

/// <summary>Experiments that one button starts, and what they show.</summary>
/// <param name="Name">Its name in the address.</param>
/// <param name="MinVoters">With fewer voters, the text would be false.</param>
/// <param name="Plan">Returns the experiments for a cluster that <see cref="RefusalFor"/> accepts. One that stops the serving node comes last.</param>
public sealed record PlaygroundLesson(string Name, string Title, string Text, int MinVoters, Func<IReadOnlyList<PlaygroundRow>, IReadOnlyList<Experiment>> Plan)
{
    /// <summary>The lesson that shows the WAL view.</summary>
    public const string Snapshot = "snapshot";

    public static IReadOnlyList<PlaygroundLesson> All { get; } =
    [
        new(
            "kill",
            "Kill the leader",
            "The leader's connections close with its process. The others notice that at once, and elect a new leader without waiting for their timeouts. "
                + "That is too quick to follow, so the drawing replays it slowly.",
            3,
            rows => [new(ExperimentKind.Kill, LeaderOf(rows))]),
        new(
            "freeze",
            "Freeze the leader",
            "The leader's connections stay open, but its heartbeats stop. Watch the rings run out: the first member whose ring is empty asks for votes. "
                + "Writes wait for at least one election timeout.",
            3,
            rows => [new(ExperimentKind.Pause, LeaderOf(rows))]),
        new(
            "cut",
            "Cut off the leader",
            "The leader still runs, but reaches no quorum, so it steps down. The links between the others work, and they elect a new leader. "
                + "After the repair, the old leader follows it.",
            3,
            rows => [new(ExperimentKind.Isolate, LeaderOf(rows))]),
        new(
            "slow",
            "Slow a disk",
            "Writes begin, and each sync of the leader's WAL takes 150 ms longer. The last write stays fast, because the other disks are a quorum. "
                + "Now click another member, and slow its disk too: once the fast disks are not a majority, every write waits. "
                + "Within a minute, the leader hands leadership to a member with a fast disk.",
            3,
            rows => [new(ExperimentKind.Traffic, Amount: 50), new(ExperimentKind.Slow, LeaderOf(rows), Amount: 150)]),
        new(
            Snapshot,
            "Send a snapshot",
            "A follower is cut off, and misses 6,000 writes. The others fill WAL segments, take a snapshot, and delete the oldest segments. "
                + "When the follower is back, the leader no longer has the entries that it needs, and sends the snapshot instead.",
            3,
            rows => [new(ExperimentKind.FallBehind, FollowerOf(rows))]),
        new(
            "quorum",
            "Lose the quorum",
            "Writes begin, and so many nodes are killed that no majority is left. No member can be leader, and writes fail. "
                + "After the repair, there is a leader again, and writes continue.",
            2,
            rows => [new(ExperimentKind.Traffic, Amount: 5), .. Victims(rows).Select(row => new Experiment(ExperimentKind.Kill, row.Node.Number))]),
        new(
            "grow",
            "Grow the cluster",
            "A new node starts as a learner: it receives the log, but has no vote. When it has caught up, it is promoted. "
                + "Four voters can lose only one member, as three can. Five can lose two.",
            1,
            _ => [new(ExperimentKind.Add)]),
        new(
            "damage",
            "Damage a disk",
            "A bit flips in a follower's WAL. The member finds it in a scrub, which normally runs daily and is started now. The leader removes it. "
                + "It comes back empty, catches up as a learner, and votes again. After two replacements in a day, the leader leaves the next one to you.",
            3,
            rows => [new(ExperimentKind.Damage, FollowerOf(rows))]),
        new(
            "outrun",
            "Outrun a follower",
            "Each sync of one follower's WAL takes 500 ms longer. Press Put and trace. The leader commits as soon as a quorum has synced the entry, "
                + "and does not wait for the acknowledgement of the slow follower.",
            3,
            rows => [new(ExperimentKind.Slow, FollowerOf(rows), Amount: 500)])
        {
            Trace = new(TracedRequest.Put, "/playground/traced", "hello") { ShowsAllSteps = true },
        },
        new(
            "stale",
            "Read a stale value",
            "The node that serves this page is cut off, and the others change a key from old to new. "
                + "Trace a serializable read: the node answers from its own store, with the old value. "
                + "Then trace a linearizable read: it needs the leader of a quorum, so it fails after some seconds.",
            3,
            rows => [new(ExperimentKind.MissWrite, rows.First(row => row.Serves).Node.Number)])
        {
            Trace = new(TracedRequest.SerializableRead, Experiment.StaleKey),
        },
    ];

    /// <summary>The request that the lesson offers to trace; null for none.</summary>
    public TraceDraft? Trace { get; init; }

    /// <summary>Whether the lesson has a trace or the WAL view, which stands beside the topology until it is closed.</summary>
    public bool HasView => Trace is not null || Name == Snapshot;

    /// <summary>The experiments that end all disturbances. A damaged member is replaced by hand only if no other disturbance holds the leader back.</summary>
    public static IReadOnlyList<Experiment> Repair(PlaygroundView view) => RepairDisturbances(view) is { Count: > 0 } repairs
        ? repairs
        : [.. view.Nodes.Where(node => node.Healing is { IsRemoved: false, Obstacle: not null }).Select(node => new Experiment(ExperimentKind.Replace, node.Number))];

    public static string? RefusalToGrow(PlaygroundView view) =>
        view.Nodes.Count >= Experiment.MaxNodes ? $"A playground has at most {Experiment.MaxNodes} nodes." : AwaitHealing(view);

    private static string? AwaitHealing(PlaygroundView view) =>
        view.Nodes.FirstOrDefault(node => node.Healing is not null) is { } damaged ? $"Wait until {damaged.Name} is replaced." : null;

    private static List<Experiment> RepairDisturbances(PlaygroundView view) =>
    [
        .. view.Cuts.Count + view.SlowLinks.Count > 0 ? [new Experiment(ExperimentKind.Heal)] : Array.Empty<Experiment>(),
        .. view.Nodes.Where(node => node.State == PlaygroundNodeState.Paused).Select(node => new Experiment(ExperimentKind.Resume, node.Number)),
        .. view.Nodes.Where(node => node.SlowSyncMs > 0).Select(node => new Experiment(ExperimentKind.Slow, node.Number)),
        .. view.Nodes.Where(node => node.State == PlaygroundNodeState.Stopped).Select(node => new Experiment(ExperimentKind.Restart, node.Number)),
    ];

    /// <summary>Returns why the lesson cannot show now what its text promises; null if it can.</summary>
    public string? RefusalFor(PlaygroundView view, IReadOnlyList<PlaygroundRow> rows) => Name switch
    {
        "freeze" when !view.CanPause => "Processes cannot be paused on this system.",
        "grow" when RefusalToGrow(view) is { } refusal => refusal,
        _ when Repair(view).Count > 0 => "Repair the cluster first.",
        _ when AwaitHealing(view) is { } refusal => refusal,
        _ when LeaderOf(rows) == 0 || !rows.All(row => row.HasLeader) => "Wait until all nodes follow a leader.",
        _ when rows.Count(row => row.Votes) < MinVoters => $"This lesson needs {MinVoters} voters.",
        _ when Trace is not null && !rows.Any(row => row is { Serves: true, Votes: true }) => "Open this page on a voter.",
        _ => null,
    };

    private static int LeaderOf(IReadOnlyList<PlaygroundRow> rows) => rows.FirstOrDefault(row => row.Role == "leader")?.Node.Number ?? 0;

    private static int FollowerOf(IReadOnlyList<PlaygroundRow> rows) => rows.Last(row => row is { Votes: true, Serves: false, Role: not "leader" }).Node.Number;

    /// <summary>The fewest voters without which there is no quorum. The node that serves the page stays.</summary>
    private static IEnumerable<PlaygroundRow> Victims(IReadOnlyList<PlaygroundRow> rows) =>
        rows.Where(row => row.Votes && !row.Serves).Take((rows.Count(row => row.Votes) + 1) / 2);
}
