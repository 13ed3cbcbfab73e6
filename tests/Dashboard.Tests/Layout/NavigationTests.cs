using System.Reflection;
using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Layout;

/// <summary>The menu, its tabs and the findings offer what concerns the user.</summary>
public sealed class NavigationTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Fact]
    public void The_menu_has_at_most_ten_entries_with_all_that_a_node_can_offer()
    {
        _context.Services.AddSingleton<IFollowService>(new FakeFollow()).AddSingleton<IPlaygroundService>(new FakePlayground());
        Assert.Equal(["Overview", "Keys", "Changes and Watch", "Leases", "Cluster", "Storage", "Monitoring", "Access", "Settings", "Follow"], Menu());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("ui?events=all", "Overview", "")]
    [InlineData("ui/keys?prefix=/app/", "Keys", "[Browse] Transaction")]
    [InlineData("ui/copy?from=/a/", "Keys", "[Browse] Transaction")]
    [InlineData("ui/diff", "Keys", "[Browse] Transaction")]
    [InlineData("ui/restore", "Keys", "[Browse] Transaction")]
    [InlineData("ui/txn", "Keys", "Browse [Transaction]")]
    [InlineData("ui/changes", "Changes and Watch", "")]
    [InlineData("ui/changes?as=text", "Changes and Watch", "")]
    [InlineData("ui/leases?show=locks", "Leases", "")]
    [InlineData("ui/cluster", "Cluster", "[Topology] Trace a request")]
    [InlineData("ui/trace", "Cluster", "Topology [Trace a request]")]
    [InlineData("ui/storage#backup", "Storage", "[Storage] Raft entries")]
    [InlineData("UI/Raft/", "Storage", "Storage [Raft entries]")]
    [InlineData("ui/metrics?span=60&member=n1", "Monitoring", "[Metrics] Busiest Slow requests Clients Logs")]
    [InlineData("ui/busiest", "Monitoring", "Metrics [Busiest] Slow requests Clients Logs")]
    [InlineData("ui/slow-requests", "Monitoring", "Metrics Busiest [Slow requests] Clients Logs")]
    [InlineData("ui/watchers", "Monitoring", "Metrics Busiest Slow requests [Clients] Logs")]
    [InlineData("ui/logs", "Monitoring", "Metrics Busiest Slow requests Clients [Logs]")]
    [InlineData("ui/users?show=tokens", "Access", "")]
    [InlineData("ui/settings", "Settings", "")]
    public void A_released_address_has_its_page_its_entry_and_its_tab(string address, string entry, string tabs)
    {
        IEnumerable<RouteAttribute> routes = typeof(NavMenu).Assembly.GetTypes().SelectMany(type => type.GetCustomAttributes<RouteAttribute>());
        Assert.Single(routes, route => route.Template.Equals("/" + PageDirectory.PathOf(address), StringComparison.OrdinalIgnoreCase));
        Assert.Equal(entry, Assert.Single(_context.Open<NavMenu>(address).FindAll("[aria-current=page]")).TextContent);
        Assert.Equal(tabs, TextOf(_context.Render<PageTabs>()));
    }

    [Fact]
    public void Tabs_keep_the_chosen_time() =>
        Assert.Equal("ui/logs?span=1h&until=2h", _context.Open<PageTabs>("ui/metrics?span=1h&until=2h").FindAll("a")[^1].GetAttribute("href"));

    [Theory]
    [InlineData(true, "Overview, Keys, Changes and Watch, Leases, Cluster, Monitoring, Access", "[Metrics] Busiest Slow requests")]
    [InlineData(false, "Overview, Keys, Cluster, Monitoring, Access", "[Metrics] Slow requests")]
    public void Entries_and_tabs_follow_rights(bool hasFolder, string entries, string expectedTabs)
    {
        SignIn(isRoot: false, hasFolder);
        IRenderedComponent<PageTabs> tabs = _context.Open<PageTabs>("ui/metrics");
        Assert.Equal(entries, string.Join(", ", Menu()));
        Assert.Equal(expectedTabs, TextOf(tabs));
    }

    [Theory]
    [InlineData(true, true, "outage member own inner whole foreign backup")]
    [InlineData(false, true, "outage member own inner whole")]
    [InlineData(false, false, "outage member")]
    public void A_user_sees_the_findings_that_concern_them(bool isRoot, bool hasFolder, string titles)
    {
        SignIn(isRoot, hasFolder);
        _context.Services.AddSingleton<IFindingSource>(new FixedFindings(
        [
            new(FindingLevel.Error, FindingCodes.NoSpace, "outage", "", ""),
            new(FindingLevel.Warning, FindingCodes.MemberUnreachable, "member", "", ""),
            LimitOf("own", "/other/", "/app/"),
            LimitOf("inner", "/app/cache/"),
            LimitOf("whole", "/"),
            LimitOf("foreign", "/other/", "/apple/"),
            new(FindingLevel.Warning, FindingCodes.BackupFailed, "backup", "", ""),
            new(FindingLevel.Advice, FindingCodes.KeyRewritten, "advice", "", ""),
        ]));
        Menu();
        IRenderedComponent<OverviewPage> page = _context.Open<OverviewPage>("ui");
        Assert.Equal(titles, string.Join(' ', page.FindAll(".problem__title").Select(title => title.TextContent)));
        Assert.Equal(isRoot ? 1 : 0, page.FindAll(".advice").Count);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static Finding LimitOf(string title, params string[] folders) =>
        new(FindingLevel.Warning, FindingCodes.FolderBytesLimit, title, "", "") { Folders = [.. folders.Select(folder => ByteString.CopyFromUtf8(folder).Memory)] };

    private static string TextOf(IRenderedComponent<PageTabs> tabs) =>
        string.Join(' ', tabs.FindAll("a").Select(tab => tab.HasAttribute("aria-current") ? $"[{tab.TextContent}]" : tab.TextContent));

    private string[] Menu() => [.. _context.Render<NavMenu>().FindAll(".nav__link").Select(link => link.TextContent)];

    private void SignIn(bool isRoot, bool hasFolder)
    {
        _context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "ann", AllAreRoot = isRoot });
        _context.Access.IsEnabled = true;
        _context.Access.Caller = isRoot ? null : "ann";
        _context.Access.AddRole("app", new Permission
        {
            PermType = Permission.Types.Type.Readwrite,
            Key = ByteString.CopyFromUtf8("/app/"),
            RangeEnd = ByteString.CopyFromUtf8("/app0"),
        });
        _context.Access.AddUser("ann", true, hasFolder ? ["app"] : []);
    }

    private sealed class FixedFindings(Finding[] findings) : IFindingSource
    {
        public IEnumerable<Finding> FindProblems() => findings;
    }
}
