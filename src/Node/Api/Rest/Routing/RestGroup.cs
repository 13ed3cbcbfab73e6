namespace WebEtcd.Node.Api.Rest.Routing;

/// <summary>A group of operations on the Swagger page, which OpenAPI calls a tag.</summary>
/// <param name="Name">One word. Generators name the classes of a client after it, so a released name must not change.</param>
internal sealed record RestGroup(string Name, string Description)
{
    public static RestGroup Keys { get; } = new("Keys", "Write, read, list and delete keys, alone or in a transaction.");

    public static RestGroup Watches { get; } = new("Watches", "Stream the changes of keys, and see who gets them.");

    public static RestGroup Changes { get; } = new("Changes", "Who changed what, when and why.");

    public static RestGroup Leases { get; } = new("Leases", "Let keys expire unless a program renews them.");

    public static RestGroup Files { get; } = new("Files", "Export and import folders.");

    public static RestGroup Search { get; } = new("Search", "Find and replace text.");

    public static RestGroup Backups { get; } = new("Backups", "Restore a folder while the cluster runs. Only for root.");

    public static RestGroup Runs { get; } = new("Runs", "Finish or undo a bulk operation (a run), such as an import.");

    public static RestGroup Limits { get; } = new("Limits", "Limit a folder's size and write rate.");

    public static RestGroup Cluster { get; } = new("Cluster", "Members, elections and revisions. These requests work without a quorum.");

    public static RestGroup Monitoring { get; } = new("Monitoring", "Problems, load and slow requests.");

    public static RestGroup Following { get; } = new("Following", "Monitor a standby cluster, and take over from its source.");

    public static RestGroup Access { get; } = new("Access", "Named tokens, and the caller's own password.");
}
