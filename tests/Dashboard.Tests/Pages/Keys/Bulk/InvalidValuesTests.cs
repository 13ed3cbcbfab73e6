using Bunit;
using Microsoft.AspNetCore.Components.Forms;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Bulk;

/// <summary>Every dry run marks the rows that would turn a valid value into an invalid one.</summary>
public sealed class InvalidValuesTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    public InvalidValuesTests()
    {
        _context.Store.Put("/a/x", "{");
        _context.Store.Put("/a/y", "1");
        _context.Store.Put("/b/x", "{");
        _context.Store.Put("/b/y", "1");
        _context.Store.Put("/b/x", "{}");
        _context.Store.Put("/b/y", "2");
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    [Fact]
    public void An_import_leaves_such_a_row_without_a_tick_and_only_marks_a_new_key()
    {
        IRenderedComponent<KeysPage> page = Open("/b/", "Import…");
        page.Find("input[name=bulk-overwrite]").Change(true);
        page.FindComponent<InputFile>().UploadFiles(InputFileContent.CreateFromText("""{"x": "{", "z.yaml": "[1"}""", "a.json"));

        AssertShows(page, "Import 1 key", "without a tick");
        Assert.Contains("looks like invalid YAML", page.Find(".bulk__list").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_marks_it()
    {
        IRenderedComponent<KeysPage> page = Open("/a/", "Copy or move…");
        page.Find("input[name=bulk-target]").Change("/b");
        page.Find("input[name=bulk-overwrite]").Change(true);
        page.Find(".bulk__form").Submit();

        AssertShows(page, "Copy 1 key", "without a tick");
    }

    [Fact]
    public void A_restore_marks_it_and_keeps_its_tick() =>
        AssertShows(_context.Open<KeysPage>($"/ui/restore?prefix=/b/&asof={_context.Store.Revision - 2}"), "Restore 2 keys", "Remove its tick");

    private static void AssertShows(IRenderedComponent<KeysPage> page, string button, string advice) => page.WaitForAssertion(
        () =>
        {
            Assert.Equal(button, page.Find(".bulk__run .button").TextContent);
            Assert.Equal("invalid JSON", page.Find(".bulk__list .tag--bad").TextContent);
            Assert.Matches($"(?s)1 value would become invalid\\..*{advice}", page.Find(".bulk .notice--warning").TextContent);
        },
        DashboardContext.Patience);

    private IRenderedComponent<KeysPage> Open(string folder, string action)
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>($"/ui/keys?prefix={folder}");
        page.FindAll(".menu__item").Single(item => item.TextContent == action).Click();
        return page;
    }
}
