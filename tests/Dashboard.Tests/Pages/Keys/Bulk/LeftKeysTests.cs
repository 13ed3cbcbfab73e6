using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components.Forms;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

/// <summary>A page names the keys that a bulk operation leaves alone, and says whether it did all that was asked.</summary>
public sealed class LeftKeysTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/m/secret"u8.ToArray()] });

    private string Content => string.Join(' ', _context.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    [Theory]
    [InlineData("/a/", "&rename=1", "Partly done: 1 key renamed.", @"(?s)its new name exists:\s+/a/y.*running program:\s+/a/lock/7")]
    [InlineData("/a/", "", "1 key copied.", @"running program:\s+/b/lock/7")]
    [InlineData("/m/", "", "Partly done: 1 key copied.", @"or a mask:\s+/b/secret")]
    public void The_result_names_the_keys_that_stay(string folder, string option, string title, string text)
    {
        _context.Store.Put("/a/lock/7", "", lease: 7);
        Put("/a/x=1", "/a/y=1", "/b/y=2", "/m/secret=1", "/m/x=1");

        IRenderedComponent<KeysPage> page = Run(_context.Open<KeysPage>($"/ui/copy?from={folder}&to=/b/{option}"), title);

        Assert.Matches(text, page.Find(".bulk__result").TextContent);
        Assert.Equal(title.StartsWith("Partly", StringComparison.Ordinal), page.FindAll(".bulk__result .notice--warning").Count == 1);
    }

    [Theory]
    [InlineData("&rename=1", "Partly done: 1 key renamed.", "/a/y=2 /b/x=1")]
    [InlineData("", "2 keys copied.", "/a/x=1 /a/y=2 /b/x=1 /b/y=2")]
    public void Only_a_move_needs_the_right_to_write_its_source(string option, string title, string content)
    {
        Put("/a/x=1", "/a/y=2");
        (_context.Access.IsEnabled, _context.Access.Caller) = (true, "alice");
        _context.Access.AddRole("mover", Grant("/a/", "/a0", Permission.Types.Type.Read), Grant("/a/x", ""), Grant("/b/", "/b0"));
        _context.Access.AddUser("alice", true, "mover");

        Run(_context.Open<KeysPage>($"/ui/copy?from=/a/&to=/b/{option}"), title);

        Assert.Equal(content, Content);

        static Permission Grant(string key, string end, Permission.Types.Type type = Permission.Types.Type.Readwrite) =>
            new() { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end), PermType = type };
    }

    [Fact]
    public void A_key_that_stays_cannot_be_ticked()
    {
        Put("/a/x=1", "/a/y=1", "/b/y=2");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/a/&to=/b/");

        Assert.Equal(2, page.WaitForElements(".differences tbody td:first-child").Count);
        Assert.Equal("/b/x", Assert.Single(page.FindAll(".differences tbody .differences__tick")).TextContent.Trim());
    }

    [Fact]
    public void A_promotion_asks_only_for_its_ticked_rows()
    {
        Put("/m/secret=1", "/m/x=1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/m/&to=/b/&promote=1");
        page.WaitForElement(".bulk__list thead input").Change(true);
        Run(page, "1 key promoted.");
    }

    [Fact]
    public void A_replacement_that_cannot_read_a_masked_value_is_partial()
    {
        Put("/m/secret=1", "/m/x=1");
        IRenderedComponent<KeysPage> page = Open("/m/", "Find and replace…");
        page.Find("input[name=replace-find]").Change("1");
        page.Find(".bulk__form").Submit();
        Run(page, "Partly done: 1 key changed.");
    }

    [Fact]
    public void The_undo_of_a_transaction_covers_all_folders()
    {
        Put("/bank/a=100", "/savings/b=0");
        _context.Store.Write(revision => [.. Put("/bank/a", "40", revision), .. Put("/savings/b", "60", revision)]);

        Run(_context.Open<KeysPage>($"/ui/restore?prefix=/bank/&undo={_context.Store.Revision}"), "2 keys restored.");

        Assert.Equal("/bank/a=100 /savings/b=0", Content);
    }

    [Fact]
    public void The_only_copy_of_a_value_is_undone_if_its_row_is_ticked()
    {
        Put("/old=true");
        DeleteRangeRequest deletion = new() { Key = ByteString.CopyFromUtf8("/old") };
        _context.Store.Write(revision => [.. Put("/new", "true", revision), .. _context.Store.Delete(deletion, revision)]);
        Put("/old=false");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>($"/ui/restore?undo={_context.Store.Revision - 1}");
        Assert.Equal("Restore 0 keys", page.WaitForElement(".bulk__run .button").TextContent);

        page.Find(".bulk__list tbody input").Change(true);
        Run(page, "Partly undone: 1 key deleted.");

        Assert.Equal("/old=false", Content);
    }

    [Fact]
    public void Only_the_dry_run_advises_to_tick_an_only_copy()
    {
        Put("/old=true");
        DeleteRangeRequest deletion = new() { Key = ByteString.CopyFromUtf8("/old") };
        _context.Store.Write(revision => [.. Put("/new", "true", revision), .. Put("/other", "1", revision), .. _context.Store.Delete(deletion, revision)]);
        Put("/old=false");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>($"/ui/restore?undo={_context.Store.Revision - 1}");
        page.WaitForAssertion(() => Assert.Contains("Tick such a key", page.Markup, StringComparison.Ordinal));

        Run(page, "Partly undone: 1 key deleted.");

        Assert.Matches(@"its old key:\s+/new", page.Find(".bulk__result").TextContent);
        Assert.DoesNotContain("Tick such a key", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public void An_import_marks_a_key_that_keeps_its_lease()
    {
        _context.Store.Put("/a/x", "1", lease: 7);
        IRenderedComponent<KeysPage> page = Open("/a/", "Import…");
        page.Find("input[name=bulk-overwrite]").Change(true);
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("""{"x": "2"}""", "a.json"));
        page.WaitForAssertion(() => Assert.Contains("has a lease", page.Find(".bulk__list").TextContent, StringComparison.Ordinal));
    }

    [Fact]
    public void An_export_counts_the_locks_that_it_leaves_out()
    {
        _context.Store.Put("/a/lock/7", "", lease: 7);
        Put("/a/x=1");
        IRenderedComponent<KeysPage> page = Open("/a/", "Export as…");
        page.WaitForAssertion(
            () => Assert.Matches(@"(?s)Download 1 key.*1 key of a lock or an election is\s+left out", page.Find(".bulk").TextContent));
    }

    private static IRenderedComponent<KeysPage> Run(IRenderedComponent<KeysPage> page, string title)
    {
        page.WaitForElement(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal(title, page.Find(".bulk__result .notice__title").TextContent));
        return page;
    }

    private void Put(params string[] pairs) => Array.ForEach(pairs, pair => _context.Store.Put(pair.Split('=')[0], pair.Split('=')[1]));

    private IReadOnlyList<Event> Put(string key, string value, long revision) =>
        _context.Store.Put(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) }, revision);

    private IRenderedComponent<KeysPage> Open(string folder, string action)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>($"/ui/keys?prefix={folder}");
        page.FindAll(".menu__item").Single(item => item.TextContent == action).Click();
        return page;
    }
}
