using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Changes;

public sealed class ChangesTests
{
    [Fact]
    public async Task Changes_are_grouped_by_transaction_with_their_author()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "1");
        context.Store.Write(revision => [.. context.Store.Put(Put("/config/a", "2"), revision), .. context.Store.Put(Put("/config/b", "1"), revision)]);
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes?prefix=/config/");
        page.WaitForAssertion(() => Assert.Equal(2, page.FindAll(".change").Count), DashboardContext.Patience);
        Assert.Equal(["bob", "ann"], page.FindAll(".author__who").Select(who => who.TextContent));
        Assert.Contains("grpc-go/1.58 from 10.0.0.7", page.Markup, StringComparison.Ordinal);
        Assert.Equal(["update /config/a", "create /config/b"], page.FindAll(".change")[0].QuerySelectorAll(".change__key").Select(key => string.Join(' ', key.TextContent.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))));
    }

    [Theory]
    [InlineData(0, "user=nobody", false)]
    [InlineData(3, "user=nobody", true)]
    [InlineData(3, "contains=nothing", false)]
    public async Task An_empty_list_mentions_changes_without_authors_only_if_there_are_some(long firstWithOrigin, string query, bool expected)
    {
        await using DashboardContext context = new();
        context.Store.Put("a", "1");
        context.Store.Put("a", "2");
        context.Changes.FirstWithOrigin = firstWithOrigin;
        string text = context.Open<ChangesPage>("/ui/changes?" + query).WaitForElement(".empty").TextContent;
        Assert.Equal(expected, text.Contains("without a time and an author", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Notes_are_text_and_are_hidden_like_values_also_from_a_search()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { MaskedPrefixes = ["masked"u8.ToArray()] });
        foreach ((string key, string note) in new[] { ("plain", "<b>OPS-1</b>"), ("masked", "OPS-2"), ("db", "OPS-3 password=hunter2") })
        {
            context.Store.Put(key, "1");
            context.Store.Notes[context.Store.Revision] = note;
        }

        Assert.Equal([Masks.HiddenNote, "<b>OPS-1</b>"], NotesOf<ChangesPage>("/ui/changes", ".change"));
        Assert.Single(context.Open<ChangesPage>("/ui/changes?note=ops").WaitForElements(".change"));
        Assert.Equal(["OPS-3 password=hunter2"], NotesOf<KeysPage>("/ui/keys?key=db", ".keyfacts"));
        Assert.Empty(NotesOf<KeysPage>("/ui/keys?key=masked", ".keyfacts"));

        // The two newest hits are hidden, and must leave no trace in the paging.
        IChangeLogService masked = context.Services.GetRequiredService<PageServices>().Get<IChangeLogService>();
        ChangeListPage hits = await masked.ListAsync(new ChangesQuery(default, 1) { Origin = new() { Note = "ops" } }, CallContext.None);
        Assert.Equal("<b>OPS-1</b>", Assert.Single(hits.Changes).Origin?.Note);
        Assert.Null(hits.Next);

        string[] NotesOf<TPage>(string address, string part)
            where TPage : IComponent =>
            [.. context.Open<TPage>(address).WaitForElements(part).SelectMany(row => row.QuerySelectorAll(".note-text bdi")).Select(note => note.TextContent)];
    }

    [Fact]
    public async Task Each_change_shows_how_the_value_changed()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "blue");
        context.Store.Put("/config/a", "red");
        context.Store.Put("/other", "1");
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes?contains=fig");
        page.WaitForAssertion(() => Assert.Equal(["blue", "red", "blue"], page.FindAll(".brief__text").Select(text => text.TextContent)), DashboardContext.Patience);
    }

    [Fact]
    public async Task A_change_that_renames_a_secret_does_not_show_it()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "host: db\npassword: hunter2");
        context.Store.Put("/config/a", "host: db\nnote: hunter2");
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes?open=3.0");
        page.WaitForElement(".diff__line", DashboardContext.Patience);
        Assert.NotEmpty(page.FindAll(".brief"));
        Assert.DoesNotContain("hunter2", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_open_change_shows_the_difference()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "blue");
        context.Store.Put("/config/a", "red");
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes?open=3.0");
        page.WaitForAssertion(() => Assert.Equal(["−blue", "+red"], page.FindAll(".diff__line").Select(line => line.TextContent)), DashboardContext.Patience);
        Assert.Equal("true", page.Find(".change__key[aria-expanded=true]").GetAttribute("aria-expanded"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(120)]
    public async Task A_link_opens_a_change_that_newer_ones_have_displaced(int keysOfTransaction)
    {
        await using DashboardContext context = new();
        context.Store.Write(revision => [.. Enumerable.Range(0, keysOfTransaction).SelectMany(i => context.Store.Put(Put($"/old/{i}", $"v{i}"), revision))]);
        PutMany(context);
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes?open=2.0");
        Assert.Equal("+v0", page.WaitForElement(".diff__line", DashboardContext.Patience).TextContent);
        Assert.Equal("ui/changes", page.Find(".changes__state a").GetAttribute("href"));
        Assert.Equal("ui/changes?at=2.1", page.Find(".change__key[aria-expanded=true]").GetAttribute("href"));
    }

    [Fact]
    public async Task A_link_to_a_missing_change_says_so()
    {
        await using DashboardContext context = new();
        context.Store.Put("/a", "1");
        Assert.Contains("is not in the list", context.Open<ChangesPage>("/ui/changes?open=1.0").Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Opening_a_change_moves_no_row()
    {
        await using DashboardContext context = new();
        context.Services.AddSingleton<TimeProvider>(new SteppingTime());
        context.Store.Put("/a", "1");
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes");
        PutMany(context);
        await page.InvokeAsync(() => context.Services.GetRequiredService<NavigationManager>().NavigateTo("ui/changes?open=2.0"));
        page.WaitForElement(".diff__line", DashboardContext.Patience);
        Assert.Single(page.FindAll(".change"));
        Assert.Empty(page.FindAll(".changes__state a"));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(".changes", "onpointerenter", "onpointerleave")]
    [InlineData(".page-head button", "onclick", "onclick")]
    public async Task The_pointer_and_Pause_hold_the_rows(string selector, string hold, string release)
    {
        await using DashboardContext context = new();
        SteppingTime time = new();
        context.Services.AddSingleton<TimeProvider>(time);
        context.Store.Put("/a", "1");
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes");
        await page.InvokeAsync(() => page.FindAll(selector)[^1].TriggerEventAsync(hold, new PointerEventArgs()));
        PutMany(context);
        time.Step(TimeSpan.FromMinutes(1));
        int renders = page.RenderCount;
        page.WaitForState(() => page.RenderCount > renders + 12, DashboardContext.Patience);
        Assert.Single(page.FindAll(".change"));
        await page.InvokeAsync(() => page.FindAll(selector)[^1].TriggerEventAsync(release, new PointerEventArgs()));
        page.WaitForAssertion(() => Assert.Equal(ChangeTimeline.PageSize, page.FindAll(".change").Count), DashboardContext.Patience);
    }

    private static void PutMany(DashboardContext context)
    {
        for (int i = 0; i < 2 * ChangeTimeline.PageSize; i++)
        {
            context.Store.Put($"/busy/{i}", "x");
        }
    }

    [Fact]
    public async Task Filters_are_in_the_address()
    {
        await using DashboardContext context = new();
        context.Store.Put("/config/a", "1");
        context.Store.Put("/config/b", "1");
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes?user=bob");
        page.WaitForAssertion(() => Assert.Single(page.FindAll(".change")), DashboardContext.Patience);
        NavigationManager navigation = context.Services.GetRequiredService<NavigationManager>();
        await page.InvokeAsync(() => page.Find("[name=changes-search]").Input("prefix:/config/ since:1h via:lease-expiry"));
        await page.InvokeAsync(() => page.Find("form").Submit());
        Assert.EndsWith("/ui/changes?prefix=/config/&since=1h&user=bob&way=lease-expiry", navigation.Uri, StringComparison.Ordinal);

        await page.InvokeAsync(() => page.Find("[aria-label='Remove since: 1h']").Click());
        Assert.EndsWith("/ui/changes?prefix=/config/&user=bob&way=lease-expiry", navigation.Uri, StringComparison.Ordinal);
        await page.InvokeAsync(() => page.Find("[aria-label='Change user: bob']").Click());
        Assert.Equal("user:bob", page.Find("[name=changes-search]").GetAttribute("value"));
    }

    [Fact]
    public async Task Each_filter_of_a_released_address_is_a_chip()
    {
        await using DashboardContext context = new() { TimeZone = "60" };
        const string Query = "prefix=/a&key=/a/b&end=/a/c&contains=x&since=2020-01-31T13:00Z&until=9&user=ann&address=10.&way=rest&kind=put&as=hex";
        Assert.Equal(
            "contains: x|prefix: /a|key: /a/b|end: /a/c|since: 2020-01-31 14:00|until: 9|user: ann|type: put|address: 10.|via: rest|show: hex",
            string.Join('|', context.Open<ChangesPage>("/ui/changes?" + Query).FindAll(".chip-field__term").Select(chip => chip.TextContent)));
    }

    [Theory]
    [InlineData("?since=soon", "“soon” is not a valid time")]
    [InlineData("?prefix=%5Cq", "escape")]
    public async Task Invalid_filters_show_a_problem(string query, string words)
    {
        await using DashboardContext context = new();
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes" + query);
        Assert.Contains(words, page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_is_shown()
    {
        await using DashboardContext context = new();
        context.Changes.Failure = EtcdErrors.PermissionDenied;
        IRenderedComponent<ChangesPage> page = context.Open<ChangesPage>("/ui/changes");
        Assert.Contains("None of your roles lets you read keys.", page.Find(".notice").TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "", "k0")]
    [InlineData(2, "contains=k0", "at least 1 key")]
    public async Task A_bulk_operation_is_named_by_a_key_only_if_it_has_no_other(int keys, string query, string summary)
    {
        await using DashboardContext context = new();
        context.Store.Write(revision => [.. Enumerable.Range(0, keys).SelectMany(i => context.Store.Put(Put($"k{i}", "v"), revision))]);
        context.Store.Clients[2] = RunMark.Create(RunKind.Import, 1).Word;
        Assert.Equal(summary, context.Open<ChangesPage>("/ui/changes?" + query).WaitForElement(".change__key--run .mono").TextContent);
    }

    [Theory]
    [InlineData(50, "", "revision 3, 50 keys")]
    [InlineData(51, "", "revision 3, at least 50 keys")]
    [InlineData(60, "at=3.10", "revision 3, at least 10 keys")]
    [InlineData(20, "at=4.0", "revision 3, 20 keys")]
    [InlineData(20, "prefix=k", "revision 3, 20 keys")]
    [InlineData(20, "contains=k1", "revision 3, at least 11 keys")]
    [InlineData(20, "kind=put", "revision 3, at least 20 keys")]
    public async Task A_transaction_is_counted_whole_or_says_at_least(int keys, string query, string place)
    {
        await using DashboardContext context = new();
        context.Store.Put("old", "1");
        context.Store.Write(revision => [.. Enumerable.Range(0, keys).SelectMany(i => context.Store.Put(Put($"k{i}", "v"), revision))]);
        Assert.Equal(place, context.Open<ChangesPage>("/ui/changes?" + query).WaitForElement(".change__place").TextContent);
    }

    private static Shared.Protos.PutRequest Put(string key, string value) =>
        new() { Key = Google.Protobuf.ByteString.CopyFromUtf8(key), Value = Google.Protobuf.ByteString.CopyFromUtf8(value) };
}
