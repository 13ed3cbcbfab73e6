using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Layout;

/// <summary>The navigation offers the pages that the user may use.</summary>
public sealed class NavigationTests
{
    private static readonly string[] ForRoot = ["Raft entries", "Clients", "Logs", "Settings"];
    private static readonly string[] ForReaders = ["Changes", "Watch", "Transaction"];

    [Fact]
    public async Task Most_used_pages_come_first_and_no_name_contains_another()
    {
        await using DashboardContext context = new();
        string[] names = [.. context.Render<NavMenu>().FindAll(".nav__link").Select(link => link.TextContent)];
        Assert.Equal(["Overview", "Keys"], names[..2]);
        Assert.Contains("Slow requests", names);
        Assert.All(names, name => Assert.Single(names, other => other.Contains(name.TrimEnd('s'), StringComparison.OrdinalIgnoreCase)));
    }

    [Theory]
    [InlineData("ui?events=all", "Overview")]
    [InlineData("ui/keys?prefix=/app/", "Keys")]
    [InlineData("ui/watchers", "Clients")]
    [InlineData("ui/raft", "Raft entries")]
    [InlineData("ui/metrics?span=60&member=n1", "Metrics")]
    public async Task Open_page_is_marked_whatever_its_query(string address, string name)
    {
        await using DashboardContext context = new();
        context.Services.GetRequiredService<NavigationManager>().NavigateTo(address);
        Assert.Equal(name, Assert.Single(context.Render<NavMenu>().FindAll("[aria-current=page]")).TextContent);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Pages_follow_rights(bool isRoot, bool reads)
    {
        await using DashboardContext context = new();
        context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "ann", AllAreRoot = isRoot });
        context.Access.IsEnabled = true;
        context.Access.Caller = isRoot ? null : "ann";
        context.Access.AddRole("app", new Permission { Key = ByteString.CopyFromUtf8("/app/"), RangeEnd = ByteString.CopyFromUtf8("/app0") });
        context.Access.AddUser("ann", true, reads ? ["app"] : []);
        string[] names = [.. context.Render<NavMenu>().FindAll(".nav__link").Select(link => link.TextContent)];
        Assert.Contains("Keys", names);
        Assert.All(ForRoot, name => Assert.Equal(isRoot, names.Contains(name)));
        Assert.All(ForReaders, name => Assert.Equal(reads, names.Contains(name)));
    }
}
