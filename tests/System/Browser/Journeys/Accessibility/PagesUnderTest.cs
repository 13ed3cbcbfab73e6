using WebEtcd.SystemTests.Browser.Browsing;

namespace WebEtcd.SystemTests.Browser.Journeys.Accessibility;

/// <summary>All pages of the dashboard. <see cref="PagesUnderTestTests"/> fails if one is missing.</summary>
internal static class PagesUnderTest
{
    public static readonly PageUnderTest[] All =
    [
        new("/ui") { Observing = [""] },
        new("/ui/cluster")
        {
            Observing = ["", "?member=infra2", "?do=add-voter"],
            Filled = ["?term=2&span=5m", "?term=99", "?do=remove&member=2", "?do=move-leader&member=3", "?do=promote&member=99"],
        },
        new("/ui/trace") { Observing = [""] },
        new("/ui/raft") { Asking = [""], Filled = ["?at=1010", "?at=7"] },
        new("/ui/storage") { Observing = [""], Asking = ["?hash=3", "?space=/"] },
        new("/ui/watchers") { Asking = [""], Filled = ["?find=nothing"] },
        new("/ui/follow") { Observing = [""] },
        new("/ui/cluster") { OnlyInPlayground = true, Observing = [""], Filled = ["?member=infra1&lesson=cut", "?lesson=snapshot", "?lesson=outrun"] },
        new("/ui/keys")
        {
            Asking = ["", "?new=1", "?key=none", "?key=none&versions=all", "?rev=1"],
            Filled =
            [
                "?prefix=/config/app/&key=/config/app/database",
                "?prefix=/bin/&key=/bin/\\xff\\x00",
                "?prefix=/registry/pods/default/",
                "?prefix=/config/app/&key=/config/app/database&versions=all",
                "?prefix=/config/app/&key=/config/app/greeting&versions=4",
                "?prefix=/config/app/&rev=5&key=/config/app/greeting",
                "?rev=9999",
                "?find=app",
                "?find=nothing-of-the-kind&prefix=/config/&scope=folder",
                "?find=(&regex=1",
                "?prefix=/conf",
            ],
        },
        new("/ui/txn")
        {
            Observing = [""],
            Filled = ["?if=mod%20%3D%20/config/app/greeting%205&if=lease%20%3D%20/a%200&then=put%20/a%20b&then=delete-prefix%20/tmp/&else=get-prefix%20/config/"],
        },
        new("/ui/leases") { Asking = ["", "?new=1", "?show=locks"], Filled = ["?order=soonest", "?find=none"] },
        new("/ui/diff") { Observing = [""], Asking = ["?prefix=/config/&from=1"], Filled = ["?prefix=/config/&from=2", "?from=9999"] },
        new("/ui/changes")
        {
            Observing = ["?since=soon"],
            Asking = ["", "?as=text"],
            Filled = ["?prefix=/config/&user=ann", "?open=3.0", "?kind=delete&way=grpc", "?key=a&end=b&as=text"],
        },
        new("/ui/restore") { Observing = ["", "?asof=soon"], Filled = ["?prefix=/config/&asof=3", "?undo=4"] },
        new("/ui/copy") { Observing = ["", "?from=/config/&to=/config/app/"], Asking = ["?from=/config/&to=/settings/"] },
        new("/ui/users")
        {
            Asking = ["", "?new=1", "?show=roles", "?show=roles&new=1", "?show=tokens"],
            Filled = ["?name=alice", "?show=roles&name=app", "?show=check&name=alice&kind=prefix&key=/config/"],
        },
        new("/ui/metrics") { Observing = ["", "?group=all", "?view=table&member=together&span=1m", "?span=7d&until=1d", "?until=soon"] },
        new("/ui/busiest") { Observing = ["", "?by=growth&period=1h&prefix=/none/&user=ann"] },
        new("/ui/slow-requests") { Observing = ["", "?kind=reads&order=newest", "?member=99"] },
        new("/ui/logs") { Asking = [""], Filled = ["?level=fatal", "?span=7d"] },
        new("/ui/settings") { Asking = [""], Filled = ["?text=none"] },
        new("/ui/help") { Observing = [""] },
        new("/ui/none") { Observing = [""], IsMissing = true },
    ];

    public static IEnumerable<PageUnderTest> Of(bool playground) => All.Where(page => page.OnlyInPlayground == playground && ChosenPages.Has(page.Link));
}

/// <summary>A page of the dashboard, and its views that axe checks. A view is the query of the page's address; the page itself is the empty view.</summary>
internal sealed record PageUnderTest(string Link)
{
    /// <summary>Views that show observations only. They call no service when they open, so they cannot show an error.</summary>
    public string[] Observing { get; init; } = [];

    /// <summary>Views that call services when they open, and show their errors.</summary>
    public string[] Asking { get; init; } = [];

    /// <summary>Views that are only checked with data.</summary>
    public string[] Filled { get; init; } = [];

    /// <summary>These views exist only in a playground.</summary>
    public bool OnlyInPlayground { get; init; }

    /// <summary>The browser reports status 404 for this address.</summary>
    public bool IsMissing { get; init; }

    /// <summary>Addresses that are checked with and without data.</summary>
    public IEnumerable<string> Everywhere => Observing.Concat(Asking).Select(view => Link + view);

    /// <summary>Addresses that are checked while services fail. Views that only observe all show the same notice then, so one is enough.</summary>
    public IEnumerable<string> Failing => Observing.Take(1).Concat(Asking).Select(view => Link + view);

    public IEnumerable<string> All => Everywhere.Concat(Filled.Select(view => Link + view));
}
