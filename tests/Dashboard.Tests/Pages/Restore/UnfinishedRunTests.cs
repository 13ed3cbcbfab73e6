using Bunit;
using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Limits;

namespace WebEtcd.Dashboard.Tests.Pages.Restore;

/// <summary>A run that takes several steps outlives its page, and pages show it if it is cut short.</summary>
public sealed class UnfinishedRunTests : IAsyncDisposable
{
    private const string Rename = "/ui/copy?from=/old/&to=/new/&rename=1";

    private readonly DashboardContext _context = new();

    public UnfinishedRunTests()
    {
        _context.RunLog.Limits = FakeRunLog.Small;
        for (int i = 0; i < 70; i++)
        {
            _context.Store.Put($"/old/{i:d2}", $"value {i}");
        }
    }

    private int Renamed => _context.Store.All().Count(kv => kv.Key.Span.StartsWith("/new/"u8));

    [Fact]
    public async Task A_run_goes_on_when_its_page_is_closed()
    {
        TaskCompletionSource held = new();
        _context.Keys.BeforeStep = () => Renamed == 0 ? Task.CompletedTask : held.Task;
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Rename);
        Assert.Contains("takes several steps", page.WaitForElement(".bulk__steps").TextContent, StringComparison.Ordinal);
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Contains("32 of 70", page.Markup, StringComparison.Ordinal));
        await _context.DisposeComponentsAsync();

        IRenderedComponent<ChangesPage> changes = _context.Open<ChangesPage>("/ui/changes");
        Assert.Contains("running: 32 of 70", changes.WaitForElement(".change__key--run").TextContent, StringComparison.Ordinal);
        held.SetResult();
        changes.WaitForAssertion(() => Assert.Equal((70, 0), (Renamed, _context.Store.Runs.All.Count)));
    }

    [Fact]
    public void A_page_names_its_run_to_the_sign_out_form()
    {
        const string Field = "input[form=sign-out][name=run]";
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Rename);
        page.WaitForElement(".bulk__run");
        Assert.Equal("", page.Find(Field).GetAttribute("value"));

        CutShort();
        page = _context.Open<KeysPage>(Rename);
        Assert.Equal(Assert.Single(_context.Store.Runs.All).Mark, page.WaitForElement(Field).GetAttribute("value"));
    }

    [Fact]
    public void An_open_form_does_not_finish_a_run_that_has_ended_meanwhile()
    {
        CutShort();
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(LinkOf("Finish…"));
        page.WaitForElement(".bulk__run .button");
        _context.Store.Runs.Apply(new() { Ends = { Assert.Single(_context.Store.Runs.All).Mark } }, 0, "", "", 0);

        page.Find(".bulk__run .button").Click();

        page.WaitForAssertion(() => Assert.Contains("undone or dismissed meanwhile", page.Markup, StringComparison.Ordinal));
        Assert.Equal(32, Renamed);
    }

    [Fact]
    public void A_run_that_was_cut_short_is_finished_and_stays_one_line_of_the_changes()
    {
        CutShort();
        Assert.Contains("unfinished: 32 of 70", _context.Open<ChangesPage>("/ui/changes").WaitForElement(".change__key--run").TextContent, StringComparison.Ordinal);
        Assert.Contains("has written 32 of 70", _context.Open<KeysPage>(Rename).WaitForElement(".bulk__run").TextContent, StringComparison.Ordinal);

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(LinkOf("Finish…"));
        page.WaitForElement(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("38 keys renamed.", page.Find(".notice__title").TextContent));
        Assert.Empty(_context.Store.Runs.All);
        string line = _context.Open<ChangesPage>("/ui/changes").WaitForElement(".change__key--run").TextContent;
        Assert.Equal("rename 70 keys from /old/ to /new/", line.Trim());
    }

    [Fact]
    public void The_dry_run_names_the_folder_whose_rate_divides_the_run()
    {
        LimitRow limit = new() { Folder = ByteString.CopyFromUtf8("/new/"), MaxWritesPerSecond = 20 };
        _context.RunLog.Limits = FakeRunLog.Small with { RatesOf = _ => [limit] };
        string steps = _context.Open<KeysPage>(Rename).WaitForElement(".bulk__steps").TextContent;
        Assert.StartsWith("The folder /new/ is limited to 20 writes per second.", steps, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_undo_ends_an_unfinished_run()
    {
        CutShort();
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(LinkOf("Undo…"));
        page.WaitForElement(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("Undone: 32 keys restored, 32 deleted.", page.Find(".notice__title").TextContent));
        Assert.Equal((0, 70, 0), (Renamed, _context.Store.Count, _context.Store.Runs.All.Count));
    }

    [Fact]
    public void A_dismissed_run_keeps_its_keys()
    {
        CutShort();
        IRenderedComponent<UnfinishedRuns> notes = _context.Open<UnfinishedRuns>("/ui");
        notes.WaitForElement("button").Click();
        notes.WaitForAssertion(() => Assert.Empty(notes.FindAll(".unfinished")));
        Assert.Equal(32, Renamed);
    }

    [Fact]
    public async Task A_read_only_dashboard_shows_an_unfinished_run_without_its_actions()
    {
        CutShort();
        await using DashboardContext readOnly = new(switches: new DashboardRestrictions { IsReadOnly = true });
        readOnly.Store.Runs.Restore(_context.Store.Runs.All);
        Assert.Empty(readOnly.Open<UnfinishedRuns>("/ui").WaitForElement(".unfinished").QuerySelectorAll(".button"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private void CutShort()
    {
        _context.Keys.BeforeStep = () => Renamed == 0 ? Task.CompletedTask : throw new EtcdException(EtcdErrors.NoSpace);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(Rename);
        page.WaitForElement(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("Ended early: 32 keys renamed, 38 not.", page.Find(".notice__title").TextContent));
        _context.Keys.BeforeStep = null;
    }

    private string LinkOf(string action)
    {
        AngleSharp.Dom.IElement note = _context.Open<UnfinishedRuns>("/ui").WaitForElement(".unfinished");
        Assert.Contains("32 of 70 keys renamed from /old/ to /new/", note.TextContent, StringComparison.Ordinal);
        return note.QuerySelectorAll("a").Single(link => link.TextContent == action).GetAttribute("href")!;
    }
}
