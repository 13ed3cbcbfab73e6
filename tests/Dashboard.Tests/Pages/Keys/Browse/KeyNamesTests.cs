using Bunit;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Browse;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Browse;

public sealed class KeyNamesTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    [Theory]
    [InlineData("", "pods/", ".entry")]
    [InlineData("/leader", "pods/", ".entry--folder")]
    [InlineData("/leader", "pods/other/", ".tree__link")]
    public void The_parts_in_which_names_differ_are_never_cut(string end, string folder, string link)
    {
        _context.Store.Put("pods/checkout-7d9f8b6c5d-2xk4p" + end, "1");
        _context.Store.Put("pods/checkout-7d9f8b6c5d-5qwrt" + end, "1");
        _context.Store.Put("pods/other/a-name-of-medium-length", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=" + folder);
        Assert.Equal("medium", page.WaitForElement(".keytable").GetAttribute("data-names"));
        IEnumerable<string> kept = page.FindAll($"{link}[aria-label^='checkout-7d9f8b6c5d-'] .cut-name__kept").Select(part => part.TextContent);
        Assert.Equal(["check", "2xk4p", "check", "5qwrt"], kept.Where(text => text != "/"));
    }

    [Fact]
    public void Short_names_stay_plain_text_and_leave_the_room_to_the_values()
    {
        _context.Store.Put("a/folder/with/a/long/name/timeout", "1");
        _context.Store.Put("a/folder/with/a/long/name/time", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=a/folder/with/a/long/name/");
        Assert.Equal("short", page.WaitForElement(".keytable").GetAttribute("data-names"));
        Assert.Empty(page.FindAll(".entry__name *"));
    }

    [Fact]
    public void Rows_after_the_first_read_count_for_the_columns()
    {
        for (int i = 0; i < FolderListing.FirstRows; i++)
        {
            _context.Store.Put($"jobs/{i}", "1");
        }

        _context.Store.Put("jobs/the-last-job-has-a-very-long-name", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=jobs/");
        page.WaitForAssertion(() => Assert.Equal("long", page.Find(".keytable").GetAttribute("data-names")), DashboardContext.Patience);
    }

    [Fact]
    public void An_open_folder_and_an_open_key_link_to_their_live_changes()
    {
        _context.Store.Put("my app/k", "1");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=my%20app/&key=my%20app/k");
        Assert.Equal("ui/changes?prefix=my%20app/&as=text", page.Find("[aria-label='Watch this folder']").GetAttribute("href"));
        Assert.Equal("ui/changes?key=my%20app/k&as=text", page.WaitForElement("[aria-label='Watch this key']").GetAttribute("href"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
