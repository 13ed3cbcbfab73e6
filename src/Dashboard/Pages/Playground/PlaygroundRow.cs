using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Playground;

/// <summary>A node of the playground: its process and its member.</summary>
/// <param name="Role">A role for <c>RoleBadge</c>.</param>
/// <param name="Word">State of the process or the member, for users.</param>
/// <param name="Serves">Whether the node serves the current page.</param>
/// <param name="IsLastRunning">Whether no other node runs that could serve a page.</param>
public sealed record PlaygroundRow(PlaygroundNodeView Node, string Role, string Word, bool Serves, bool IsLastRunning)
{
    public bool Runs => Node.State == PlaygroundNodeState.Running;

    public bool Votes { get; init; }

    /// <summary>Whether the node is the leader or follows it.</summary>
    public bool HasLeader { get; init; }

    /// <param name="cluster">The result of <see cref="PlaygroundCluster.Of"/>.</param>
    public static IReadOnlyList<PlaygroundRow> Of(PlaygroundView view, ClusterView cluster)
    {
        ulong leader = ClusterSummary.Of(cluster).Leader?.MemberId ?? 0;
        int running = view.Nodes.Count(node => node.State == PlaygroundNodeState.Running);
        return
        [
            .. view.Nodes.Select(node =>
            {
                MemberView? member = cluster.Members.FirstOrDefault(member => member.Name == node.Name);
                (string role, string word) = StateOf(node, member, leader);
                bool runs = node.State == PlaygroundNodeState.Running;
                return new PlaygroundRow(node, role, word, member?.MemberId == cluster.ServingMemberId, runs && running == 1)
                {
                    Votes = member is { IsLearner: false },
                    HasLeader = leader != 0 && member is { Reachable: true } && member.Raft.LeaderId == leader,
                };
            }),
        ];
    }

    /// <summary>Whether an experiment stops the node that serves the page, so that the page must move to another node.</summary>
    public static bool TakesPageAway(IReadOnlyList<PlaygroundRow> rows, Experiment experiment) =>
        experiment.Kind is ExperimentKind.Kill or ExperimentKind.Pause or ExperimentKind.Restart or ExperimentKind.Remove
        && rows.Any(row => row.Serves && row.Node.Number == experiment.Node);

    private static (string Role, string Word) StateOf(PlaygroundNodeView node, MemberView? member, ulong leader) => (node.State, member) switch
    {
        (PlaygroundNodeState.Stopped, _) => ("unreachable", node.ExitCode is { } code ? $"exited with code {code}" : "killed"),
        (PlaygroundNodeState.Paused, _) => ("unreachable", "paused"),
        (_, null or { Reachable: false }) => ("follower", "starting"),
        (_, { IsLearner: true }) => ("learner", "learner"),
        (_, { Raft.Role: "leader" }) when member.MemberId == leader => ("leader", "leader"),
        (_, { Raft.Role: "leader" }) => ("candidate", "old leader"),
        (_, { Raft.Role: "candidate" or "pre-candidate" }) => ("candidate", "candidate"),
        (_, { Raft.LeaderId: 0 }) => ("follower", "no leader"),
        _ => ("follower", "follower"),
    };
}

/// <summary>The connection between two nodes of the playground.</summary>
/// <param name="There">Whether messages pass from the first to the second node.</param>
/// <param name="Back">Whether messages pass from the second to the first node.</param>
public sealed record PlaygroundLink(PlaygroundNodeView First, PlaygroundNodeView Second, bool There, bool Back, bool IsSlow)
{
    /// <summary>About the round trip between two continents.</summary>
    private const int SlowRoundTripMs = 200;

    /// <summary>The links of one node to all others.</summary>
    public static IEnumerable<PlaygroundLink> From(PlaygroundView view, PlaygroundNodeView node) => view.Nodes
        .Where(other => other.Number != node.Number)
        .Select(other => new PlaygroundLink(
            node, other, !view.IsCut(node.Number, other.Number), !view.IsCut(other.Number, node.Number), view.IsSlow(node.Number, other.Number)));

    /// <summary>The possible states: the label, whether it is the current state, and the experiment that sets it.</summary>
    public IReadOnlyList<(string Name, bool IsCurrent, Experiment Experiment)> Choices =>
    [
        ("Works", There && Back && !IsSlow, new Experiment(ExperimentKind.Heal, First.Number, Second.Number)),
        ("Slow", IsSlow, new Experiment(ExperimentKind.SlowLink, First.Number, Second.Number, SlowRoundTripMs)),
        ($"{First.Name} → {Second.Name} cut", !There && Back, new Experiment(ExperimentKind.CutOneWay, First.Number, Second.Number)),
        ($"{Second.Name} → {First.Name} cut", There && !Back, new Experiment(ExperimentKind.CutOneWay, Second.Number, First.Number)),
        ("Cut", !There && !Back, new Experiment(ExperimentKind.Cut, First.Number, Second.Number)),
    ];
}
