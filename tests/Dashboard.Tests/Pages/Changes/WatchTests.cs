using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Dashboard.Tests.Pages.Changes;

/// <summary>The list of changes as a watch: live, with values, for a key or a range.</summary>
public sealed class WatchTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new();

    // Revisions 2 to 6.
    public WatchTests()
    {
        _context.Store.Put("/a", "one");
        _context.Store.Put("/a", "two");
        _context.Store.Put("/ab", """{"n":1}""");
        _context.Store.Put("/c", "far");
        _context.Store.Delete("/a");
    }

    [Theory]
    [InlineData("changes?as=text", "delete /a, create /c, create /ab, update /a, create /a")]
    [InlineData("changes?prefix=/a&kind=put&as=text", "create /ab, update /a, create /a")]
    [InlineData("changes?key=/a&since=3&as=text", "delete /a, update /a")]
    [InlineData("changes?key=/ab&end=/c&as=text", "create /ab")]
    [InlineData("changes?key=/ab&end=%5Cx00&as=text", "create /c, create /ab")]
    [InlineData("changes?kind=delete&as=text", "delete /a")]
    [InlineData("changes?since=99&as=text", "")]
    [InlineData("changes?since=3&until=4", "create /ab, update /a")]
    public void An_address_chooses_keys_kinds_and_revisions(string address, string rows) => Assert.Equal(rows, string.Join(", ", Texts(Open(address), ".change__key")));

    [Theory]
    [InlineData("text", "two, one", "before: two, before: one")]
    [InlineData("hex", "74776f, 6f6e65", "before: 74776f, before: 6f6e65")]
    public void Rows_show_the_new_and_the_previous_value(string format, string values, string previous)
    {
        IRenderedComponent<ChangesPage> page = Open("changes?key=/a&as=" + format);
        Assert.Equal(values, string.Join(", ", Texts(page, ".change__value")));
        Assert.Equal(previous, string.Join(", ", Texts(page, ".change__before")));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(7, 0)]
    [InlineData(8, 1)]
    public void A_compaction_of_changes_that_came_while_the_tab_was_hidden_is_named(int compacted, int notices)
    {
        ClusterFeed feed = _context.Services.GetRequiredService<ClusterFeed>();
        feed.IsHidden = true;
        IRenderedComponent<ChangesPage> page = Open("changes?key=/c&as=text");
        _context.Store.Put("/c", "seven");
        _context.Store.Put("/c", "eight");
        _context.Store.Compact(compacted);
        _context.Store.Put("/c", "nine");
        feed.IsHidden = false;
        page.WaitForAssertion(() => Assert.Contains("nine", Texts(page, ".change__value")));
        Assert.Equal(notices, page.FindAll(".notice").Count);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_compaction_of_changes_that_were_shown_needs_no_notice()
    {
        IRenderedComponent<ChangesPage> page = Open("changes?key=/c&as=text");
        _context.Store.Put("/c", "seven");
        _context.Store.Put("/c", "eight");
        page.WaitForAssertion(() => Assert.Contains("eight", Texts(page, ".change__value")));
        _context.Store.Compact(8);
        _context.Store.Put("/c", "nine");
        page.WaitForAssertion(() => Assert.Contains("nine", Texts(page, ".change__value")));
        Assert.Empty(page.FindAll(".notice"));
    }

    [Fact]
    public void A_row_has_only_the_start_of_a_long_value()
    {
        _context.Store.Put("/long", new string('x', 100_000));
        string shown = Open("changes?key=/long&as=text").Find(".change__value").TextContent;
        Assert.InRange(shown.Length, 500, 700);
        Assert.EndsWith("KiB)", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task From_now_on_shows_only_what_follows()
    {
        IRenderedComponent<ChangesPage> page = Open("changes?prefix=/a&as=text");
        string link = page.Find(".changes__bar > .button:last-child").GetAttribute("href")!;
        await page.InvokeAsync(() => _context.Services.GetRequiredService<NavigationManager>().NavigateTo(link));
        page.WaitForAssertion(() => Assert.Empty(page.FindAll(".change")));
        _context.Store.Put("/c", "elsewhere");
        _context.Store.Put("/a", "three");
        page.WaitForAssertion(() => Assert.Equal(["three"], Texts(page, ".change__value")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_paused_list_counts_the_matching_changes()
    {
        IRenderedComponent<ChangesPage> page = Open("changes?key=/c&as=text");
        await page.InvokeAsync(() => page.FindAll(".page-head button")[^1].Click());
        _context.Store.Put("/a", "elsewhere");
        _context.Store.Put("/c", "near");
        page.WaitForAssertion(() => Assert.Equal(["1 waiting"], Texts(page, ".changes__waiting")));
        Assert.Equal(["far"], Texts(page, ".change__value"));
        await page.InvokeAsync(() => page.FindAll(".page-head button")[^1].Click());
        page.WaitForAssertion(() => Assert.Equal(["near", "far"], Texts(page, ".change__value")));
        Assert.Empty(page.FindAll(".changes__waiting"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_list_holds_still_under_the_keyboard_focus_and_says_so()
    {
        IRenderedComponent<ChangesPage> page = Open("changes?key=/c&as=text");
        RowFocus focus = page.FindComponent<RowFocus>().Instance;
        await page.InvokeAsync(() => focus.SetFocused(true));
        _context.Store.Put("/c", "near");
        page.WaitForElement(".changes__waiting");
        Assert.Contains("keyboard focus", page.Find(".changes__state").TextContent, StringComparison.Ordinal);
        Assert.Equal(["far"], Texts(page, ".change__value"));
        await page.InvokeAsync(() => focus.SetFocused(false));
        page.WaitForAssertion(() => Assert.Equal(["near", "far"], Texts(page, ".change__value")));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_list_goes_on_after_a_time_without_a_leader()
    {
        IRenderedComponent<ChangesPage> page = Open("changes?key=/c&as=text");
        _context.Changes.Failure = EtcdErrors.NoLeader;
        _context.Store.Put("/c", "meanwhile");
        page.WaitForElement(".notice");
        _context.Changes.Failure = null;
        page.WaitForAssertion(() => Assert.Equal(["meanwhile", "far"], Texts(page, ".change__value")));
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(4, 0)]
    public void A_compacted_start_is_named(int from, int notices)
    {
        _context.Store.Compact(4);
        Assert.Equal(notices, Texts(Open($"changes?key=/c&since={from}&as=text"), ".notice").Count(text => text.Contains("may be missing", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("changes?until=2999-01-31", "The end is read as 2999-01-31 00:00:00 UTC")]
    [InlineData("changes?until=now", "")]
    public void A_list_says_that_it_ends_on_a_later_day(string address, string note) =>
        Assert.Equal(note, string.Concat(Texts(Open(address), ".changes__gap")).Split('.')[0]);

    [Theory]
    [InlineData("changes?since=2020-01-31T12:03Z", ".notice")]
    [InlineData("changes?until=5", ".notice")]
    [InlineData("changes", ".changes__gap")]
    [InlineData("changes?since=2020-01-31T12:05Z", null)]
    public void A_list_with_rows_says_that_it_reaches_into_compacted_history(string address, string? place)
    {
        _context.Store.Compact(4);
        IRenderedComponent<ChangesPage> page = Open(address);

        Assert.NotEmpty(page.FindAll(".change"));
        Assert.Equal(place is null ? 0 : 1, page.FindAll(".notice, .changes__gap").Count);
        Assert.All(Texts(page, place ?? ".notice"), text => Assert.Contains("has been compacted", text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("changes?since=5&until=3", "its end, revision 3, is before its start")]
    [InlineData("changes?since=1h&until=2h", "is before its start")]
    [InlineData("changes?since=99", "the store is at revision 6")]
    [InlineData("changes?key=/b&end=/a", "must come after its first key")]
    [InlineData("changes?key=/b&prefix=/a", "does not start with the prefix")]
    [InlineData("changes?key=/a&end=%5Cq", "escape")]
    public void Keys_that_cannot_match_are_explained(string address, string words) =>
        Assert.Contains(words, Open(address).Find(".notice").TextContent, StringComparison.Ordinal);

    [Theory]
    [InlineData(1, 1, false, false, 10)]
    [InlineData(1, 50, false, false, 1000)]
    [InlineData(1, 50, false, true, 10)]
    [InlineData(5000, 1, false, true, 2000)]
    [InlineData(1, 0, true, true, 2000)]
    public void Slow_reads_floods_and_errors_delay_the_next_read(int durationMs, int newRows, bool hasFailed, bool hasSpareTime, int pauseMs) =>
        Assert.Equal(TimeSpan.FromMilliseconds(pauseMs), ReloadPace.PauseAfter(TimeSpan.FromMilliseconds(durationMs), newRows, hasFailed, hasSpareTime));

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static string[] Texts(IRenderedComponent<ChangesPage> page, string selector) =>
        [.. page.FindAll(selector).Select(element => string.Join(' ', element.TextContent.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)))];

    private IRenderedComponent<ChangesPage> Open(string address) => _context.Open<ChangesPage>("/ui/" + address);
}
