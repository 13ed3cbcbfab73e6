using Bunit;
using Microsoft.AspNetCore.Components.Forms;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

/// <summary>The table of differences, in comparisons and promotions.</summary>
public sealed class DifferencesTests : IAsyncDisposable
{
    private const string Promotion = "/ui/copy?from=/staging/&to=/prod/&promote=1";

    private readonly DashboardContext _context = new();

    public DifferencesTests()
    {
        _context.Store.Put("/prod/a", "equal");
        _context.Store.Put("/prod/limit", "10");
        _context.Store.Put("/prod/old", "kept");
        _context.Store.Put("/staging/a", "equal");
        _context.Store.Put("/staging/fresh", "yes");
        _context.Store.Put("/staging/limit", "20");
    }

    private string Production => string.Join(' ', _context.Store.All()
        .Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}")
        .Where(pair => pair.StartsWith("/prod/", StringComparison.Ordinal))
        .Select(pair => pair["/prod/".Length..]));

    [Fact]
    public void A_promotion_shows_the_differences_first_and_writes_only_the_ticked_keys()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/staging/");
        page.FindAll(".menu__item").Single(item => item.TextContent == "Promote to…").Click();
        page.WaitForElement(".bulk__similar button").Click();
        page.WaitForAssertion(() => Assert.Equal(["/prod/limit", "/prod/fresh", "/prod/old"], Texts(page, "tbody td:first-child")));
        Assert.Equal(["10", "kept"], Texts(page, "tbody del"));
        Assert.Equal(["20", "yes"], Texts(page, "tbody ins"));
        Assert.True(page.Find(".bulk__run .button").HasAttribute("disabled"));
        page.FindAll("tbody input")[0].Change(true);
        Run(page, "1 key promoted.");
        Assert.Equal("a=equal limit=20 old=kept", Production);
    }

    [Fact]
    public void Ticking_all_deletes_no_key_of_the_target_unless_those_keys_are_listed_alone()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Promotion);
        page.WaitForElement("thead input").Change(true);
        Assert.Equal("Promote 2 keys", page.Find(".bulk__run .button").TextContent);
        page.FindAll(".bulk__fates button").Single(button => button.TextContent == "1 only in the target").Click();
        page.Find("thead input").Change(true);
        Assert.Contains("1 key will be deleted.", page.Find(".bulk__run").TextContent, StringComparison.Ordinal);
        Run(page, "2 keys promoted, 1 deleted.");
        Assert.Equal("a=equal fresh=yes limit=20", Production);
    }

    [Fact]
    public void Unticking_all_unticks_a_deletion_too_and_a_link_keeps_the_page()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Promotion);
        page.WaitForElement("thead input").Change(true);
        page.FindAll("tbody input")[2].Change(true);
        Assert.Equal("Promote 3 keys", page.Find(".bulk__run .button").TextContent);
        page.Find("thead input").Change(false);
        Assert.Equal("Promote 0 keys", page.Find(".bulk__run .button").TextContent);
        page.WaitForElement(".differences__open").Click();
        Assert.All(page.WaitForElements(".differences__links a"), link => Assert.Equal("_blank", link.GetAttribute("target")));
    }

    [Theory]
    [InlineData("/prod/", "/prod/old")]
    [InlineData("/vault/", "/vault/limit /vault/old")]
    public async Task A_key_that_has_its_earlier_value_again_is_no_difference_unless_it_is_masked(string folder, string listed)
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/vault/"u8.ToArray()] });
        foreach ((string name, string value) in new[] { ("limit", "1"), ("old", "1"), ("limit", "2"), ("old", "2"), ("limit", "1") })
        {
            context.Store.Put(folder + name, value);
        }

        IRenderedComponent<KeysPage> page = context.Open<KeysPage>($"/ui/diff?prefix={folder}&from=3");
        page.WaitForAssertion(() => Assert.Equal(listed, string.Join(' ', Texts(page, "tbody td:first-child"))));
    }

    [Fact]
    public void A_restore_that_changes_only_a_lease_says_so()
    {
        _context.Leases.SecondsLeft[7] = 60;
        _context.Store.Put("/prod/a", "equal", lease: 7);
        _context.Store.Put("/prod/a", "equal");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/restore?prefix=/prod/&asof=8");
        page.WaitForAssertion(() => Assert.Equal(["the same value, with another lease"], Texts(page, "tbody .quiet")));
    }

    [Fact]
    public void A_key_that_is_unticked_in_a_move_stays_where_it_is()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/prod/&to=/live/&rename=1");
        page.WaitForElements("tbody input")[1].Change(false);
        Run(page, "2 keys renamed.");
        Assert.Equal("limit=10", Production);
    }

    [Fact]
    public void A_rename_lists_an_equal_key_because_it_deletes_the_source_and_has_no_box_for_that()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/staging/&to=/prod/&rename=1");
        page.WaitForAssertion(() => Assert.Contains("unchanged", Texts(page, "tbody .tag")));
        Assert.Empty(page.FindAll("input[name=bulk-move]"));
    }

    [Fact]
    public void A_copy_that_has_become_a_move_can_become_a_copy_again()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/prod/&to=/live/");
        page.WaitForElement(".bulk__run");
        page.Find("input[name=bulk-move]").Change(true);
        page.WaitForAssertion(() => Assert.Equal("Rename 3 keys", page.Find(".bulk__run .button").TextContent));
        page.Find("input[name=bulk-move]").Change(false);
        Run(page, "3 keys copied.");
    }

    [Fact]
    public void Two_folders_are_compared_without_a_way_to_write()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/diff?prefix=/staging&with=folder&other=/prod");
        page.WaitForAssertion(() => Assert.Equal(["different", "only in /staging/", "only in /prod/"], Texts(page, "tbody .tag")));
        page.FindAll(".bulk__fates button").Single(button => button.TextContent == "1 equal").Click();
        page.WaitForAssertion(() => Assert.Equal(["equal"], Texts(page, "thead .tag")));
        Assert.Empty(page.FindAll(".bulk__run, .differences input"));
        Assert.Equal(Promotion, "/" + page.Find(".bulk__subject a").GetAttribute("href"));
    }

    [Theory]
    [InlineData("/ui/diff?prefix=/prod/&with=folder&other=/prod/copy/")]
    [InlineData("/ui/copy?from=/prod/copy/&to=/prod/&promote=1")]
    public void A_folder_is_not_compared_with_its_subfolder(string address) =>
        Assert.Contains("contains the other", _context.Open<KeysPage>(address).WaitForElement(".notice--error").TextContent, StringComparison.Ordinal);

    [Fact]
    public void A_folder_is_compared_with_a_file()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/diff?prefix=/prod/&with=file");
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("a: equal\nlimit: 30\n", "prod.yaml"));
        page.WaitForAssertion(() => Assert.Equal(["to change", "only in the target"], Texts(page, "tbody .tag")));
        Assert.Equal(["30"], Texts(page, "tbody ins"));
        page.Find("thead input").Change(true);
        Run(page, "1 key imported.");
        Assert.Equal("a=equal limit=30 old=kept", Production);
    }

    [Fact]
    public void Secrets_stay_hidden_and_an_equal_secret_is_no_difference()
    {
        _context.Store.Put("/prod/db", """{"password":"hunter2","pool":1}""");
        _context.Store.Put("/staging/db", """{"password":"hunter2","pool":2}""");
        _context.Store.Put("/prod/password", "hunter3");
        _context.Store.Put("/staging/password", "hunter4");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Promotion);
        page.WaitForElement(".differences__open").Click();
        page.WaitForAssertion(() => Assert.Contains("\"pool\": 1", Assert.Single(Texts(page, ".diff__line--removed")), StringComparison.Ordinal));
        Assert.DoesNotContain("hunter", page.Markup, StringComparison.Ordinal);
        page.Find("input[name=show-secrets]").Change(true);
        page.WaitForAssertion(() => Assert.Contains("hunter4", Texts(page, "tbody ins")));
        page.Find("input[name=show-secrets]").Change(false);
        page.WaitForAssertion(() => Assert.DoesNotContain("hunter", page.Markup, StringComparison.Ordinal));
        page.Find("thead input").Change(true);
        Run(page, "4 keys promoted.");
        Assert.Contains("password=hunter4", Production, StringComparison.Ordinal);
    }

    [Fact]
    public void A_value_that_only_its_old_folder_marks_as_a_secret_stays_hidden()
    {
        _context.Store.Put("/secrets/db", "hunter2");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/secrets/&to=/prod/");
        page.WaitForElement(".brief");
        Assert.DoesNotContain("hunter", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void An_old_value_that_only_its_own_folder_marks_as_a_secret_stays_hidden()
    {
        _context.Store.Put("/new/db", "postgres://app:hunter3@db");
        _context.Store.Put("/secrets/db", "hunter2");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/new/&to=/secrets/&overwrite=1");
        page.WaitForElement(".brief");
        Assert.DoesNotContain("hunter", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void A_promoted_value_leaves_the_lease_of_its_target()
    {
        _context.Store.Put("/prod/limit", "10", lease: 7);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Promotion);
        page.WaitForElement("thead input").Change(true);
        Run(page, "2 keys promoted.");
        Assert.Equal("20", Assert.Single(_context.Store.All(), kv => kv.Lease == 7).Value.ToStringUtf8());
    }

    [Theory]
    [InlineData("", "Partly done: 2 keys renamed.", "/prod/a 7|/staging/a 0")]
    [InlineData("&overwrite=1", "3 keys renamed.", "/prod/a 0")]
    public void A_move_does_not_trade_a_key_for_an_equal_one_that_expires(string option, string result, string keys)
    {
        _context.Store.Put("/prod/a", "equal", lease: 7);
        _context.Store.Put("/prod/limit", "20");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/staging/&to=/prod/&rename=1&leases=1" + option);
        page.WaitForElement("tbody input");
        Run(page, result);
        Assert.Equal(keys, string.Join('|', _context.Store.All().Where(kv => kv.Key.Span.EndsWith("/a"u8)).Select(kv => $"{kv.Key.ToStringUtf8()} {kv.Lease}")));
    }

    [Fact]
    public void Every_page_of_a_long_table_has_values_and_keeps_its_ticks()
    {
        for (int i = 0; i < 130; i++)
        {
            _context.Store.Put($"/many/{i:d3}", $"value {i}");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/many/&to=/prod/");
        page.WaitForElement("tbody input").Change(false);
        page.FindAll(".differences__pager button")[1].Click();
        page.WaitForAssertion(() => Assert.Equal(Enumerable.Range(100, 30).Select(i => $"value {i}"), Texts(page, "tbody ins")));
        Assert.Equal("Copy 129 keys", page.Find(".bulk__run .button").TextContent);
    }

    [Fact]
    public void The_address_of_the_palette_opens_the_import() =>
        Assert.Equal("Import keys", _context.Open<KeysPage>("/ui/keys?import=1").WaitForElement("#bulk-title").TextContent);

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string[] Texts(IRenderedComponent<KeysPage> page, string selector) => [.. page.FindAll(selector).Select(element => element.TextContent)];

    private static void Run(IRenderedComponent<KeysPage> page, string result)
    {
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal(result, page.Find(".notice__title").TextContent));
    }
}
