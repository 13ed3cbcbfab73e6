using WebEtcd.Fuzz.Tests.Engine;

namespace WebEtcd.Fuzz.Tests.Targets;

internal static class AllTargets
{
    public static Target[] List { get; } =
    [
        .. ValueTargets.List, .. FileTargets.List, .. TextTargets.List, .. ApiTargets.List, .. Http2Targets.List, .. PeerTargets.List,
        .. DiskTargets.List, .. BackupTargets.List,
    ];

    public static Target Named(string name) => Array.Find(List, target => target.Name == name)
        ?? throw new ArgumentException($"There is no target {name}. Choose from: {string.Join(' ', List.Select(target => target.Name))}");
}
