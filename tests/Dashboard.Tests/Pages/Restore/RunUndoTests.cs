using Bunit;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Restore;

/// <summary>A run of several transactions is one line of the page Changes, and one undo takes it back.</summary>
public sealed class RunUndoTests : IAsyncDisposable
{
    private const int Keys = 70;

    private readonly DashboardContext _context = new();

    public RunUndoTests()
    {
        for (int i = 0; i < Keys; i++)
        {
            _context.Store.Put($"/old/{i:d2}", $"value {i}", lease: i == 0 ? 7 : 0);
        }

        _context.RunLog.Limits = FakeRunLog.Small;
        _context.Leases.SecondsLeft[7] = 60;
        _context.Store.Put("/new/01", "overwritten");
    }

    private string[] Content => [.. _context.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()} {kv.Lease}")];

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_result_of_a_run_undoes_it_also_where_the_history_has_no_marks()
    {
        string[] before = Content;
        (_context.RunLog.Limits, _context.Keys.RecordsRuns) = (RunLimits.OtherCluster, false);
        IRenderedComponent<KeysPage> page = Rename();
        _context.Store.Clients.Clear();
        string[] renamed = Content;
        page.FindAll(".notice button").Single(button => button.TextContent == "Undo…").Click();
        Assert.Contains("another cluster and take several steps", page.WaitForElement(".bulk__steps").TextContent, StringComparison.Ordinal);
        Assert.Equal(renamed, Content);
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("Undone: 71 keys restored, 69 deleted.", page.Find(".notice__title").TextContent));
        Assert.Equal(before, Content);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Changes_shows_a_run_as_one_line_and_pages_past_it_without_a_gap()
    {
        Rename();
        _context.Store.Put("/later", "1");
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes");
        List<string> rows = [.. page.WaitForElements(".change__key .mono").Select(row => row.TextContent)];
        Assert.Equal(ChangeTimeline.PageSize, rows.Count);
        string run = page.Find(".change__key--run").GetAttribute("href")!;
        page = _context.Open<ChangesPage>(page.Find(".pager a").GetAttribute("href")!);
        rows.AddRange(page.WaitForElements(".change__key .mono").Select(row => row.TextContent));
        Assert.Equal(["/later", "70 keys from /old/ to /new/", "/new/01", .. Enumerable.Range(0, Keys).Reverse().Select(i => $"/old/{i:d2}")], rows);

        page = _context.Open<ChangesPage>(run);
        Assert.Equal(ChangeTimeline.PageSize, page.WaitForElements(".change__key").Count);
        Assert.DoesNotContain("/later", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Keys_that_were_changed_since_are_named_and_left_alone()
    {
        Rename();
        _context.Store.Put("/new/05", "edited");
        _context.Store.Put("/old/06", "created again");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>(UndoLink());
        Assert.EndsWith("left alone: /new/05, /old/06", page.WaitForElement(".bulk__left").TextContent, StringComparison.Ordinal);
        Assert.EndsWith("/new/06", page.FindAll(".bulk__left")[1].TextContent.Trim(), StringComparison.Ordinal);
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("Partly undone: 70 keys restored, 67 deleted.", page.Find(".notice__title").TextContent));
        Assert.Equal(["/new/01=overwritten 0", "/new/05=edited 0", "/new/06=value 6 0", "/old/00=value 0 7"], Content[..4]);
        Assert.Contains("/old/06=created again 0", Content);
        Assert.Equal(Keys + 3, Content.Length);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Changes_of_others_between_the_transactions_of_a_run_are_not_undone()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/old/");
        page.FindAll(".menu__item").Single(item => item.TextContent == "Delete…").Click();
        page.WaitForElement(".bulk__run .button");
        _context.Keys.BeforeTxn = () => _context.Keys.BeforeTxn = () => _context.Store.Put("/old/between", "1");
        page.Find(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("Partly done: 70 keys deleted.", page.Find(".notice__title").TextContent));
        Assert.Matches(@"1 key was created after the dry run, and stays:\s+/old/between", page.Find(".notice").TextContent);

        string link = UndoLink();
        page = _context.Open<KeysPage>(link);
        page.WaitForElement(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("Undone: 70 keys restored.", page.Find(".notice__title").TextContent));
        Assert.Contains("/old/between=1 0", Content);

        // A second undo has nothing left to do.
        page = _context.Open<KeysPage>(link);
        Assert.Equal("70 unchanged", page.WaitForElement(".bulk__fates").TextContent);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_run_is_not_undone_in_part_after_a_compaction()
    {
        Rename();
        string link = UndoLink();
        _context.Store.Compact(_context.Store.Revision - 1);
        Assert.Contains("have been compacted", _context.Open<KeysPage>(link).WaitForElement(".notice--error").TextContent, StringComparison.Ordinal);
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes?kind=delete");
        page.WaitForElement(".change__key--run");
        Assert.Empty(page.FindAll(".change__undo"));
    }

    [Fact]
    public void The_mark_survives_a_long_client_name()
    {
        var run = RunMark.Create(RunKind.Import, 4711);
        CallContext call = new() { Origin = new CallOrigin(ChangeSource.Rest, "", new string('x', 200)) };
        string client = call.InRun(run, new RunStep()).Origin!.Client;
        Assert.Equal(CallOrigin.MaxClientLength, client.Length);
        Assert.Equal(run, RunMark.Of(new ChangeOrigin(0, ChangeSource.Rest, "", "", client)));
    }

    [Theory]
    [InlineData("curl/8.5.0 run/import-5-0000000a", "curl/8.5.0")]
    [InlineData("run/import-5-0000000a", "")]
    [InlineData("job run/1.0", "job run/1.0")]
    public void The_program_of_a_client_has_no_mark(string client, string program) => Assert.Equal(program, RunMark.ProgramOf(client));

    [Theory]
    [InlineData("")]
    [InlineData("run/1.0")]
    [InlineData("run/3-5-0000000a")]
    [InlineData("run/move-0-0000000a")]
    [InlineData("rerun/move-5-0000000a")]
    public void Other_client_names_are_no_marks(string client) => Assert.Null(RunMark.Of(new ChangeOrigin(0, ChangeSource.Rest, "", "", client)));

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<KeysPage> Rename()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/copy?from=/old/&to=/new/&rename=1&overwrite=1");
        page.WaitForElement(".bulk__run .button").Click();
        page.WaitForAssertion(() => Assert.Equal("70 keys renamed.", page.Find(".notice__title").TextContent));
        return page;
    }

    private string UndoLink() =>
        _context.Open<ChangesPage>("/ui/changes").WaitForElement(".change:has(.change__key--run) .change__undo").GetAttribute("href")!;
}
