using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Pages.RaftLog;
using WebEtcd.Dashboard.Pages.Storage;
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
    public Task The_measured_space_follows() => AssertFollowsAsync(_context.Open<StoragePage>("/ui/storage?space=all"), "shop/price");

    [Fact]
    public Task The_raft_log_follows() => AssertFollowsAsync(_context.Open<RaftPage>("/ui/raft"), "table--log");

    [Fact]
    public async Task A_paused_list_of_clients_follows()
    {
        IRenderedComponent<WatchersPage> page = _context.Open<WatchersPage>("/ui/watchers");
        await ClickAsync(page, "Pause");
        await AssertFollowsAsync(page, "connections-title");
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
