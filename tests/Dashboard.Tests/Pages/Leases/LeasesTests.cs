using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Leases;

public sealed class LeasesTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Theory]
    [InlineData(Permission.Types.Type.Read, true)]
    [InlineData(Permission.Types.Type.Readwrite, false)]
    public void Revoke_is_offered_only_to_users_who_may_delete_the_keys(Permission.Types.Type type, bool isDisabled)
    {
        (_context.Access.IsEnabled, _context.Access.Caller) = (true, "alice");
        _context.Access.AddUser("alice", hasPassword: true, "app");
        _context.Access.AddRole("app", new Permission { PermType = type, Key = ByteString.CopyFromUtf8("k") });
        (_context.Leases.SecondsLeft[0xaa], _context.Leases.SecondsLeft[0xbb]) = (45, 45);
        _context.Store.Put("k", "v", 0xaa);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        Assert.Equal(isDisabled, page.Find("[aria-label='Revoke lease aa']").HasAttribute("disabled"));
        Assert.False(page.Find("[aria-label='Revoke lease bb']").HasAttribute("disabled"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_click_during_a_reload_is_carried_out_after_it()
    {
        _context.Leases.SecondsLeft[0xaa] = 45;
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _context.Leases.BeforeList = () =>
        {
            started.TrySetResult();
            return answered.Task;
        };

        await started.Task.WaitAsync(DashboardContext.Patience, Xunit.TestContext.Current.CancellationToken);
        page.Find("button[aria-label='Renew lease aa']").Click();
        answered.SetResult();

        page.WaitForAssertion(() => Assert.Contains("Lease aa is renewed.", page.Markup, StringComparison.Ordinal));
    }

    [Fact]
    public void A_lease_shows_its_time_and_its_keys()
    {
        _context.Leases.SecondsLeft[0xabc] = 3000;
        for (int i = 0; i < 6; i++)
        {
            _context.Store.Put(System.Text.Encoding.UTF8.GetBytes($"/a/k{i}"), "v"u8.ToArray(), 0xabc);
        }

        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        Assert.Equal("abc", page.Find(".row__name").TextContent);
        Assert.Matches("^(50 min|49 min 5\\d s)$", page.Find(".countdown__left").TextContent);
        Assert.Equal("ui/keys?prefix=/a/&key=/a/k0", page.Find(".row__keys a").GetAttribute("href"));
        Assert.Equal(["/a/k0", "/a/k1", "/a/k2", "/a/k3", "and 2 more"], page.FindAll(".row__keys a").Select(link => link.TextContent));
        page = _context.Open<LeasesPage>("/ui/leases?lease=abc");
        Assert.Equal(6, page.FindAll(".row__keys a").Count);
    }

    [Fact]
    public void A_large_lease_shows_its_number_of_keys_and_a_refused_one_does_not_hide_the_others()
    {
        _context.Leases.MaxKeys = 600;
        foreach ((long id, int keys) in new[] { (0xaL, 600), (0xbL, 601) })
        {
            _context.Leases.SecondsLeft[id] = 3000;
            for (int i = 0; i < keys; i++)
            {
                _context.Store.Put(System.Text.Encoding.UTF8.GetBytes($"/{id}/k{i}"), "v"u8.ToArray(), id);
            }
        }

        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?lease=a");
        Assert.Equal(["600 keys", "many keys"], page.FindAll(".row__name + .row__second").Select(count => count.TextContent));
        Assert.Equal(
            ["and 100 more", "Its keys are too many to list within the memory limit."],
            page.FindAll(".row__keys span").Select(note => note.TextContent));
        page.Find("button[aria-label='Revoke lease b']").Click();
        page.WaitForAssertion(() => Assert.Contains("All its keys are deleted with it", page.Markup, StringComparison.Ordinal));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_empty_list_shows_an_example_until_the_first_lease()
    {
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        Assert.Contains("etcdctl --endpoints=http://localhost:80 lease grant 60", page.Markup, StringComparison.Ordinal);
        _context.Leases.SecondsLeft[7] = 60;
        page.WaitForAssertion(() => Assert.Equal("7", page.Find(".row__name").TextContent), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Without_the_right_to_list_leases_single_leases_are_shown()
    {
        _context.Leases.ListRefusal = EtcdErrors.PermissionDenied;
        _context.Leases.SecondsLeft[0xabc] = 3000;
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        Assert.Contains("You may not list all leases.", page.Find(".notice").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".row--lease"));
        page = _context.Open<LeasesPage>("/ui/leases?lease=abc");
        Assert.Equal("abc", page.Find(".row__name").TextContent);
        Assert.Equal("abc", IdsOf(_context.Open<LeasesPage>("/ui/leases?find=ABC")));
        Assert.Equal("No lease has exactly this ID", _context.Open<LeasesPage>("/ui/leases?find=a").Find(".empty__title").TextContent);
        page = _context.Open<LeasesPage>("/ui/leases?lease=abd");
        Assert.Contains("Lease not found", page.Markup, StringComparison.Ordinal);
        page = _context.Open<LeasesPage>("/ui/leases?new=1");
        page.Find("input[name=id]").Change("beef");
        page.Find("form").Submit();
        page.WaitForAssertion(() => Assert.Equal("beef", page.Find(".row__name").TextContent), DashboardContext.Patience);
        Assert.EndsWith("/ui/leases?lease=beef", _context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void Revoking_lists_the_keys_and_asks_first()
    {
        _context.Leases.SecondsLeft[0xabc] = 60;
        _context.Store.Put("k"u8.ToArray(), "v"u8.ToArray(), 0xabc);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        page.Find("button[aria-label='Revoke lease abc']").Click();
        Assert.Contains("1 key is deleted with it", page.Find("dialog").TextContent, StringComparison.Ordinal);
        Assert.Single(_context.Leases.SecondsLeft);
        page.FindAll("dialog button").Single(button => button.TextContent == "Revoke lease").Click();
        page.WaitForAssertion(() => Assert.Contains("Lease abc is revoked.", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Empty(_context.Leases.SecondsLeft);
    }

    [Fact]
    public void A_lease_is_granted_with_or_without_an_id()
    {
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?new=1");
        foreach (string refused in new[] { "soon", "0" })
        {
            page.Find("input[name=ttl]").Change(refused);
            page.Find("form").Submit();
            Assert.Contains("whole number of seconds", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        }

        page.Find("input[name=ttl]").Change("9999999999");
        page.Find("form").Submit();
        page.WaitForAssertion(() => Assert.Contains("This time to live is too long", page.Find("[role=alert]").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        page.Find("input[name=ttl]").Change("90");
        page.Find("input[name=id]").Change("beef");
        page.Find("form").Submit();
        page.WaitForAssertion(() => Assert.Contains("Lease beef was granted for 1 min 30 s.", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.EndsWith("/ui/leases", _context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("xyz")]
    [InlineData("12345678901234567")]
    public void A_malformed_id_grants_no_lease(string id)
    {
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?new=1");
        page.Find("input[name=ttl]").Change("90");
        page.Find("input[name=id]").Change(id);
        page.Find("form").Submit();
        Assert.Contains("An ID has up to 16 hex digits.", page.Find("[role=alert]").TextContent, StringComparison.Ordinal);
        Assert.Empty(_context.Leases.SecondsLeft);
    }

    [Fact]
    public void Long_lists_of_leases_have_pages()
    {
        for (int i = 1; i <= 60; i++)
        {
            _context.Leases.SecondsLeft[i] = 60;
        }

        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        Assert.Equal(50, page.FindAll(".row").Count);
        Assert.Equal("ui/leases?after=32", page.Find(".pager a").GetAttribute("href"));
        page = _context.Open<LeasesPage>("/ui/leases?after=32");
        Assert.Equal(10, page.FindAll(".row").Count);
    }

    [Theory]
    [InlineData("find=AB", "ab1 ab2")]
    [InlineData("find=workers/", "c")]
    [InlineData("find=0000000000000ab1", "ab1")]
    [InlineData("find=none", "")]
    [InlineData("order=soonest", "ab2 c ab1")]
    [InlineData("order=latest&find=ab", "ab1 ab2")]
    public void Leases_are_searched_and_ordered(string query, string expected)
    {
        (_context.Leases.SecondsLeft[0xab1], _context.Leases.SecondsLeft[0xab2], _context.Leases.SecondsLeft[0xc]) = (3000, 1000, 2000);
        _context.Store.Put("workers/1", "v", 0xc);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?" + query);
        Assert.Equal(expected, IdsOf(page));
        Assert.Empty(page.FindAll(".notice"));
    }

    [Theory]
    [InlineData("7587869383592346886", "694d87008b158506")]
    [InlineData("%227587869383592346886%22", "694d87008b158506")]
    [InlineData("758786938359234688", "")]
    [InlineData("77", "4d 77")]
    [InlineData("-77", "-4d")]
    [InlineData("-4d", "-4d")]
    [InlineData("-00000000000004D", "-4d")]
    [InlineData("ffffffffffffffb3", "-4d")]
    [InlineData("-8000000000000000", "-8000000000000000")]
    [InlineData("-ffffffffffffffb3", "")]
    public void A_whole_id_is_found_in_each_spelling(string text, string expected)
    {
        foreach (long id in new[] { 7587869383592346886, 0x4d, 0x77, -0x4d, long.MinValue })
        {
            _context.Leases.SecondsLeft[id] = 3000;
        }

        Assert.Equal(expected, IdsOf(_context.Open<LeasesPage>("/ui/leases?find=" + text)));
        _context.Leases.ListRefusal = EtcdErrors.PermissionDenied;
        Assert.Equal(expected.Split(' ').Order(), IdsOf(_context.Open<LeasesPage>("/ui/leases?find=" + text)).Split(' ').Order());
    }

    [Fact]
    public void An_empty_result_says_that_keys_match_by_their_beginning()
    {
        _context.Leases.SecondsLeft[0xa] = 3000;
        _context.Store.Put("/services/cart/1", "v", 0xa);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?find=cart");
        Assert.Contains("A key is found only by its beginning", page.Find(".empty").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void The_headings_and_the_search_field_change_the_list()
    {
        (_context.Leases.SecondsLeft[0xa], _context.Leases.SecondsLeft[0xb]) = (3000, 1000);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?order=soonest");
        Assert.Equal(["ID", "Time left", "Keys", "Actions"], page.FindAll("[role=columnheader]").Select(heading => heading.TextContent));
        Assert.Equal("ui/leases?order=latest", page.Find("[aria-sort=ascending] a").GetAttribute("href"));
        page.Find("input[name=find]").Change(" a ");
        page.Find("form[role=search]").Submit();
        page.WaitForAssertion(() => Assert.Equal("a", IdsOf(page)));
        Assert.EndsWith("?find=a&order=soonest", _context.Services.GetRequiredService<NavigationManager>().Uri, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_search_shows_no_earlier_rows()
    {
        _context.Leases.SecondsLeft[0xa] = 3000;
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        _context.Leases.ListRefusal = EtcdErrors.Timeout;
        page.Find("input[name=find]").Change("other/");
        page.Find("form[role=search]").Submit();
        page.WaitForAssertion(() => Assert.Equal("", IdsOf(page)));
        Assert.Contains("could not be listed", page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void An_order_that_no_leader_has_reported_is_not_claimed()
    {
        _context.Leases.SecondsLeft[0xa] = 3000;
        _context.Leases.CanOrder = false;
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?order=soonest");
        Assert.Contains("in the order of their IDs", page.Find(".notice").TextContent, StringComparison.Ordinal);
        Assert.Equal("ID", page.Find("[aria-sort]").TextContent);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Under_the_pointer_rows_keep_their_place_and_get_their_new_times()
    {
        (_context.Leases.SecondsLeft[0xa], _context.Leases.SecondsLeft[0xb], _context.Leases.SecondsLeft[0xc]) = (100, 200, 300);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases?order=soonest");
        page.Find(".lease-rows").PointerEnter();
        _context.Store.Put("late", "v", 0xb);
        (_context.Leases.SecondsLeft[0xb], _context.Leases.SecondsLeft[0xd]) = (40_000, 50);
        _context.Leases.SecondsLeft.Remove(0xa);
        page.WaitForAssertion(() => Assert.Matches("^ended 11 h", string.Join(' ', page.FindAll(".countdown__left").Select(time => time.TextContent))));
        Assert.Equal("a b c", IdsOf(page));
        Assert.Empty(page.FindAll(".row__keys a"));
        page.Find("button[aria-label='Revoke lease b']").Click();
        page.WaitForAssertion(() => Assert.Equal("late", page.Find(".dialog__keys li").TextContent));

        page.Find(".lease-rows").PointerLeave();
        page.WaitForAssertion(() => Assert.Equal("d c b", IdsOf(page)));
    }

    [Fact]
    public async Task Many_leases_are_selected_less_often_than_their_rows_are_read()
    {
        int selections = 0;
        _context.Leases.SecondsLeft[1] = 60;
        _context.Leases.BeforeList = () => Task.FromResult(selections++);
        LeaseList list = new(_context.Leases, new FakeTimeProvider(Views.Start));
        LeasesAddress address = new(null, null, false);
        await list.LoadAsync(address, CallContext.None);
        _context.Leases.SecondsLeft[1] = 50;
        await list.RefreshAsync(address, visits: 100_000, () => false, CallContext.None);
        Assert.Equal((1, 50), (selections, list.Rows![0].SecondsLeft));

        _context.Leases.SecondsLeft.Remove(1);
        _context.Leases.SecondsLeft[2] = 60;
        await list.RefreshAsync(address, visits: 100_000, () => false, CallContext.None);
        Assert.Equal(2, list.Rows![0].Id);
    }

    [Theory]
    [InlineData(null, null, false, "ui/leases")]
    [InlineData(0x10L, -1L, true, "ui/leases?after=10&lease=ffffffffffffffff&new=1")]
    public void The_address_holds_the_state(long? after, long? lease, bool granting, string link) =>
        Assert.Equal(link, new LeasesAddress(after, lease, granting).Link);

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string IdsOf(IRenderedComponent<LeasesPage> page) => string.Join(' ', page.FindAll(".row__name").Select(name => name.TextContent));
}
