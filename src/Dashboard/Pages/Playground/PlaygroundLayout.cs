using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Playground;

/// <summary>Draws processes, disks and links as the experiments have set them. The members notice a cut or a repair only after some seconds.</summary>
internal static class PlaygroundLayout
{
    /// <param name="health">The state of the cluster in a word.</param>
    public static TopologyLayout Of(TopologyLayout layout, PlaygroundView view, string health)
    {
        TopologyNode[] nodes = [.. layout.Nodes.Select(node => WithExperiments(node, view))];
        Dictionary<ulong, TopologyNode> byId = nodes.ToDictionary(node => node.MemberId);
        TopologyLink[] links =
        [
            .. layout.Links
                .Select(link => link with { First = byId[link.First.MemberId], Second = byId[link.Second.MemberId] })
                .Select(link => WithDelay(WithCuts(link, view), view)),
        ];
        return layout with { Nodes = nodes, Links = links, Description = TopologyLayout.Describe(health, [.. nodes, .. layout.Newcomers], links) };
    }

    /// <summary>Returns the experiment that cuts a link, or connects a link that is cut in any direction.</summary>
    public static Experiment Toggle(PlaygroundView view, TopologyLink link)
    {
        (int first, int second) = (NumberOf(view, link.First), NumberOf(view, link.Second));
        return new Experiment(view.IsCut(first, second) || view.IsCut(second, first) ? ExperimentKind.Heal : ExperimentKind.Cut, first, second);
    }

    private static TopologyNode WithExperiments(TopologyNode node, PlaygroundView view) => view.Nodes.FirstOrDefault(item => item.Name == node.Name) switch
    {
        { Healing.IsRemoved: true } removed when removed.MemberId == node.MemberId =>
            node with { Role = "unknown", JoinWord = "removed", Note = removed.State == PlaygroundNodeState.Stopped ? "stopped" : "joins again" },
        { State: PlaygroundNodeState.Stopped } stopped =>
            node with { Role = "down", JoinWord = null, Note = stopped.ExitCode is { } code ? $"exited with code {code}" : "", SlowDisk = null },
        { State: PlaygroundNodeState.Paused } => node with { Role = "paused", JoinWord = null, Note = "", SlowDisk = null },
        not null when node.Role == "unreachable" => node with { Role = "unknown", JoinWord = node.JoinWord ?? "starting", Note = "" },
        { SlowSyncMs: > 0 } slow => node with { SlowDisk = $"disk +{slow.SlowSyncMs} ms" },
        _ => node,
    };

    private static TopologyLink WithCuts(TopologyLink link, PlaygroundView view)
    {
        (int first, int second) = (NumberOf(view, link.First), NumberOf(view, link.Second));
        return (view.IsCut(first, second), view.IsCut(second, first)) switch
        {
            (true, true) => link with { State = "broken", Label = "cut" },
            (true, false) => link with { State = "broken", Label = $"{link.First.Name} → {link.Second.Name} cut" },
            (false, true) => link with { State = "broken", Label = $"{link.Second.Name} → {link.First.Name} cut" },
            _ when link.Ends.Any(end => end.Role is "down" or "paused" or "unknown" or "unreachable") => link with { State = "gone", Label = "" },
            _ when link.State is "broken" or "unknown" => link with { State = link.First.Role == "leader" ? "waits" : "peer", Label = "" },
            _ => link,
        };
    }

    private static TopologyLink WithDelay(TopologyLink link, PlaygroundView view) =>
        link with { IsSlow = link.Works && view.IsSlow(NumberOf(view, link.First), NumberOf(view, link.Second)) };

    private static int NumberOf(PlaygroundView view, TopologyNode node) => view.Nodes.FirstOrDefault(item => item.Name == node.Name)?.Number ?? 0;
}
