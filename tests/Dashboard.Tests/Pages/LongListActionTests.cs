using AngleSharp.Dom;
using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Keys.Find;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages;

/// <summary>The actions of each list on more items than one of its pages holds, as root and as a user who may change only app/.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class LongListActionTests : IAsyncDisposable
{
    private const int Keys = 240;

    private readonly DashboardContext _context = new();

    private int StoredKeys => _context.Store.All().Count(kv => kv.Key.Span.StartsWith("app/"u8));

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Undo_in_Changes_restores_every_key(bool isLimited, bool isRun)
    {
        Fill(isLimited);
        string client = RunMark.Create(RunKind.Delete, _context.Store.Revision).Word;
        DeleteRangeRequest delete = new() { Key = ByteString.CopyFromUtf8("app/"), RangeEnd = ByteString.CopyFromUtf8("app0") };
        _context.Store.Write(revision => [.. _context.Store.Delete(delete, revision)]);
        if (isRun)
        {
            _context.Store.Clients[_context.Store.Revision] = client;
        }

        string link = _context.Open<ChangesPage>("/ui/changes").WaitForElement(".change__undo").GetAttribute("href")!;
        IRenderedComponent<KeysPage> undo = _context.Open<KeysPage>(link);
        undo.WaitForElement(".differences");
        Assert.Empty(undo.FindAll(".summary"));
        Run(undo);
        Assert.Equal(Keys, StoredKeys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Select_all_in_a_folder_deletes_the_rows_that_are_not_rendered_too(bool isLimited)
    {
        Fill(isLimited);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=app/a/");
        page.WaitForAssertion(() => Assert.InRange(page.FindAll(".entry__value").Count, 1, (Keys / 2) - 1));
        Click(page, "[aria-label='Select all']", "");
        Click(page, ".keys__foot button", "Delete…");
        Run(page);
        Assert.Equal(Keys / 2, StoredKeys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replacement_from_a_search_changes_the_values_beyond_its_results(bool isLimited)
    {
        Fill(isLimited, KeyFinder.MaxHits + 2);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?find=old");
        page.WaitForAssertion(() => Assert.Contains("+ found", page.Find(".find__state").TextContent, StringComparison.Ordinal));
        Click(page, ".keys__foot button", "Replace in all values…");
        page.WaitForElement("[name=replace-with]").Change("new");
        page.Find(".bulk__form").Submit();
        Run(page);
        Assert.Equal(KeyFinder.MaxHits + 2, _context.Store.All().Count(kv => kv.Value.ToStringUtf8() == "new"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lease_on_a_later_page_is_the_one_that_is_revoked(bool isLimited)
    {
        Fill(isLimited, keys: 0);
        for (int id = 1; id <= Keys; id++)
        {
            _context.Leases.SecondsLeft[id] = 600;
            _context.Store.Put($"app/{id}", "v", id);
        }

        string next = _context.Open<LeasesPage>("/ui/leases").FindAll(".pager a")[^1].GetAttribute("href")!;
        IRenderedComponent<LeasesPage> page = _context.Open<LeasesPage>(next);
        long shown = Convert.ToInt64(page.Find(".row--lease .row__name").TextContent, 16);
        Click(page, ".row--lease button", "Revoke");
        Click(page, "dialog button", "Revoke");
        page.WaitForElement(".result");
        Assert.InRange(shown, 2, Keys);
        Assert.Equal([shown], Enumerable.Range(1, Keys).Select(id => (long)id).Except(_context.Leases.SecondsLeft.Keys));
    }

    [Fact]
    public void A_revision_is_printed_so_that_it_can_be_pasted()
    {
        Fill(isLimited: false, keys: 1076);
        Assert.Equal("revision 1078", _context.Open<ChangesPage>("/ui/changes").WaitForElement(".change__place").TextContent);
    }

    [Fact]
    public async Task A_search_offers_no_action_on_the_selected_rows_that_it_covers()
    {
        Fill(isLimited: false);
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=app/a/");
        Click(page, "[aria-label='Select 000']", "");
        Assert.Single(page.FindAll("#folder-menu"));
        await page.InvokeAsync(() => _context.Services.GetRequiredService<NavigationManager>().NavigateTo("ui/keys?prefix=app/a/&find=b/119"));
        page.WaitForElement(".hit");
        Assert.Empty(page.FindAll("#folder-menu"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_emptied_folder_is_restored_with_every_key(bool isLimited)
    {
        Fill(isLimited);
        DeleteRangeRequest delete = new() { Key = ByteString.CopyFromUtf8("app/"), RangeEnd = ByteString.CopyFromUtf8("app0") };
        _context.Store.Write(revision => [.. _context.Store.Delete(delete, revision)]);
        string link = _context.Open<KeysPage>("/ui/keys?prefix=app/").WaitForElement(".emptied__actions .button--primary").GetAttribute("href")!;
        Run(_context.Open<KeysPage>(link));
        Assert.Equal(Keys, StoredKeys);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void Click<TPage>(IRenderedComponent<TPage> page, string selector, string text)
        where TPage : IComponent
    {
        IElement? Find() => page.FindAll(selector).FirstOrDefault(element => element.TextContent.StartsWith(text, StringComparison.Ordinal));
        page.WaitForState(() => Find() is { } element && !element.HasAttribute("disabled"));
        page.InvokeAsync(() => Find()!.Click()).GetAwaiter().GetResult();
    }

    private static void Run(IRenderedComponent<KeysPage> page)
    {
        Click(page, ".bulk__run .button", "");
        page.WaitForElement(".bulk__result");
    }

    private void Fill(bool isLimited, int keys = Keys)
    {
        if (isLimited)
        {
            _context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "alice", AllAreRoot = false });
            (_context.Access.IsEnabled, _context.Access.Caller) = (true, "alice");
            _context.Access.AddUser("alice", hasPassword: true, "app");
            _context.Access.AddRole("app", new Permission
            {
                PermType = Permission.Types.Type.Readwrite,
                Key = ByteString.CopyFromUtf8("app/"),
                RangeEnd = ByteString.CopyFromUtf8("app0"),
            });
        }

        _context.Store.Put("other", "1");
        for (int i = 0; i < keys; i++)
        {
            _context.Store.Put($"app/{(i % 2 == 0 ? 'a' : 'b')}/{i / 2:d3}", "old");
        }
    }
}
