using System.Text;
using Bunit;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Keys;

/// <summary>Who watches a key or a folder, and who was sent a change.</summary>
public sealed class KeyWatchersTests : IAsyncDisposable
{
    private const string OpenKey = "/ui/keys?prefix=/a/&key=/a/k";
    private const string Billing = "1 not reading: billing/2.0 at " + WatcherReports.BillingAddress;
    private const string Silent = "infra2 does not answer: its watchers are unknown";

    private readonly DashboardContext _context = new(members: 3);

    public KeyWatchersTests()
    {
        _context.Store.Put("/a/k", "v");
        _context.Store.Put("/a/other", "v");
        _context.Clients.Watchers = WatcherReports.Stalled;
    }

    [Theory]
    [InlineData(OpenKey, ".panel", "/a/k")]
    [InlineData("/ui/keys?prefix=/a/", ".keys__foot", "/a/../a0")]
    public void One_line_names_the_programs_and_unfolds_to_their_clients(string address, string place, string ranges)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(address);
        Expect(page, place, "12 watchers", Billing);
        Assert.Equal("billing/2.0, shop/1.4", page.Find(".watchers__names").TextContent);
        Assert.Equal(ranges, TextOf(LastQuery()));
        Assert.Empty(page.FindAll(".watchers__client"));
        page.Find(".watchers__line").Click();
        AngleSharp.Dom.IElement client = page.WaitForElement(".watchers__client");
        string row = string.Join('|', client.QuerySelectorAll(".mono, .quiet, .member, .tag").Select(part => part.TextContent));
        Assert.Equal($"{WatcherReports.BillingAddress}|user <b>billing</b>|infra2|not reading", row);
    }

    [Fact]
    public void Another_user_than_root_gets_only_counts()
    {
        _context.Clients.Watchers = query => WatcherReports.Stalled(query) with { Programs = null };
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        Expect(page, ".panel", "12 watchers", "1 not reading");
        Assert.Empty(page.FindAll(".watchers button"));
    }

    [Fact]
    public void No_watchers_are_claimed_for_a_member_that_does_not_answer()
    {
        _context.Clients.Watchers = _ => new KeyWatchersReport(0, new WatcherCounts(), []).WithSilentMember();
        Expect(_context.Open<KeysPage>(OpenKey), ".panel", "No known watchers", Silent);
    }

    [Fact]
    public void Members_that_do_not_answer_share_one_warning()
    {
        UnknownMember[] silent = [new(3, "infra2"), new(2, "infra1")];
        _context.Clients.Watchers = _ => new KeyWatchersReport(0, new WatcherCounts(), []) { UnknownMembers = silent };
        Expect(_context.Open<KeysPage>(OpenKey), ".panel", "No known watchers", "infra1 and infra2 do not answer: their watchers are unknown");
    }

    [Fact]
    public void A_user_who_may_not_read_the_whole_folder_gets_no_line()
    {
        _context.Clients.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        page.WaitForElement(".keys__foot");
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".watchers")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_deletion_is_followed_until_the_last_watcher_was_sent_it()
    {
        IRenderedComponent<KeysPage> page = Delete();
        Assert.Contains(Queries(), query => query.Revision == _context.Store.Revision && TextOf(query) == "/a/k");

        // An outdated report is not shown as the present one.
        _context.Clients.Failure = EtcdErrors.TooManyRequests;
        page.WaitForAssertion(() => Assert.Equal("The watchers are not known.", page.Find(".undo .watchers").TextContent.Trim()));
        _context.Clients.Watchers = WatcherReports.CaughtUp;
        _context.Clients.Failure = null;
        Expect(page, ".undo", "Sent to 12 of 12 watchers");
        Assert.Single(page.FindAll(".watchers__mark--sent"));

        Press(page, "Undo");
        page.WaitForAssertion(() => Assert.Equal(2, _context.Store.Count));
        Expect(page, ".undo", "Sent to 12 of 12 watchers");
        page.WaitForAssertion(() => Assert.Contains(Queries(), query => query.Revision == _context.Store.Revision));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, "Sent to 11 of 12 watchers", "1 ended, and may have missed the change")]
    [InlineData(true, "Sent to 11 of 11 known watchers", Silent)]
    public void A_waiting_watcher_that_vanishes_is_no_success(bool isMemberSilent, string headline, string warning)
    {
        IRenderedComponent<KeysPage> page = Delete();
        _context.Clients.Watchers = query =>
            isMemberSilent ? WatcherReports.WithoutBilling(query).WithSilentMember() : WatcherReports.WithoutBilling(query);
        Expect(page, ".undo", headline, warning);
        Assert.Empty(page.FindAll(".watchers__mark--sent"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_change_without_watchers_has_a_line_only_while_a_member_does_not_answer()
    {
        _context.Clients.Watchers = query => new KeyWatchersReport(query.Revision, new WatcherCounts(), []).WithSilentMember();
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        Press(page, "Rename…");
        page.WaitForElement("input[name=key-name]").Change("/a/new");
        page.Find("dialog form").Submit();
        Expect(page, ".undo", "No known watcher gets this change", Silent);

        _context.Clients.Watchers = query => new KeyWatchersReport(query.Revision, new WatcherCounts(), []);
        page.WaitForAssertion(() => Assert.Null(page.Find(".undo").QuerySelector(".watchers")));
    }

    [Fact]
    public void The_rename_of_a_key_is_followed_under_both_names()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        Press(page, "Rename…");
        Expect(page, "dialog", "The old name has 12 watchers", Billing);
        page.Find("input[name=key-name]").Change("/a/new");
        page.Find("dialog form").Submit();
        Expect(page, ".undo", "Sent to 11 of 12 watchers", Billing);
        Assert.Equal("/a/new /a/k", TextOf(Queries().First(query => query.Revision > 0)));
    }

    [Fact]
    public void A_dry_run_asks_for_the_ticked_keys_and_its_result_for_their_revision()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/a/&to=/b/&rename=1");
        Expect(page, ".bulk", "These keys have 12 watchers", Billing);
        Assert.Equal("/b/k /b/other /a/k /a/other", TextOf(LastQuery()));
        page.FindAll("tbody input")[1].Change(false);
        page.WaitForAssertion(() => Assert.Equal("/b/k /a/k", TextOf(LastQuery())));
        Press(page, "Rename 1 key");
        Expect(page, ".bulk__result", "Sent to 11 of 12 watchers", Billing);
        KeyWatchersQuery asked = LastQuery();
        Assert.Equal((_context.Store.Revision, _context.Store.Revision, "/b/k /a/k"), (asked.FromRevision, asked.Revision, TextOf(asked)));
    }

    [Fact]
    public void A_plan_with_too_many_keys_asks_for_their_folders()
    {
        IEnumerable<PlannedKey> keys = Enumerable.Range(0, KeyWatchersQuery.MaxRanges).Select(i =>
            new PlannedKey(Encoding.UTF8.GetBytes($"/new/k{i:d4}"), PlannedChange.New, 0, 1)
            {
                Source = Encoding.UTF8.GetBytes($"/old/k{i:d4}"),
            });
        BulkPlan plan = new(RunKind.Rename, 1, [.. keys], Removes: true);
        PlanWatchers watchers = Assert.IsType<PlanWatchers>(PlanWatchers.Of(plan));
        Assert.Equal(("Their folders have", "/new/../new0 /old/../old0"), (watchers.Lead, TextOf(watchers.Query)));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string TextOf(KeyWatchersQuery query) => string.Join(' ', query.Ranges.Select(range =>
        Encoding.UTF8.GetString(range.Key) + (range.RangeEnd.Length > 0 ? ".." + Encoding.UTF8.GetString(range.RangeEnd) : "")));

    private static void Expect(IRenderedComponent<KeysPage> page, string place, params string[] texts) => page.WaitForAssertion(() =>
        Assert.Equal(texts, page.FindAll($"{place} .watchers__count, {place} .watchers__warning").Select(part => part.TextContent)));

    private static void Press(IRenderedComponent<KeysPage> page, string text) =>
        page.WaitForElements("button").Single(button => button.TextContent == text).Click();

    private IRenderedComponent<KeysPage> Delete()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(OpenKey);
        Press(page, "Delete key…");
        Expect(page, "dialog", "This key has 12 watchers", Billing);
        Press(page, "Delete key");
        Expect(page, ".undo", "Sent to 11 of 12 watchers", Billing);
        return page;
    }

    private KeyWatchersQuery LastQuery() => Queries()[^1];

    private KeyWatchersQuery[] Queries()
    {
        lock (_context.Clients.WatcherQueries)
        {
            return [.. _context.Clients.WatcherQueries];
        }
    }
}
