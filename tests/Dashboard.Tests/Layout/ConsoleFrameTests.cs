using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Consoles;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class ConsoleFrameTests
{
    private static readonly SourceMemberStatus Answer = new("3.6.0", 2, 10, 5, DatabaseBytes: 90, UsedBytes: 10, QuotaBytes: 1000);

    private static readonly RunningSource Source = new("n1:2379", 1)
    {
        LeaderId = 1,
        Members = [new SourceMemberView(1, "n1", false, []) { Status = Answer }],
    };

    [Theory]
    [InlineData("ui/?x=1", "ConsoleOverview")]
    [InlineData("UI/St%6Frage", "ConsoleSpace")]
    [InlineData("ui/keys?prefix=/ui/raft", "KeysPage")]
    [InlineData("ui/changes?prefix=/a/&as=text", "KeysPage")]
    [InlineData("ui/r%61ft/", "NotFound")]
    [InlineData("ui/txn", "NotFound")]
    [InlineData("ui/copy", "NotFound")]
    [InlineData("ui/restore?prefix=/a/", "NotFound")]
    public void A_console_has_only_its_own_pages_in_any_spelling(string address, string page)
    {
        using ServiceProvider services = ServicesOf(Source);
        var route = new RouteData(typeof(KeysPage), new Dictionary<string, object?>());
        Assert.Equal(page, ConsoleRoutes.Choose(route, address, services).PageType.Name);
    }

    [Fact]
    public void The_palette_offers_no_action_on_a_missing_page()
    {
        using ServiceProvider services = ServicesOf(new OpenedBackup("backup.db", 1));
        IEnumerable<PaletteItem> actions = PaletteOffers.OfActions("", PageRights.All)
            .Where(action => action.Link is not null && PaletteOffers.StaysOn(PageDirectory.Of(services), action));
        Assert.Equal(["New key", "Grant a lease", "Import keys", "Export keys"], actions.Select(action => action.Title));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task The_palette_of_a_read_only_console_offers_no_lease(bool isReadOnly, bool isOffered)
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = isReadOnly });
        context.Services.AddSingleton<IConsoleService>(new FixedConsole(Source));
        IRenderedComponent<CommandPalette> palette = context.Render<CommandPalette>();
        await palette.Find("[role=combobox]").InputAsync(new ChangeEventArgs { Value = "lease" });
        Assert.Equal(isOffered, palette.Markup.Contains("Grant a lease", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_comparison_in_a_read_only_console_offers_no_promotion(bool isReadOnly, bool isOffered)
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = isReadOnly });
        context.Services.AddSingleton<IConsoleService>(new FixedConsole(Source));
        context.Store.Put("/a/x", "1");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/diff?prefix=/a/&with=folder&other=/b/");
        page.WaitForElement(".differences");
        Assert.Equal(isOffered, page.Find(".bulk__subject").TextContent.Contains("Promote to /b/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, false, "The state of a cluster as of 2030-01-31 14:00:05.000 UTC.")]
    [InlineData(true, true, "The state of a cluster whose last write was at 2030-01-31 14:00:05.000 UTC.")]
    [InlineData(false, true, "The state of a cluster at one moment. The backup does not show its time.")]
    public async Task The_overview_of_a_backup_names_its_time(bool hasTime, bool isRenamed, string sentence)
    {
        await using DashboardContext context = new();
        DateTimeOffset? asOf = hasTime ? new DateTimeOffset(2030, 1, 31, 14, 0, 5, TimeSpan.Zero) : null;
        context.Services.AddSingleton<IConsoleService>(new FixedConsole(new OpenedBackup("backup.db", 1) { AsOf = asOf, IsAsOfLastWrite = isRenamed }));
        Assert.Equal(sentence, context.Open<ConsoleOverview>("/ui").Find(".page-head__lead").TextContent.Trim());
    }

    [Fact]
    public void Findings_describe_the_source()
    {
        SourceMemberView member = Source.Members[0];
        Assert.Equal("Healthy: ", Describe(Source));
        Assert.Equal(
            "Healthy: The console does not ask n2",
            Describe(Source with { Members = [member, new SourceMemberView(2, "n2", false, ["http://n2:1"]) { IsSkipped = true }] }));
        Assert.Equal("Outdated: The cluster was restored or replaced", Describe(Source with { HasOtherHistory = true }));
        Assert.Equal("No leader: The cluster has no leader", Describe(Source with { LeaderId = 0 }));
        Assert.Equal("Alarm: The alarm NOSPACE is active", Describe(Source with { Alarms = [new SourceAlarm(1, "NOSPACE")] }));
        Assert.Equal(
            "Alarm: Fenced by a takeover: writes are refused",
            Describe(Source with { Alarms = [new SourceAlarm(Fence.MemberId, "CORRUPT")] }));
        Assert.Equal("No answer: No answer from n1", Describe(Source with { LeaderId = 0, Members = [member with { Status = null }] }));
        Assert.Equal(
            "Login refused: The cluster refuses the console's login",
            Describe(Source with { LeaderId = 0, Members = [member with { Status = null, RefusesLogin = true }] }));
        Assert.Equal(
            "Healthy: The database of n1 is nearly full",
            Describe(Source with { Members = [member with { Status = Answer with { QuotaBytes = 100 } }] }));
    }

    [Fact]
    public void While_another_member_answers_a_refused_login_is_not_the_headline() => Assert.StartsWith(
        "Degraded: ",
        Describe(Source with { Members = [Source.Members[0], new SourceMemberView(2, "n2", false, ["http://n2:1"]) { RefusesLogin = true }] }),
        StringComparison.Ordinal);

    private static string Describe(RunningSource source) =>
        $"{ConsoleFindings.Assess(source).Word}: {string.Join("; ", ConsoleFindings.Of(source).Select(finding => finding.Title))}";

    private static ServiceProvider ServicesOf(ConsoleSubject subject) =>
        new ServiceCollection().AddSingleton<IConsoleService>(new FixedConsole(subject)).BuildServiceProvider();

    private sealed record FixedConsole(ConsoleSubject Current) : IConsoleService;
}
