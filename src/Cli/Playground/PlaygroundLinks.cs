using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>The links between the nodes, as experiments have set them. A link works, is slow, or is cut in one direction or both. Not thread-safe.</summary>
internal sealed class PlaygroundLinks
{
    private readonly HashSet<PlaygroundCut> _cuts = [];
    private readonly List<PlaygroundSlowLink> _slow = [];

    public IReadOnlyList<PlaygroundCut> Cuts => [.. _cuts.OrderBy(cut => (cut.From, cut.To))];

    public IReadOnlyList<PlaygroundSlowLink> Slow => [.. _slow.OrderBy(link => (link.First, link.Second))];

    public bool HasCuts => _cuts.Count > 0;

    public bool AllWork => _cuts.Count == 0 && _slow.Count == 0;

    /// <summary>Describes in a sentence how an experiment has changed the links.</summary>
    public static string Describe(Experiment experiment, Func<int, string> nameOf) => experiment switch
    {
        { Node: 0 } => "All links work.",
        { Kind: ExperimentKind.Cut } => $"{nameOf(experiment.Node)} and {nameOf(experiment.Other)} are cut off from each other.",
        { Kind: ExperimentKind.CutOneWay } => $"Messages from {nameOf(experiment.Node)} to {nameOf(experiment.Other)} are dropped. The other direction works.",
        { Kind: ExperimentKind.Isolate } => $"{nameOf(experiment.Node)} is cut off from all others.",
        { Kind: ExperimentKind.SlowLink, Amount: > 0 } =>
            $"A round trip between {nameOf(experiment.Node)} and {nameOf(experiment.Other)} takes {experiment.Amount} ms.",
        _ => $"The link between {nameOf(experiment.Node)} and {nameOf(experiment.Other)} works again.",
    };

    /// <param name="numbers">The nodes that are in use.</param>
    public void Change(Experiment experiment, IReadOnlyList<int> numbers)
    {
        if (experiment.Node == 0)
        {
            _cuts.Clear();
            _slow.Clear();
            return;
        }

        IEnumerable<int> others = experiment.Kind == ExperimentKind.Isolate ? numbers.Where(number => number != experiment.Node) : [experiment.Other];
        foreach (int other in others)
        {
            ChangeLink(experiment, experiment.Node, other);
        }
    }

    /// <summary>Restores all links of a node.</summary>
    public void Forget(int node)
    {
        _cuts.RemoveWhere(cut => cut.From == node || cut.To == node);
        _slow.RemoveAll(link => link.First == node || link.Second == node);
    }

    public NodeLinks Of(int node, Func<int, string> nameOf) => new(
        [.. _cuts.Where(cut => cut.To == node).Select(cut => nameOf(cut.From))],
        [.. _cuts.Where(cut => cut.From == node).Select(cut => nameOf(cut.To))],
        _slow.Where(link => link.First == node || link.Second == node)
            .ToDictionary(link => nameOf(link.First == node ? link.Second : link.First), link => link.RoundTripMs));

    private void ChangeLink(Experiment experiment, int node, int other)
    {
        (PlaygroundCut there, PlaygroundCut back) = (new(node, other), new(other, node));
        _cuts.ExceptWith([there, back]);
        _slow.RemoveAll(link => link.Connects(node, other));
        switch (experiment.Kind)
        {
            case ExperimentKind.Cut or ExperimentKind.Isolate:
                _cuts.UnionWith([there, back]);
                break;
            case ExperimentKind.CutOneWay:
                _cuts.Add(there);
                break;
            case ExperimentKind.SlowLink when experiment.Amount > 0:
                _slow.Add(new PlaygroundSlowLink(Math.Min(node, other), Math.Max(node, other), experiment.Amount));
                break;
        }
    }
}

/// <summary>The links of one node that are cut or slow, by the names of the other nodes.</summary>
internal sealed record NodeLinks(IReadOnlyList<string> CutInbound, IReadOnlyList<string> CutOutbound, IReadOnlyDictionary<string, int> RoundTripsMs)
{
    public bool AllWork => CutInbound.Count == 0 && CutOutbound.Count == 0 && RoundTripsMs.Count == 0;
}
