using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Layout;

/// <summary>All pages, in the order of the menu and of its tabs. A page that is missing here is not in the menu or the palette.</summary>
internal static class PageDirectory
{
    private const string Keys = "Keys";
    private const string Changes = "Changes and Watch";
    private const string Leases = "Leases";
    private const string Cluster = "Cluster";
    private const string Storage = "Storage";
    private const string Monitoring = "Monitoring";

    private static readonly PageEntry[] Pages =
    [
        new("Overview", "Overview", PageLinks.Root, "overview", "home cluster topology health alarms"),
        new(Keys, "Keys", PageLinks.Keys, "keys", "browse folders values edit search history kubernetes k8s registry") { Tab = "Browse" },
        new(Keys, "Transaction", PageLinks.Txn, "txn", "txn compare then else") { Right = PageRight.ReadKeys },
        new(Keys, "Compare revisions", PageLinks.Diff, "keys", "diff changes history added removed folders file")
        {
            Right = PageRight.ReadKeys,
            IsMinor = true,
        },
        new(Keys, "Copy or rename a folder", PageLinks.Copy, "folder", "move prefix duplicate promote") { Right = PageRight.WriteKeys, IsMinor = true },
        new(Keys, "Restore a folder", PageLinks.Restore, "folder", "undo bring back past rollback revert deleted backup")
        {
            Right = PageRight.WriteKeys,
            IsMinor = true,
        },
        new(Changes, "Changes", PageLinks.Changes, "changes", "who when author audit blame history undo timeline mvcc revisions")
        {
            Right = PageRight.ReadKeys,
        },
        new(Changes, "Watch", PageLinks.Watch, "watch", "live events stream changes") { Right = PageRight.ReadKeys, IsMinor = true },
        new(Leases, "Leases", PageLinks.Leases, "leases", "ttl expire grant") { Right = PageRight.ReadKeys },
        new(Leases, "Locks and campaigns", PageLinks.Locks, "leases", "mutex holder waiter elections queue") { Right = PageRight.ReadKeys, IsMinor = true },
        new(Cluster, "Cluster", PageLinks.Cluster, "members", "topology nodes links drawing heartbeats followers") { Tab = "Topology" },
        new(Cluster, "Trace a request", PageLinks.Trace, "raft", "sequence diagram path put write linearizable serializable read")
        {
            Right = PageRight.Root,
        },
        new(Cluster, "Elections", PageLinks.Cluster, "elections", "leader term vote timeline raft candidates") { IsMinor = true },
        new(Cluster, "Members", PageLinks.Cluster, "members", "add remove replacement promote learner quorum move leader") { IsMinor = true },
        new(Cluster, "Playground", PageLinks.Cluster, "playground", "kill pause restart cut slow traffic experiment lesson")
        {
            Needs = typeof(IPlaygroundService),
            IsMinor = true,
        },
        new(Storage, "Storage", PageLinks.Storage, "storage",
            "wal write-ahead log segments fsync sync snapshots checkpoint compaction defragmentation hash quota backup")
        {
            Right = PageRight.Root,
        },
        new(Storage, "Raft entries", PageLinks.RaftLog, "raft", "raft log commit index applied term proposals replication")
        {
            Right = PageRight.Root,
        },
        new(Monitoring, "Metrics", PageLinks.Metrics, "metrics", "monitoring charts rates"),
        new(Monitoring, "Busiest", PageLinks.Busiest, "busiest", "top hot keys noisy flood growth folder limits rate") { Right = PageRight.ReadKeys },
        new(Monitoring, "Slow requests", PageLinks.SlowRequests, "slow", "traces latency where time went sync quorum"),
        new(Monitoring, "Clients", PageLinks.Watchers, "clients", "watchers connections streams cancel slow") { Right = PageRight.Root },
        new(Monitoring, "Logs", PageLinks.Logs, "logs", "messages warnings errors level") { Right = PageRight.Root },
        new("Access", "Access", PageLinks.Users, "users", "users and roles authentication rbac permissions passwords login"),
        new("Settings", "Settings", PageLinks.Settings, "settings", "configuration flags options limits version") { Right = PageRight.Root },
        new("Follow", "Follow", PageLinks.Follow, "follow", "migrate migration source etcd standby copy take over fence lag")
        {
            Needs = typeof(IFollowService),
        },
        new("Help", "Help", PageLinks.Help, "logs", "first steps start guide manual docs curl samples shortcuts") { IsMinor = true },
    ];

    /// <summary>The pages that need only keys and leases, which a console knows.</summary>
    private static readonly string[] KeyPages =
    [
        PageLinks.Root, PageLinks.Keys, PageLinks.Changes, PageLinks.Watch, PageLinks.Leases, PageLinks.Locks, PageLinks.Diff,
    ];

    private static readonly PageEntry[] PagesOfBackup =
    [
        .. Pages.Where(page => KeyPages.Contains(page.Link)),
        new("Space", "Space", PageLinks.Storage, "storage", "size largest folders history quota"),
    ];

    private static readonly PageEntry[] PagesOfSource =
    [
        .. PagesOfBackup,
        .. Pages.Where(page => page.Link is PageLinks.Busiest).Select(page => page with { Section = page.Name }),
    ];

    private static readonly PageEntry[] PagesOfWritableSource =
    [
        .. PagesOfSource,
        .. Pages.Where(page => page.Link is PageLinks.Txn or PageLinks.Copy or PageLinks.Restore),
    ];

    /// <summary>The pages that this node offers to a user.</summary>
    /// <param name="rights">The rights of the user; null for all pages of the node.</param>
    public static IEnumerable<PageEntry> Of(IServiceProvider services, PageRights? rights = null) =>
        PagesOf(services.FindConsole()?.Current)
            .Where(page => (page.Needs is null || services.GetService(page.Needs) is not null) && page.IsFor(rights ?? PageRights.All));

    /// <summary>The entries of the menu, each with its tabs. An entry opens its first tab.</summary>
    public static IEnumerable<IGrouping<string, PageEntry>> MenuOf(IServiceProvider services, PageRights rights) =>
        Of(services, rights).Where(page => !page.IsMinor).GroupBy(page => page.Section);

    /// <summary>The page of an address, in any spelling that the router accepts; null if this node has none.</summary>
    /// <param name="address">Relative to the base of the dashboard.</param>
    public static PageEntry? Find(IServiceProvider services, string address)
    {
        string path = PathOf(address);
        return Of(services).FirstOrDefault(page => page.Link.Equals(path, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>The router ignores case, escapes and a slash at the end.</summary>
    public static string PathOf(string address) => Uri.UnescapeDataString(address.Split('?', '#')[0]).TrimEnd('/');

    private static PageEntry[] PagesOf(ConsoleSubject? subject) => subject switch
    {
        null => Pages,
        OpenedBackup => PagesOfBackup,
        RunningSource { AllowsWrites: true } => PagesOfWritableSource,
        _ => PagesOfSource,
    };
}

/// <summary>A page in the menu and in the palette.</summary>
/// <param name="Section">The entry of the menu. Pages with the same entry are its tabs.</param>
/// <param name="Icon">A name from <c>Icon.razor</c>.</param>
/// <param name="SearchWords">Other search words.</param>
internal sealed record PageEntry(string Section, string Name, string Link, string Icon, string SearchWords)
{
    /// <summary>The text of the page's tab.</summary>
    public string Tab { get; init; } = Name;

    /// <summary>The service without which a node does not offer the page; null for pages of all nodes.</summary>
    public Type? Needs { get; init; }

    /// <summary>The right without which the page has nothing to show.</summary>
    public PageRight Right { get; init; }

    public bool IsFor(PageRights rights) => Right switch
    {
        PageRight.Root => rights.IsRoot,
        PageRight.ReadKeys => rights.ReadsKeys,
        PageRight.WriteKeys => rights.WritesKeys,
        _ => true,
    };

    /// <summary>Whether the page is a view of its section without a tab of its own. The palette and other pages link to it.</summary>
    public bool IsMinor { get; init; }
}

/// <summary>The right that a page needs.</summary>
internal enum PageRight
{
    None,
    ReadKeys,
    WriteKeys,
    Root,
}

/// <summary>Names addresses for recent pages and saved views, such as "Keys · /config/".</summary>
internal static class PlaceName
{
    // Query parameters that go into the name; the first one that is present is used.
    private static readonly string[] NamingParameters = ["key", "prefix", "contains", "find", "text", "name", "user", "member", "term", "if", "then", "since", "from", "level", "do"];

    /// <summary>Returns the page and the name of an address; null if the address is no page of this node.</summary>
    /// <param name="address">Relative to the base of the dashboard.</param>
    public static (PageEntry Page, string Name)? Of(IEnumerable<PageEntry> pages, string address)
    {
        string path = address.Split('?')[0];
        PageEntry? page = pages.Where(page => path == page.Link || address == page.Link).MaxBy(page => page.Link.Length);
        if (page is null)
        {
            return null;
        }

        Dictionary<string, StringValues> query = QueryHelpers.ParseQuery(address[path.Length..]);
        string? detail = NamingParameters.Select(name => query.GetValueOrDefault(name).FirstOrDefault() ?? "").FirstOrDefault(value => value.Length > 0);
        return (page, detail is null ? page.Name : $"{page.Name} · {detail}");
    }
}
