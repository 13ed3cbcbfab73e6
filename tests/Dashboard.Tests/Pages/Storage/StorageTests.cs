using Bunit;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Storage;

public sealed class StorageTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    [Fact]
    public void The_page_opens_with_the_WALs_and_the_rows_have_the_recent_sync_time()
    {
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Assert.Equal(3, page.FindAll(".row--storage").Count);
        Assert.Equal("wal", page.Find(".card").Id);
        Assert.Contains("1.20 ms", page.Find(".row__facts").TextContent, StringComparison.Ordinal);
        Assert.Contains("p99 3.10 ms, max 4.40 ms", page.Find(".row__facts").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_disk_without_recent_syncs_and_a_hanging_one_show_no_old_times()
    {
        var idle = new StorageView { SyncLatency = Views.Latency(1, 2, 3), SyncCount = 9 };
        Assert.Equal("no recent sync", WalText.SyncDetails(idle));
        Assert.Equal("one has been running for 5.0 s", WalText.SyncDetails(idle with { RecentSyncCount = 3, RunningSync = TimeSpan.FromSeconds(5) }));
    }

    [Fact]
    public void The_memory_card_unfolds_when_a_share_is_nearly_used_up_and_stays_open()
    {
        static ClusterView Using(string share, long percent) =>
            Views.Cluster(1).With(1, member => member with { MemoryShares = [new ShareView { Name = share, LimitBytes = 100, UsedBytes = percent }] });

        IRenderedComponent<MemoryCard> card = _context.Render<MemoryCard>(parameters => parameters.Add(item => item.View, Using("log", 100)));
        (long Percent, bool IsOpen, string Note)[] steps =
            [(79, false, ""), (80, true, "The memory for events on member infra0 is 80 % full."), (10, true, "")];
        foreach ((long percent, bool isOpen, string note) in steps)
        {
            card.Render(parameters => parameters.Add(item => item.View, Using("events", percent)));
            Assert.Equal(isOpen, card.Find("details").HasAttribute("open"));
            Assert.Equal(note, card.Find(".card__note").TextContent);
        }
    }

    [Fact]
    public void Each_member_shows_how_its_last_pass_over_the_disk_ended()
    {
        static Func<MemberView, MemberView> Verified(string damage = "", string failure = "") => member => member with
        {
            Storage = member.Storage with { VerifiedAt = member.ObservedAt, Damage = damage, VerificationFailure = failure },
        };

        ClusterView view = Views.Cluster(4).With(1, Verified()).With(2, Verified(damage: "wrong")).With(3, Verified(failure: "missing"));
        IRenderedComponent<StorageRows> rows = _context.Render<StorageRows>(parameters =>
            parameters.Add(row => row.View, view).Add(row => row.Now, Views.Start));
        Assert.Collection(
            rows.FindAll(".fact").Select(fact => fact.TextContent).Where(text => text.Contains("Last scrub", StringComparison.Ordinal)),
            sound => Assert.Contains("no damage", sound, StringComparison.Ordinal),
            damaged => Assert.Contains("damaged", damaged, StringComparison.Ordinal),
            unreadable => Assert.Contains("failed", unreadable, StringComparison.Ordinal),
            unverified => Assert.Contains("not yet", unverified, StringComparison.Ordinal));
    }

    [Fact]
    public void Members_with_a_memory_budget_show_its_shares()
    {
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Assert.Equal(["7 waited, 1 refused", "7 waited, 2 refused"], page.FindAll("[data-share=events] td span").Select(cell => cell.TextContent));
        Assert.Equal(2, page.FindAll("[data-share=events] .gauge--high").Count);
        Assert.Equal("25", page.Find("[data-share=heap] .gauge__fill").GetAttribute("width"));
    }

    [Fact]
    public void The_hash_is_computed_on_request_and_compared_at_the_same_revision()
    {
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Press(page, "Calculate hash");
        page.WaitForAssertion(() => Assert.Equal("0badcafe", page.Find(".hash").TextContent), DashboardContext.Patience);
        Assert.Equal("http://127.0.0.1:12379/ui/storage?hash=913", page.Find(".card--hash a").GetAttribute("href"));
        page = _context.Open<StoragePage>("/ui/storage?hash=7");
        page.WaitForAssertion(() => Assert.Contains("at revision 7", page.Find(".card--hash").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public void Syncs_are_drawn_and_in_a_table()
    {
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Assert.Equal(3, page.FindAll(".histogram").Count);
        Assert.Equal(10, page.FindAll(".histogram")[0].QuerySelectorAll(".histogram__bar").Length);
        AngleSharp.Dom.IElement row = page.FindAll("[aria-labelledby=syncs-title] tbody tr")[3];
        Assert.Equal("1.00 ms", row.Children[0].TextContent);
        Assert.Equal("330", row.Children[1].TextContent);
        _context.Observer.Publish(_context.Observer.Current.With(2, member => member with { Storage = member.Storage with { SyncCounts = [] } }));
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".histogram").Count), DashboardContext.Patience);
    }

    [Fact]
    public void Space_is_measured_when_asked_for_with_the_largest_folder_first()
    {
        _context.Store.Put("/small/k", "v");
        _context.Store.Put("/large/k", new string('v', 5000));
        _context.Store.Put("/large/k", "now short");
        _context.Store.Put("single", "v");
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Assert.Empty(page.FindAll(".table--space"));
        Assert.Equal("ui/storage?space=all", page.Find("#space a.button").GetAttribute("href"));
        _context.Browser.SpacePageSize = 1;
        page = _context.Open<StoragePage>("/ui/storage?space=all");
        page.WaitForAssertion(() => Assert.Equal(["/large/", "/small/", "single"], Names(page)), DashboardContext.Patience);
        Assert.Contains("3 keys", page.Find("#space [role=status]").TextContent, StringComparison.Ordinal);
        Assert.Contains("1 older change", page.Find("#space [role=status]").TextContent, StringComparison.Ordinal);
        page = _context.Open<StoragePage>("/ui/storage?space=/");
        page.WaitForAssertion(() => Assert.Equal(["/large/", "/small/"], Names(page)), DashboardContext.Patience);
        Assert.Equal("ui/storage?space=/large/", page.Find(".table--space a").GetAttribute("href"));
    }

    [Fact]
    public void A_key_beside_the_folder_of_Kubernetes_does_not_hide_its_folders()
    {
        _context.Store.Put("/registry/pods/a", new string('x', 900));
        _context.Store.Put("/registry/leases/a", new string('x', 500));
        _context.Store.Put("compact_rev_key", "7");
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage?space=all");
        page.WaitForAssertion(() => Assert.Equal(["/registry/pods/", "/registry/leases/", "compact_rev_key"], Names(page)), DashboardContext.Patience);
    }

    [Fact]
    public void Space_is_measured_below_the_folders_that_have_only_one_entry()
    {
        _context.Store.Put("/config/prod/a", "v");
        _context.Store.Put("/config/staging/a", "vvvv");
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage?space=all");
        page.WaitForAssertion(() => Assert.Equal(["/config/staging/", "/config/prod/"], Names(page)), DashboardContext.Patience);
        Assert.Contains("/config/", page.Find(".crumbs").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_many_folders_the_largest_are_listed()
    {
        for (int i = 0; i < 60; i++)
        {
            _context.Store.Put($"/{i:d2}/k", new string('v', i + 1));
        }

        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage?space=/");
        page.WaitForAssertion(() => Assert.Equal(50, Names(page).Length), DashboardContext.Patience);
        Assert.Equal("/59/", Names(page)[0]);
        Assert.Contains("10 smaller ones are not listed.", page.Find("#space").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Space_is_measured_only_with_read_permission()
    {
        _context.Browser.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage?space=all");
        page.WaitForAssertion(() => Assert.Contains("Your roles do not allow this", page.Find("#space .notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public void A_backup_is_a_download_where_the_palette_leads()
    {
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        AngleSharp.Dom.IElement link = page.Find("#backup a");
        Assert.Equal("ui/backup", link.GetAttribute("href"));
        Assert.True(link.HasAttribute("download"));
        Assert.Equal("ui/storage#backup", PaletteOffers.OfActions("", PageRights.All).Single(item => item.Title == "Download a backup").Link);
    }

    [Fact]
    public async Task A_dashboard_without_backups_gives_the_reason()
    {
        await using DashboardContext masked = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/secret/"u8.ToArray()] });
        IRenderedComponent<StoragePage> page = masked.Open<StoragePage>("/ui/storage");
        Assert.Empty(page.FindAll("#backup a"));
        Assert.Contains("--ui-mask-prefix", page.Find("#backup").TextContent, StringComparison.Ordinal);
        await using DashboardContext readOnly = new(switches: new DashboardRestrictions { IsReadOnly = true });
        page = readOnly.Open<StoragePage>("/ui/storage");
        Assert.Empty(page.FindAll("#backup a"));
        Assert.Contains("read-only", page.Find("#backup").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Compacting_asks_first()
    {
        _context.Store.Put("k", "v");
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Press(page, "Compact…");
        page.Find("input[name=revision]").Change("x");
        page.Find("dialog form").Submit();
        Assert.Contains("neither a revision nor a time", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        Assert.Equal(0, _context.Store.CompactRevision);
        page.Find("input[name=revision]").Change("2");
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.Contains("History before revision 2 is compacted.", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(2, _context.Store.CompactRevision);
    }

    [Fact]
    public void Compacting_by_time_shows_the_revision_first()
    {
        _context.Store.Put("k", "v");
        _context.Store.Put("k", "w");
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Press(page, "Compact…");
        page.Find("input[name=revision]").Change("2020-01-31 12:02");
        page.Find("dialog form").Submit();
        Assert.Contains("31 Jan 2020, 12:02 (revision 2)", page.Find("dialog [role=status]").TextContent, StringComparison.Ordinal);
        Assert.Equal(0, _context.Store.CompactRevision);
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.Equal(2, _context.Store.CompactRevision), DashboardContext.Patience);
    }

    [Fact]
    public void A_defragmentation_gives_the_sizes_that_were_read_and_promises_none()
    {
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Assert.DoesNotContain("can be freed", page.Markup, StringComparison.Ordinal);
        Press(page, "Defragment…");
        page.FindAll("dialog button").First(button => button.TextContent == "Defragment").Click();
        page.WaitForAssertion(() => Assert.Matches(@"had 8(\.0)?\sMiB, and now has 6(\.0)?\sMiB", page.Find(".result").TextContent));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hash_is_offered_only_with_a_quorum(bool hasQuorum)
    {
        await using DashboardContext context = new(members: 3);
        ClusterView degraded = context.Observer.Current.With(2, member => member with { Reachable = false });
        context.Observer.Publish(degraded.With(3, member => member with { Reachable = hasQuorum }));
        Assert.Equal(!hasQuorum, context.Open<StoragePage>("/ui/storage").Find(".card--hash button").HasAttribute("disabled"));
    }

    [Fact]
    public void A_refused_compaction_keeps_its_input()
    {
        _context.Store.Put("a", "1");
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Press(page, "Compact…");
        page.Find("dialog [name=revision]").Change("2");
        _context.Store.Compact(2);
        page.Find("dialog form").Submit();
        page.WaitForElement("dialog .result");
        Assert.Equal("2", page.Find("dialog [name=revision]").GetAttribute("value"));
        Assert.False(page.Find("dialog .result").HasAttribute("data-success"));

        page.Find("dialog [name=revision]").Change("x");
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".result")));
    }

    [Fact]
    public void A_refusal_shows_the_message_of_the_service()
    {
        _context.Upkeep.Failure = EtcdErrors.NoLeader;
        IRenderedComponent<StoragePage> page = _context.Open<StoragePage>("/ui/storage");
        Press(page, "Defragment…");
        page.FindAll("dialog button").First(button => button.TextContent == "Defragment").Click();
        page.WaitForAssertion(() => Assert.Contains("has no leader at the moment", page.Find("[role=alert]").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task Other_users_than_root_see_why_buttons_are_disabled()
    {
        await using var limited = DashboardContext.ForLimitedUser();
        IRenderedComponent<StoragePage> page = limited.Open<StoragePage>("/ui/storage?hash=7");
        Assert.Contains("Only root can do maintenance.", page.Find(".notice").TextContent, StringComparison.Ordinal);
        Assert.All(page.FindAll("button:not(#wal button)"), button => Assert.True(button.HasAttribute("disabled")));
        Assert.Equal(3, page.FindAll($"button[title='{PageServices.RootOnly}']").Count);
        Assert.Empty(page.FindAll("#backup a"));
        Assert.Contains(PageServices.BackupIsForRoot, page.Find("#backup").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".hash"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string[] Names(IRenderedComponent<StoragePage> page) => [.. page.FindAll(".table--space tbody a").Select(link => link.TextContent)];

    private static void Press(IRenderedComponent<StoragePage> page, string text) =>
        page.FindAll("button").First(button => button.TextContent.Trim() == text).Click();
}
