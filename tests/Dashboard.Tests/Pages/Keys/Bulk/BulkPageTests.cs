using Bunit;
using Microsoft.AspNetCore.Components.Forms;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

public sealed class BulkPageTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Fact]
    public void A_folder_is_deleted_after_a_dry_run()
    {
        _context.Store.Put("/a/x", "1");
        _context.Store.Put("/a/y", "2");
        _context.Store.Put("/b", "3");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        Choose(page, "Delete…");
        page.WaitForAssertion(() => Assert.Equal("Delete 2 keys", page.Find(".bulk__run .button").TextContent), DashboardContext.Patience);
        Assert.Equal(3, _context.Store.Count);
        page.Find(".bulk__run [name=note]").Change("unused");
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(
            () => Assert.Contains("2 keys deleted.", page.Find(".bulk .notice").TextContent, StringComparison.Ordinal),
            DashboardContext.Patience);
        Assert.Equal("/b", Assert.Single(_context.Store.All()).Key.ToStringUtf8());
        Assert.Equal(["unused"], _context.Store.Notes.Values);
    }

    [Fact]
    public void A_file_is_imported_into_the_open_folder()
    {
        _context.Store.Put("/a/x", "old");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        Choose(page, "Import…");
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("x: new\ny: {z: 1}\n", "saved.yaml"));
        page.WaitForAssertion(() => Assert.Equal("Import 1 key", page.Find(".bulk__run .button").TextContent), DashboardContext.Patience);
        Assert.Contains("From saved.yaml", page.FindAll(".bulk__subject").Select(subject => subject.TextContent));
        Assert.Equal(["1 new", "1 exists, kept"], page.FindAll(".bulk__fates .button").Select(button => button.TextContent));
        page.Find("input[name=bulk-overwrite]").Change(true);
        page.WaitForAssertion(() => Assert.Equal("Import 2 keys", page.Find(".bulk__run .button").TextContent), DashboardContext.Patience);
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(
            () => Assert.Contains("2 keys imported.", page.Find(".bulk .notice").TextContent, StringComparison.Ordinal),
            DashboardContext.Patience);
        Assert.Equal(["/a/x=new", "/a/y/z=1"], _context.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));
    }

    [Fact]
    public void A_changed_target_disables_the_run()
    {
        _context.Store.Put("k", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Choose(page, "Import…");
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("limits: 1\nsmtp: {host: 2}\n", "saved.yaml"));
        page.WaitForAssertion(() => Assert.Equal(["limits", "smtp/host"], Names(page)), DashboardContext.Patience);
        Assert.False(page.Find(".bulk__run .button").HasAttribute("disabled"));

        page.Find("input[name=bulk-target]").Input("/mail");
        Assert.True(page.Find(".bulk__run .button").HasAttribute("disabled"));
        Assert.Contains("changed since this dry run", page.Find(".bulk__run [role=status]").TextContent, StringComparison.Ordinal);

        page.Find("input[name=bulk-target]").Change("/mail");
        page.WaitForAssertion(() => Assert.Equal(["/mail/limits", "/mail/smtp/host"], Names(page)), DashboardContext.Patience);
        Assert.Equal("/mail/", page.Find("input[name=bulk-target]").GetAttribute("value"));
        Assert.False(page.Find(".bulk__run .button").HasAttribute("disabled"));

        page.Find("input[name=bulk-target]").Change("\\q");
        page.WaitForAssertion(
            () => Assert.Contains("escape", page.Find(".bulk .notice--error").TextContent, StringComparison.Ordinal),
            DashboardContext.Patience);
        Assert.Empty(page.FindAll(".bulk__run"));
    }

    [Fact]
    public void Each_change_of_the_copy_form_repeats_the_dry_run()
    {
        _context.Store.Put("/a/x", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/a/");
        Choose(page, "Copy or move…");
        page.Find("input[name=bulk-target]").Change("/b");
        Assert.Empty(page.FindAll(".bulk__run"));
        page.Find(".bulk__form").Submit();
        page.WaitForAssertion(() => Assert.Equal("/b/x", Names(page).Single()), DashboardContext.Patience);
        page.Find("input[name=bulk-move]").Change(true);
        page.WaitForAssertion(() => Assert.Equal("Rename 1 key", page.Find(".bulk__run .button").TextContent), DashboardContext.Patience);
        page.Find("input[name=bulk-target]").Change("/c");
        page.WaitForAssertion(() => Assert.Equal("/c/x", Names(page).Single()), DashboardContext.Patience);
    }

    [Fact]
    public void An_unreadable_file_shows_the_reason()
    {
        _context.Store.Put("k", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Choose(page, "Import…");
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("{\"a\": }", "a.json"));
        page.WaitForAssertion(
            () => Assert.Contains("Line 1 is not valid JSON", page.Find(".bulk .notice--error").TextContent, StringComparison.Ordinal),
            DashboardContext.Patience);
    }

    [Fact]
    public void The_empty_objects_of_a_file_are_named()
    {
        _context.Store.Put("k", "v");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Choose(page, "Import…");
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("web: {port: 80, tls: {}}", "a.yaml"));
        page.WaitForAssertion(
            () => Assert.Contains("1 empty object gives no key: web/tls", page.Find(".bulk__left").TextContent, StringComparison.Ordinal),
            DashboardContext.Patience);
    }

    [Fact]
    public void The_menu_applies_to_the_selected_rows_and_keeps_the_selection()
    {
        _context.Store.Put("/mail/a", "1");
        _context.Store.Put("/mail/b", "2");
        _context.Store.Put("/web/a", "3");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        Assert.Equal("All keys", page.Find(".menu__title").TextContent);
        page.FindAll("tr[data-row] input[type=checkbox]")[0].Click();
        Assert.Equal("2 selected", page.Find(".menu__title").TextContent);
        Choose(page, "Delete…");
        page.WaitForAssertion(() => Assert.Equal("Delete 2 keys", page.Find(".bulk__run .button").TextContent), DashboardContext.Patience);
        Assert.Equal(["/mail/a", "/mail/b"], Names(page));
        page.Find(".bulk__head .button").Click();
        Assert.Equal("2 selected", page.Find(".menu__title").TextContent);
        Choose(page, "Export as…");
        page.WaitForElement(".bulk__form").Submit();
        page.WaitForAssertion(() => Assert.Equal("Downloaded as mail.json.", page.Find(".bulk__saved").TextContent), DashboardContext.Patience);
    }

    [Fact]
    public async Task A_deletion_promises_no_undo_for_masked_keys()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/secret/"u8.ToArray()] });
        context.Store.Put("/secret/a", "word");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?prefix=/secret/");
        Choose(page, "Delete…");
        Assert.Contains("cannot undo", page.WaitForElement(".undo-period").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exports_leave_out_masked_values()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["/secret/"u8.ToArray()] });
        context.Store.Put("/secret/a", "word");
        context.Store.Put("/open/a", "word");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys");
        Choose(page, "Export as…");
        page.WaitForAssertion(() => Assert.Equal("Download 1 key", page.Find(".bulk__form .button").TextContent), DashboardContext.Patience);
        Assert.Equal("/open/a", page.Find(".bulk__list td").TextContent);
        Assert.Contains("1 key is left out", page.Find(".bulk p").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_only_dashboard_offers_only_exports()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        context.Store.Put("k", "v");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys");
        Assert.Equal(
            ["Compare with…", "Export as…"],
            page.FindAll("#folder-menu .menu__item:not([disabled])").Select(item => item.TextContent));
        context.Store.Delete("k");
        page = context.Open<KeysPage>("/ui/keys");
        Assert.Contains("No keys yet", page.Markup, StringComparison.Ordinal);
        Assert.Empty(page.FindAll(".empty button").Where(button => button.TextContent.Contains("Import", StringComparison.Ordinal)));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static IEnumerable<string> Names(IRenderedComponent<KeysPage> page) => page.FindAll(".bulk__list td:first-child").Select(cell => cell.TextContent);

    private static void Choose(IRenderedComponent<KeysPage> page, string item) => page.FindAll(".menu__item").Single(one => one.TextContent == item).Click();
}
