using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Pages.Leases;

public sealed class LockBoardTests : IAsyncDisposable
{
    private const string Address = "/ui/leases?show=locks";
    private readonly DashboardContext _context = new();

    [Fact]
    public void A_lock_shows_its_holder_and_the_waiting_clients_in_order()
    {
        Enter("job", 0xbb, 30);
        Enter("job", 0xaa, 45);
        Enter("job", 0xcc, 60);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Equal("lock", page.Find(".queue__name .tag").TextContent);
        Assert.Equal("held, 2 waiting", page.Find(".queue .card__note").TextContent);
        Assert.Equal(["job/bb", "job/aa", "job/cc"], page.FindAll(".place__key a").Select(link => link.TextContent));
        Assert.Equal(["holder", "waiting", "waiting"], page.FindAll(".row--place > :first-child .tag").Select(tag => tag.TextContent));
        Assert.Equal(["", "next in line", "2nd in line"], page.FindAll(".row--place > :first-child .row__second").Select(turn => turn.TextContent));
        Assert.Equal(["ann", "bob", "ann"], page.FindAll(".place__key .author__who").Select(author => author.TextContent));
        Assert.Matches("^(30|2\\d) s$", page.Find(".countdown__left").TextContent);
        Assert.Equal("ui/leases?after=ba&lease=bb", page.Find(".place__lease a").GetAttribute("href"));
        Assert.Equal("ui/keys?prefix=job/&key=job/bb", page.Find(".place__key a").GetAttribute("href"));
        Assert.Empty(page.FindAll(".place__value"));
        Assert.Equal("Release job", Assert.Single(page.FindAll(".queue button")).GetAttribute("aria-label"));
    }

    [Fact]
    public void An_election_shows_the_start_of_the_values_of_its_candidates()
    {
        Enter("boss", 1, 60, "<b>me</b>");
        Enter("boss", 2, 60, new string('x', 1000));
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Equal("campaign", page.Find(".queue__name .tag").TextContent);
        Assert.Equal("has a leader, 1 waiting", page.Find(".queue .card__note").TextContent);
        Assert.Equal("leader", page.Find(".row--place .tag").TextContent);
        Assert.Equal(["<b>me</b>", new string('x', 160) + "… (1000 B in all)"], page.FindAll(".place__value .mono").Select(value => value.TextContent));
    }

    [Fact]
    public void A_foreign_key_blocks_the_queue()
    {
        _context.Store.Put("job/config", "v");
        Enter("job", 0xaa, 45);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Equal("no holder, 1 waiting", page.Find(".queue .card__note").TextContent);
        Assert.Equal(["blocks the queue", "waiting"], page.FindAll(".row--place > :first-child .tag").Select(tag => tag.TextContent));
        Assert.Contains("no lease: stays until it is deleted", page.Markup, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".queue button"));
    }

    [Fact]
    public void An_empty_board_shows_examples_until_the_first_lock()
    {
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Contains("etcdctl --endpoints=http://localhost:80 lock my-lock", page.Markup, StringComparison.Ordinal);
        Assert.Contains("etcdctl --endpoints=http://localhost:80 elect my-election me", page.Markup, StringComparison.Ordinal);
        Enter("job", 7, 60);
        page.WaitForAssertion(() => Assert.Equal("job", page.Find(".queue__name a").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public void The_board_is_a_tab_of_the_leases_page()
    {
        Enter("job", 0xbb, 30);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>("/ui/leases");
        Assert.Equal(["Leases", "Locks and campaigns"], page.FindAll(".page-tabs__tab").Select(tab => tab.TextContent));
        _context.Services.GetRequiredService<NavigationManager>().NavigateTo(page.FindAll(".page-tabs__tab")[1].GetAttribute("href")!);
        page.WaitForAssertion(() => Assert.Equal("job/bb", page.Find(".place__key a").TextContent), DashboardContext.Patience);
        Enter("job", 0xaa, 45);
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".row--place").Count), DashboardContext.Patience);
    }

    [Fact]
    public void The_next_holder_appears_without_a_reload()
    {
        Enter("job", 0xbb, 30);
        Enter("job", 0xaa, 45);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Equal("job/bb", page.Find(".place__key a").TextContent);
        _context.Store.Delete("job/bb");
        page.WaitForAssertion(() => Assert.Equal(("job/aa", "holder"), (page.Find(".place__key a").TextContent, page.Find(".row--place .tag").TextContent)), DashboardContext.Patience);
    }

    [Fact]
    public void A_release_asks_for_the_lease_id_and_revokes_the_lease()
    {
        Enter("job", 0xbb, 30);
        Enter("job", 0xaa, 45);
        _context.Store.Put("other", "v", 0xbb);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        page.Find("button[aria-label='Release job']").Click();
        page.WaitForAssertion(() => Assert.Contains("2 keys are deleted with it", page.Find("dialog").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.True(page.Find("dialog button[type=submit]").HasAttribute("disabled"));
        page.Find("dialog input[name=confirm]").Input("aa");
        page.Find("dialog form").Submit();
        Assert.True(_context.Leases.SecondsLeft.ContainsKey(0xbb));
        page.Find("dialog input[name=confirm]").Input("bb");
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.Contains("Lease bb is revoked: job is released.", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal([0xaa], _context.Leases.SecondsLeft.Keys);
    }

    [Fact]
    public void A_late_release_shows_the_error()
    {
        Enter("job", 0xbb, 30);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        page.Find("button[aria-label='Release job']").Click();
        page.WaitForElement("dialog", DashboardContext.Patience);
        _context.Leases.SecondsLeft.Remove(0xbb);
        page.Find("dialog input[name=confirm]").Input("bb");
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.Contains("The request was refused.", page.Find(".notice--error").TextContent, StringComparison.Ordinal));
        Assert.Contains("There is no such lease", page.Find(".notice--error").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_rights_there_is_no_release_button_and_a_note_about_hidden_locks()
    {
        _context.Queues.MayRelease = false;
        _context.Queues.SeesAll = false;
        Enter("job", 0xbb, 30);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Empty(page.FindAll(".queue button"));
        Assert.Contains("Only locks and campaigns whose keys you can read", page.Find(".queue__rights").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_only_board_has_no_release_button_and_hides_masked_values()
    {
        await using DashboardContext guarded = new(switches: new DashboardRestrictions { IsReadOnly = true, MaskedPrefixes = ["boss/"u8.ToArray()] });
        guarded.Leases.SecondsLeft[1] = 60;
        guarded.Store.Put("boss/1", "hunter2", 1);
        IRenderedComponent<LeasesPage> page = guarded.Open<LeasesPage>(Address);
        Assert.Equal("masked", page.Find(".place__value .mono").TextContent);
        Assert.DoesNotContain("hunter2", page.Markup, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".queue button"));
    }

    [Fact]
    public void Long_boards_have_pages_and_long_queues_a_link()
    {
        for (int i = 0; i < 25; i++)
        {
            Enter($"job-{i:d2}", 0x100 + i, 60);
        }

        for (int i = 0; i < 8; i++)
        {
            Enter("job-00", 0x200 + i, 60);
        }

        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Equal(20, page.FindAll(".queue").Count);
        string more = Assert.Single(page.FindAll(".queue__more a")).GetAttribute("href")!;
        string next = page.Find(".pager a").GetAttribute("href")!;
        page = _context.Open<LeasesPage>(next);
        Assert.Equal(["job-20", "job-21", "job-22", "job-23", "job-24"], page.FindAll(".queue__name a").Select(name => name.TextContent));
        page = _context.Open<LeasesPage>(more);
        Assert.Equal(9, page.FindAll(".row--place").Count);
        page = _context.Open<LeasesPage>(Address + "&prefix=job-1");
        Assert.Equal(10, page.FindAll(".queue").Count);
    }

    [Fact]
    public void A_queue_with_too_many_keys_has_no_holder()
    {
        _context.Queues.MostKeys = 1;
        Enter("job", 1, 60);
        Enter("job", 2, 60);
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Equal("queue", page.Find(".queue__name .tag").TextContent);
        Assert.Contains("too many keys under this name", page.Find(".queue").TextContent, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".queue button"));
    }

    [Fact]
    public async Task A_failed_board_shows_the_error_and_can_be_repeated()
    {
        _context.Queues.Failure = EtcdErrors.NoLeader;
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(Address);
        Assert.Contains("has no leader at the moment", page.Find(".notice--error").TextContent, StringComparison.Ordinal);

        // One step, because the page also retries by itself, which removes the button.
        await page.InvokeAsync(() =>
        {
            _context.Queues.Failure = null;
            page.Find(".notice--error button").Click();
        });
        page.WaitForElement(".empty", DashboardContext.Patience);
    }

    private void Enter(string name, long lease, long seconds, string value = "")
    {
        _context.Leases.SecondsLeft[lease] = seconds;
        _context.Store.Put($"{name}/{lease:x}", value, lease);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
