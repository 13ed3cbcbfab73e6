using Bunit;
using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Dashboard.Tests.Pages.Restore;

public sealed class RestoreTests
{
    [Fact]
    public async Task A_folder_is_restored_to_a_time()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "1");
        context.Store.Put("/config/gone", "here");
        context.Store.Put("/config/a", "2");
        context.Store.Delete("/config/gone");
        context.Store.Put("/config/new", "x");
        context.Store.Put("/other", "y");

        // Revision 3 was made at 12:03.
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?prefix=/config/&asof=2020-01-31T12:03:30");
        page.WaitForAssertion(() => Assert.Equal(["1 to restore", "1 to create again", "1 to delete"], page.FindAll(".bulk__fates button").Select(button => button.TextContent)), DashboardContext.Patience);
        Assert.Equal(7, context.Store.Revision);
        Run(page);
        page.WaitForAssertion(() => Assert.Equal("2 keys restored, 1 deleted.", page.Find(".notice__title").TextContent), DashboardContext.Patience);
        Assert.Equal(["/config/a=1", "/config/gone=here", "/other=y"], All(context));
    }

    [Theory]
    [InlineData("", "/config/prod/", new[] { "/config/prod/limit=1", "/config/production/limit=2", "/config/production/new=x" })]
    [InlineData("&any=1", "/config/prod", new[] { "/config/prod/limit=1", "/config/production/limit=1" })]
    public async Task A_name_means_its_folder_unless_any_prefix_is_chosen(string option, string shownFolder, string[] keys)
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/prod/limit", "1");
        context.Store.Put("/config/production/limit", "1");
        context.Store.Put("/config/prod/limit", "2");
        context.Store.Put("/config/production/limit", "2");
        context.Store.Put("/config/production/new", "x");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?prefix=/config/prod&asof=3" + option);
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        Assert.Equal(shownFolder, page.Find("input[name=restore-prefix]").GetAttribute("value"));
        Run(page);
        page.WaitForAssertion(() => Assert.Equal(keys, All(context)), DashboardContext.Patience);
    }

    [Fact]
    public async Task Undoing_a_change_keeps_later_changes()
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1");
        context.Store.Put("/b", "1");
        context.Store.Put("/a", "broken");
        context.Store.Put("/b", "2");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?undo=4");
        page.WaitForAssertion(() => Assert.Single(page.FindAll("tbody tr")), DashboardContext.Patience);
        Run(page);
        page.WaitForAssertion(() => Assert.Equal("1 key restored.", page.Find(".notice__title").TextContent), DashboardContext.Patience);
        Assert.Equal(["/a=1", "/b=2"], All(context));
    }

    [Fact]
    public async Task Undoing_a_change_leaves_a_key_alone_that_was_changed_again()
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1");
        context.Store.Put("/a", "2");
        context.Store.Put("/a", "3");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?undo=3");
        Assert.EndsWith("left alone: /a", page.WaitForElement(".bulk__left").TextContent, StringComparison.Ordinal);
        Assert.True(Button(page).HasAttribute("disabled"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_change_of_too_many_keys_is_not_undone_in_part()
    {
        await using DashboardContext context = new();
        context.Store.Write(revision =>
        [
            .. Enumerable.Range(0, (2 * KeyRules.LeastMostKeys) + 1)
                .SelectMany(i => context.Store.Put(new PutRequest { Key = ByteString.CopyFromUtf8($"/k{i}") }, revision)),
        ]);
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?undo=2");
        page.WaitForAssertion(() => Assert.Contains("This undo would have to read more than 20", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task Keys_that_changed_since_the_dry_run_are_skipped()
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1");
        context.Store.Put("/b", "1");
        context.Store.Put("/a", "2");
        context.Store.Put("/b", "2");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?asof=3");
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll("tbody tr").Count), DashboardContext.Patience);
        context.Store.Put("/b", "newer");
        Run(page);
        page.WaitForAssertion(() => Assert.Contains("1 key was skipped", page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(["/a=1", "/b=newer"], All(context));
    }

    [Fact]
    public async Task A_key_gets_its_lease_back_and_is_left_out_if_that_has_ended()
    {
        await using DashboardContext context = new();
        context.Leases.SecondsLeft[7] = 30;
        context.Store.Put("/deleted", "1", lease: 7);
        context.Store.Put("/detached", "1", lease: 7);
        context.Store.Put("/expired", "1", lease: 8);
        context.Store.Delete("/deleted");
        context.Store.Put("/detached", "2");
        context.Store.Delete("/expired");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?asof=4");
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        Assert.Equal(["to restore", "to create again", "left out: lease has ended"], page.FindAll("td:last-child").Select(cell => cell.TextContent));
        Assert.Contains("2 keys get their earlier leases back", page.Markup, StringComparison.Ordinal);
        Assert.Contains("1 key is left out, because its lease has", page.Markup, StringComparison.Ordinal);
        Run(page);
        page.WaitForAssertion(() => Assert.Equal("Partly done: 2 keys restored.", page.Find(".notice__title").TextContent));
        Assert.Equal(["/deleted=1", "/detached=1"], All(context));
        Assert.All(context.Store.All(), kv => Assert.Equal(7, kv.Lease));
    }

    [Fact]
    public async Task A_released_lock_is_not_taken_again()
    {
        await using DashboardContext context = new();
        context.Leases.SecondsLeft[0xab] = 30;
        context.Store.Put("/lock/ab", "", lease: 0xab);
        context.Store.Put("/worker", "1", lease: 0xab);
        context.Store.Delete("/lock/ab");
        context.Store.Delete("/worker");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?asof=3");
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        Assert.Equal(["to create again", "left out: released lock"], page.FindAll("td:last-child").Select(cell => cell.TextContent));
        Run(page);
        page.WaitForAssertion(() => Assert.Equal("Partly done: 1 key restored.", page.Find(".notice__title").TextContent));
        Assert.Equal(["/worker=1"], All(context));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Large_values_are_restored_in_separate_transactions()
    {
        await using DashboardContext context = new();
        string large = new('x', 900_000);
        context.Store.Put("/a", large);
        context.Store.Put("/b", large);
        context.Store.Delete("/a");
        context.Store.Delete("/b");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?asof=3");
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        Run(page);
        page.WaitForAssertion(() => Assert.Equal("2 keys restored.", page.Find(".notice__title").TextContent), DashboardContext.Patience);
        Assert.Equal([6, 7], context.Store.All().Select(kv => kv.ModRevision));
    }

    [Theory]
    [InlineData("?asof=soon", "neither a revision nor a time")]
    [InlineData("?asof=2019-01-01", "is unknown")]
    public async Task An_unknown_revision_shows_a_problem(string query, string words)
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore" + query);
        page.WaitForAssertion(() => Assert.Contains(words, page.Find(".notice").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public async Task A_read_only_dashboard_shows_the_dry_run_only()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        context.Store.Put("/a", "1");
        context.Store.Put("/a", "2");
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/restore?asof=2");
        page.WaitForAssertion(() => Assert.True(Button(page).HasAttribute("disabled")), DashboardContext.Patience);
    }

    private static void Run(IRenderedComponent<KeysPage> page) => Button(page).Click();

    private static AngleSharp.Dom.IElement Button(IRenderedComponent<KeysPage> page) =>
        page.FindAll("button").Single(button => button.TextContent.StartsWith("Restore ", StringComparison.Ordinal));

    private static string[] All(DashboardContext context) => [.. context.Store.All().Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}")];
}
