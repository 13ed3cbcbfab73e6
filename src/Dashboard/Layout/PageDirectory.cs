using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Layout;

/// <summary>All pages, in the order of the navigation. A page that is missing here is not in the navigation or the palette.</summary>
internal static class PageDirectory
{
    /// <summary>The group of the most used pages. It comes first and has no heading.</summary>
    public const string Main = "Main";

    private const string Cluster = "Cluster";
    private const string Monitoring = "Monitoring";
    private const string Administration = "Administration";

    private static readonly PageEntry[] Pages =
    [
        new(Main, "Overview", PageLinks.Root, "overview", "home cluster topology health alarms"),
        new(Main, "Keys", PageLinks.Keys, "keys", "browse folders values edit search history"),
        new(Main, "Changes", PageLinks.Changes, "changes", "who when author audit blame history undo timeline") { Right = PageRight.ReadKeys },
        new(Main, "Watch", PageLinks.Watch, "watch", "live events stream changes") { Right = PageRight.ReadKeys },
        new(Main, "Transaction", PageLinks.Txn, "txn", "txn compare then else") { Right = PageRight.ReadKeys },
        new(Main, "Leases", PageLinks.Leases, "leases", "ttl expire grant"),
        new(Main, "Locks and elections", PageLinks.Locks, "leases", "mutex holder waiter campaign queue") { IsMinor = true },
        new(Main, "Compare revisions", PageLinks.Diff, "keys", "diff changes history added removed folders file") { Right = PageRight.ReadKeys, IsMinor = true },
        new(Main, "Copy or rename a folder", PageLinks.Copy, "folder", "move prefix duplicate promote") { Right = PageRight.WriteKeys, IsMinor = true },
        new(Main, "Restore a folder", PageLinks.Restore, "folder", "undo bring back past rollback revert deleted backup")
        {
            Right = PageRight.WriteKeys,
            IsMinor = true,
        },
        new(Cluster, "Elections", PageLinks.Elections, "elections", "leader term vote timeline raft"),
        new(Cluster, "Members", PageLinks.Members, "members", "add remove promote learner quorum move leader"),
        new(Cluster, "Storage", PageLinks.Storage, "storage", "compact defragment hash quota log checkpoint backup"),
        new(Cluster, "Raft entries", PageLinks.RaftLog, "raft", "raft log commit index applied term proposals") { Right = PageRight.Root },
        new(Cluster, "Follow", PageLinks.Follow, "follow", "migrate migration source etcd copy take over fence lag") { Needs = typeof(IFollowService) },
        new(Cluster, "Playground", PageLinks.Playground, "playground", "kill pause restart cut slow traffic experiment") { Needs = typeof(IPlaygroundService) },
        new(Monitoring, "Metrics", PageLinks.Metrics, "metrics", "charts rates latency memory cpu"),
        new(Monitoring, "Busiest", PageLinks.Busiest, "busiest", "top hot keys noisy flood growth folder limits rate") { Right = PageRight.ReadKeys },
        new(Monitoring, "Slow requests", PageLinks.SlowRequests, "slow", "traces latency where time went sync quorum"),
        new(Monitoring, "Clients", PageLinks.Watchers, "clients", "watchers connections streams cancel slow") { Right = PageRight.Root },
        new(Monitoring, "Logs", PageLinks.Logs, "logs", "messages warnings errors level") { Right = PageRight.Root },
        new(Administration, "Users and roles", PageLinks.Users, "users", "authentication permissions passwords login"),
        new(Administration, "Settings", PageLinks.Settings, "settings", "configuration flags options limits version") { Right = PageRight.Root },
        new(Administration, "Help", PageLinks.Help, "logs", "first steps start guide manual docs curl samples shortcuts") { IsMinor = true },
    ];

    /// <summary>The pages that need only keys and leases, which a console knows.</summary>
    private static readonly string[] KeyPages =
    [
        PageLinks.Root, PageLinks.Keys, PageLinks.Changes, PageLinks.Watch, PageLinks.Leases, PageLinks.Locks, PageLinks.Diff,
    ];

    private static readonly PageEntry[] PagesOfBackup =
    [
        .. Pages.Where(page => KeyPages.Contains(page.Link)),
        new(Main, "Space", PageLinks.Storage, "storage", "size largest folders history quota"),
    ];

    private static readonly PageEntry[] PagesOfSource =
    [
        .. PagesOfBackup,
        .. Pages.Where(page => page.Link is PageLinks.Busiest).Select(page => page with { Group = Main }),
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

    private static PageEntry[] PagesOf(ConsoleSubject? subject) => subject switch
    {
        null => Pages,
        OpenedBackup => PagesOfBackup,
        RunningSource { AllowsWrites: true } => PagesOfWritableSource,
        _ => PagesOfSource,
    };
}

/// <summary>A page in the navigation and in the palette.</summary>
/// <param name="Group">Heading of the page's group in the navigation.</param>
/// <param name="Icon">A name from <c>Icon.razor</c>.</param>
/// <param name="SearchWords">Other search words.</param>
internal sealed record PageEntry(string Group, string Name, string Link, string Icon, string SearchWords)
{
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

    /// <summary>Whether the page is only in the palette, not in the navigation. Other pages link to it.</summary>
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
