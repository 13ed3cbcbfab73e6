using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Pages.Logs;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Pages.RaftLog;
using WebEtcd.Dashboard.Pages.Storage;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Pages.Watchers;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Security;

/// <summary>An open page follows the roles of its user, while nobody writes a key.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class RightsChangeTests : IAsyncDisposable
{
    private const string Price = "42 florins";
    private const string OpenKey = "/ui/keys?prefix=shop/&key=shop/price";

    private readonly DashboardContext _context = DashboardContext.ForLimitedUser();
    private readonly SteppingTime _time = new();

    public RightsChangeTests()
    {
        _context.Services.AddSingleton<TimeProvider>(_time);
        _context.Store.Put("shop/price", Price);
        _context.Store.Put("shop/gone/a", "v");
        _context.Store.Delete("shop/gone/a");
        (_context.Access.IsEnabled, _context.Access.Caller) = (true, "alice");
        _context.Access.AddUser("alice", true, "shop");
        Grant(Permission.Types.Type.Readwrite);
        Fail(null);
        _context.Render<NavMenu>();
    }

    private PageUser User => _context.Services.GetRequiredService<PageUser>();

    [Theory]
    [InlineData("/ui/keys?prefix=shop/", Price)]
    [InlineData("/ui/keys", "shop/")]
    [InlineData(OpenKey, Price)]
    [InlineData(OpenKey + "&rev=2", Price)]
    [InlineData(OpenKey + "&versions=2", Price)]
    [InlineData("/ui/keys?find=price", "shop/")]
    [InlineData("/ui/keys?prefix=shop/gone/", "Emptied")]
    public async Task Keys_go_with_the_role_and_return_with_it(string address, string shown)
    {
        _context.Store.Put("other/key", "v");
        await AssertFollowsAsync(_context.Open<KeysPage>(address), shown);
    }

    [Fact]
    public async Task A_paused_list_of_changes_follows_too()
    {
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes");
        await ClickAsync(page, "Pause");
        await AssertFollowsAsync(page, Price);
    }

    [Fact]
    public async Task The_recent_changes_follow_also_under_the_pointer()
    {
        IRenderedComponent<RecentChanges> card = _context.Render<RecentChanges>();
        await card.WaitForElement(".recent").TriggerEventAsync("onpointerenter", new Microsoft.AspNetCore.Components.Web.PointerEventArgs());
        await AssertFollowsAsync(card, Price);
    }

    [Fact]
    public async Task The_keys_of_an_open_palette_follow()
    {
        IRenderedComponent<CommandPalette> palette = _context.Render<CommandPalette>();
        await palette.InvokeAsync(() => palette.Find("input").InputAsync(new ChangeEventArgs { Value = "shop/p" }));
        await AssertFollowsAsync(palette, "shop/price");
    }

    [Fact]
    public Task The_measured_space_follows() => AssertFollowsAsync(_context.Open<StoragePage>("/ui/storage?space=all"), "shop/price");

    [Fact]
    public Task The_raft_log_follows() => AssertFollowsAsync(_context.Open<RaftPage>("/ui/raft"), "table--log");

    [Fact]
    public async Task Another_error_leaves_the_rows_of_the_pages_for_root()
    {
        await AssertStaysAsync(_context.Open<RaftPage>("/ui/raft"), "table--log");
        await AssertStaysAsync(_context.Open<LogsPage>("/ui/logs"), "name=\"least\"");
        await AssertStaysAsync(_context.Open<WatchersPage>("/ui/watchers"), "connections-title");

        async Task AssertStaysAsync<T>(IRenderedComponent<T> page, string shown)
            where T : IComponent
        {
            WaitFor(page, shown, isShown: true);
            await ChangeAsync(null, EtcdErrors.Timeout);
            WaitFor(page, "notice--error", isShown: true);
            Assert.Contains(shown, page.Markup, StringComparison.Ordinal);
            await ChangeAsync(Permission.Types.Type.Readwrite);
        }
    }

    [Fact]
    public Task Logs_of_a_past_time_follow()
    {
        return AssertFollowsAsync(_context.Open<LogsPage>("/ui/logs?span=15m&until=2026-03-01T11:05:40"), "name=\"least\"");
    }

    [Fact]
    public async Task A_paused_list_of_clients_follows()
    {
        IRenderedComponent<WatchersPage> page = _context.Open<WatchersPage>("/ui/watchers");
        await ClickAsync(page, "Pause");
        await AssertFollowsAsync(page, "connections-title");
    }

    [Fact]
    public async Task Leases_lose_their_keys_also_under_the_pointer()
    {
        _context.Leases.SecondsLeft[7] = 600;
        _context.Store.Put("shop/leased", "v", 7);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        await page.InvokeAsync(() => page.FindComponent<LeaseRows>().Instance.OnPointer.InvokeAsync(true));
        await AssertFollowsAsync(page, "shop/leased");
    }

    [Fact]
    public async Task A_wider_role_brings_the_controls_that_write()
    {
        await ChangeAsync(Permission.Types.Type.Read);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        WaitFor(page, Price, isShown: true);
        WaitFor(page, "New key", isShown: false);
        WaitFor(page, ">Edit<", isShown: false);
        await ChangeAsync(Permission.Types.Type.Readwrite);
        WaitFor(page, "New key", isShown: true);
        WaitFor(page, ">Edit<", isShown: true);
    }

    [Theory]
    [InlineData("/ui/keys?prefix=shop/gone/", "Emptied", "Restore the keys…")]
    [InlineData(OpenKey + "&versions=2", "versions", "Restore")]
    public async Task A_wider_role_brings_the_ways_back(string address, string loaded, string offer)
    {
        _context.Store.Put("shop/price", "later");
        await ChangeAsync(Permission.Types.Type.Read);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(address);
        WaitFor(page, loaded, isShown: true);
        page.WaitForState(() => !IsOffered());
        await ChangeAsync(Permission.Types.Type.Readwrite);
        page.WaitForState(IsOffered);

        bool IsOffered() => page.FindAll(".emptied__actions a, .keys__detail button").Any(way => way.TextContent.Contains(offer, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_dialog_does_not_keep_a_key_on_the_page()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        await page.InvokeAsync(() => page.Find("#key-menu").Children[^1].ClickAsync());
        page.WaitForElement(".panel dialog");
        await AssertFollowsAsync(page, Price);
        Assert.Empty(page.FindAll(".panel dialog"));
    }

    [Fact]
    public async Task A_draft_outlasts_the_loss_of_the_role_and_is_saved_after_its_return()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        await ClickAsync(page, "Edit");
        await page.Find("textarea[name=value]").ChangeAsync("mine");
        await AssertFollowsAsync(page, "keyfacts");
        await page.InvokeAsync(() => page.Find("form.writing").SubmitAsync());
        page.WaitForAssertion(() => Assert.Equal("mine", _context.Store.All().Single().Value.ToStringUtf8()));
    }

    [Fact]
    public async Task Another_error_clears_nothing_and_the_read_is_repeated()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        WaitFor(page, Price, isShown: true);
        await ChangeAsync(null, EtcdErrors.Timeout);
        WaitFor(page, "The key could not be read.", isShown: true);
        Assert.Contains(Price, page.Find(".keys__list").TextContent, StringComparison.Ordinal);
        Assert.Contains(Price, page.Find(".keys__detail").TextContent, StringComparison.Ordinal);
        Fail(EtcdErrors.PermissionDenied);
        WaitFor(page, Price, isShown: false);
    }

    [Theory]
    [InlineData("Delete…", "Delete 1 key")]
    [InlineData("Export as…", "Download 1 key")]
    public async Task A_dry_run_or_an_export_stays_until_its_keys_cannot_be_read(string action, string button)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=shop/");
        await ClickAsync(page, action);
        WaitFor(page, button, isShown: true);
        await ChangeAsync(Permission.Types.Type.Read);
        WaitFor(page, "New key", isShown: false);
        WaitFor(page, button, isShown: true);
        await ChangeAsync(null);
        WaitFor(page, "Your roles have changed", isShown: true);
        WaitFor(page, button, isShown: false);
    }

    [Fact]
    public async Task The_values_of_a_transaction_stay_until_they_cannot_be_read()
    {
        IRenderedComponent<TxnPage> page = _context.Open<TxnPage>("/ui/txn?then=get%20shop/price");
        await page.InvokeAsync(() => page.Find("form").SubmitAsync());
        WaitFor(page, Price, isShown: true);
        await ChangeAsync(Permission.Types.Type.Read);
        WaitFor(page, Price, isShown: true);
        await ChangeAsync(null);
        WaitFor(page, Price, isShown: false);
    }

    [Fact]
    public async Task A_comparison_goes_with_the_role_and_returns_with_it()
    {
        _context.Store.Put("shop/a/k", "one");
        _context.Store.Put("shop/b/k", "elsewhere");
        await AssertFollowsAsync(_context.Open<KeysPage>("/ui/diff?with=folder&prefix=shop/a/&other=shop/b/"), "elsewhere");
    }

    [Fact]
    public async Task The_dry_run_of_a_copy_goes_with_the_role_for_its_target()
    {
        _context.Store.Put("staging/price", "1 florin");
        _context.Access.AddRole("staging", new Permission { Key = ByteString.CopyFromUtf8("staging/"), RangeEnd = ByteString.CopyFromUtf8("staging0") });
        _context.Access.AddUser("alice", true, "shop", "staging");
        await ChangeAsync(Permission.Types.Type.Readwrite);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=staging/&to=shop/");
        WaitFor(page, "bulk__run", isShown: true);
        await ChangeAsync(null);
        WaitFor(page, "Your roles have changed", isShown: true);
    }

    [Fact]
    public async Task The_dialog_of_a_lease_closes_when_the_roles_change()
    {
        _context.Leases.SecondsLeft[7] = 30;
        _context.Store.Put("shop/leased", "v", 7);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?find=shop/");
        page.WaitForElement("button[aria-label^=Revoke]");
        await page.InvokeAsync(() => page.Find("button[aria-label^=Revoke]").ClickAsync());
        WaitFor(page, "<dialog", isShown: true);
        await ChangeAsync(null);
        WaitFor(page, "shop/leased", isShown: false);
    }

    [Fact]
    public async Task Only_other_permissions_are_a_change()
    {
        Assert.Equal(0, User.RightsVersion);
        PageRights first = User.Rights;
        await ChangeAsync(Permission.Types.Type.Readwrite);
        Assert.NotSame(first, User.Rights);
        Assert.Equal(0, User.RightsVersion);

        Permission other = new() { Key = ByteString.CopyFromUtf8("other") };
        Assert.NotEqual(first, first with { Readable = [other] });
        Assert.NotEqual(first, first with { Writable = [other] });
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void WaitFor<T>(IRenderedComponent<T> page, string text, bool isShown)
        where T : IComponent => page.WaitForAssertion(() => Assert.True(isShown == page.Markup.Contains(text, StringComparison.Ordinal), page.Markup));

    private static Task ClickAsync<T>(IRenderedComponent<T> page, string text)
        where T : IComponent
    {
        page.WaitForState(() => page.FindAll("button").Any(button => button.TextContent == text));
        return page.InvokeAsync(() => page.FindAll("button").First(button => button.TextContent == text).ClickAsync());
    }

    private async Task AssertFollowsAsync<T>(IRenderedComponent<T> page, string shown)
        where T : IComponent
    {
        WaitFor(page, shown, isShown: true);
        await ChangeAsync(null);
        WaitFor(page, shown, isShown: false);
        await ChangeAsync(Permission.Types.Type.Readwrite);
        WaitFor(page, shown, isShown: true);
    }

    /// <summary>Changes the role, and waits until the menu has read it.</summary>
    private async Task ChangeAsync(Permission.Types.Type? type, EtcdError? failure = null)
    {
        PageRights before = User.Rights;
        Grant(type);
        Fail(failure ?? (type is null ? EtcdErrors.PermissionDenied : null));
        _time.Step(TimeSpan.FromSeconds(16));
        await Testing.Patience.UntilAsync(() => !ReferenceEquals(before, User.Rights));
    }

    private void Grant(Permission.Types.Type? type) => _context.Access.AddRole("shop", type is { } granted
        ? [new Permission { PermType = granted, Key = ByteString.CopyFromUtf8("shop/"), RangeEnd = ByteString.CopyFromUtf8("shop0") }]
        : []);

    private void Fail(EtcdError? error)
    {
        (_context.Keys.Failure, _context.Browser.Failure, _context.Changes.Failure, _context.Leases.ListRefusal) = (error, error, error, error);
        (_context.Log.Failure, _context.Logs.Refusal, _context.Clients.Failure) = (error, error, error);
        bool mayWrite = _context.Access.Roles["shop"].Permissions is [{ PermType: Permission.Types.Type.Readwrite }];
        _context.Access.Answer = new AccessAnswer(error is null, mayWrite, []);
    }
}
