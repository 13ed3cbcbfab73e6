using System.Reflection;
using System.Text;
using Bunit;
using Google.Protobuf;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Dashboard.Tests.Calls;

/// <summary>Plants secrets of every kind, and opens every page.</summary>
public sealed class PlantedSecretTests : IAsyncDisposable
{
    private const string Planted = "hunter";

    private static readonly Dictionary<string, Type> PagesByRoute = typeof(PageServices).Assembly.GetTypes()
        .SelectMany(type => type.GetCustomAttributes<RouteAttribute>().Select(route => (route.Template, type)))
        .ToDictionary();

    private readonly DashboardContext _context = new();

    public PlantedSecretTests()
    {
        // Revisions 2 to 6 create the keys, and 7 to 11 change them.
        foreach (string secret in (string[])[Planted + "1", Planted + "2"])
        {
            _context.Store.Put("/app/password", secret);
            _context.Store.Put("/app/db", $$"""{"user":"shop","password":"{{secret}}"}""");
            _context.Store.Put("/app/7", $"postgres://shop:{secret}@db", lease: 7);
            _context.Store.Put("/app/a"u8.ToArray(), Of("v1", "Secret", Message(1, Text(1, "db")), Entry(2, "password", secret)));
            _context.Store.Put("/app/b"u8.ToArray(), Of("v1", "ConfigMap", Message(1, Text(1, "db")), Entry(2, "password", secret)));
        }
    }

    public static TheoryData<string> Routes => [.. PagesByRoute.Keys];

    [Theory]
    [MemberData(nameof(Routes))]
    public void No_page_shows_a_secret(string route) => AssertNoSecret(Open(route));

    [Theory]
    [InlineData("/ui", ".recent .brief", 5)]
    [InlineData("/ui/keys?prefix=/app/", ".entry__value", 5)]
    [InlineData("/ui/keys?find=password&in=values", ".hit__value", 3)]
    [InlineData("/ui/keys?find=h.nt&regex=1", ".hit__value", 5)]
    [InlineData("/ui/changes", ".brief", 10)]
    [InlineData("/ui/changes?open=7.0", ".diff", 1)]
    [InlineData("/ui/changes?open=8.0", ".diff", 1)]
    [InlineData("/ui/diff?from=6", ".brief", 5)]
    [InlineData("/ui/diff?prefix=/app/&with=folder&other=/other/", ".brief", 5)]
    [InlineData("/ui/copy?from=/app/&to=/other/", ".brief", 5)]
    [InlineData("/ui/restore?asof=6", ".brief", 5)]
    [InlineData("/ui/restore?undo=7", ".brief", 1)]
    [InlineData("/ui/changes?since=2&as=text", ".change__value", 10)]
    [InlineData("/ui/changes?since=2&as=hex", ".change__value", 10)]
    [InlineData("/ui/leases?show=locks", ".place__value", 5)]
    public void Views_of_values_show_no_secret(string address, string selector, int count)
    {
        IRenderedComponent<DynamicComponent> page = Open(address);
        page.WaitForAssertion(() => Assert.Equal(count, page.FindAll(selector).Count), DashboardContext.Patience);
        AssertNoSecret(page);
    }

    [Theory]
    [InlineData("/ui/keys?prefix=/app/")]
    [InlineData("/ui/keys?find=password&in=values")]
    [InlineData("/ui/changes")]
    [InlineData("/ui/changes?since=2&as=text")]
    public async Task The_switch_shows_the_secrets_of_a_list_and_hides_them_again(string address)
    {
        IRenderedComponent<DynamicComponent> page = Open(address);
        await page.InvokeAsync(() => page.Find("[name=show-secrets]").Change(true));
        page.WaitForAssertion(() => Assert.Contains(Planted + "2", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);

        await page.InvokeAsync(() => page.Find("[name=show-secrets]").Change(false));
        page.WaitForAssertion(() => AssertNoSecret(page), DashboardContext.Patience);
    }

    [Fact]
    public async Task The_switch_does_not_hold_for_the_next_page()
    {
        IRenderedComponent<DynamicComponent> page = Open("/ui/keys?prefix=/app/");
        await page.InvokeAsync(() => page.Find("[name=show-secrets]").Change(true));
        page = Open("/ui/changes");
        page.WaitForAssertion(() => Assert.Equal(10, page.FindAll(".brief").Count), DashboardContext.Patience);
        AssertNoSecret(page);
    }

    [Fact]
    public void The_result_of_a_transaction_shows_no_secret()
    {
        TxnDraft draft = new() { Then = { new TxnOp { Kind = TxnOpKind.GetPrefix, Key = "/app/" } } };
        IRenderedComponent<DynamicComponent> page = Open(TxnAddress.Link(draft)!.Insert(0, "/"));
        page.Find("form").Submit();
        page.WaitForAssertion(() => Assert.Equal(5, page.FindAll(".txn-result__value").Count), DashboardContext.Patience);
        Assert.Contains("ConfigMap db", page.Markup, StringComparison.Ordinal);
        AssertNoSecret(page);
    }

    [Fact]
    public void An_open_key_shows_its_secret_and_undo_writes_it_back()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?prefix=/app/&key=/app/password");
        page.WaitForAssertion(() => Assert.Equal(Planted + "2", page.Find("pre.value").TextContent), DashboardContext.Patience);
        Click(page, "Delete key…");
        Click(page, "Delete key");
        Click(page, "Undo");
        page.WaitForAssertion(() => Assert.Contains("Undone.", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Equal(Planted + "2", ValueOf("/app/password"));
    }

    [Fact]
    public void A_restore_writes_the_secrets()
    {
        _context.Leases.SecondsLeft[7] = 60;
        _context.Store.Delete("/app/7");
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/restore?asof=6");
        Click(page, "Restore 4 keys");
        page.WaitForAssertion(() => Assert.Contains("4 keys restored.", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.All(_context.Store.All(), kv => Assert.Contains(Planted + "1", kv.Value.ToStringUtf8(), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_page_cannot_write_back_what_it_got_in_place_of_a_secret()
    {
        IKeyValueService keys = _context.Services.GetRequiredService<PageServices>().Get<IKeyValueService>();
        RangeRequest all = new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        RangeResponse hidden = await keys.RangeAsync(all, CallContext.None);
        Assert.Equal(5, hidden.Kvs.Count);
        foreach (KeyValue kv in hidden.Kvs)
        {
            PutRequest put = new() { Key = kv.Key, Value = kv.Value };
            EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(async () => await keys.PutAsync(put, CallContext.None));
            Assert.Equal(Masks.PlaceholderRefusal, refusal.Error);
        }
    }

    [Fact]
    public void Only_open_keys_and_copying_code_get_secrets()
    {
        const BindingFlags All = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        IEnumerable<string> callers = typeof(PageServices).Assembly.GetTypes()
            .Where(type => type.GetMethods(All).SelectMany(CalledMethods.Of).Any(called => called.Name == nameof(PageServices.GetKeysWithSecrets)))
            .Select(type => type.FullName!.Split('+')[0].Split('.')[^1]);
        Assert.Equal(
            [
                "CompareForm", "DifferenceTable", "ExportForm", "KeyCopyDialog", "KeyHistory", "KeyPanel", "LiveComponent", "NewKey", "PageRuns",
                "PageServices", "PastKey", "UndoNote", "UnsavedRows", "ValueEndpoint",
            ],
            callers.Distinct().Order(StringComparer.Ordinal));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private static void Click<T>(IRenderedComponent<T> page, string text)
        where T : IComponent
    {
        page.WaitForAssertion(() => Assert.Contains(page.FindAll("button"), button => button.TextContent == text), DashboardContext.Patience);
        page.FindAll("button").Single(button => button.TextContent == text).Click();
    }

    private static void AssertNoSecret(IRenderedComponent<DynamicComponent> page)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(Planted);
        foreach (string spelling in (string[])[Planted, Convert.ToBase64String(bytes), Convert.ToHexStringLower(bytes)])
        {
            Assert.DoesNotContain(spelling, page.Markup, StringComparison.Ordinal);
        }
    }

    private string ValueOf(string key) => _context.Store.All().Single(kv => kv.Key.ToStringUtf8() == key).Value.ToStringUtf8();

    private IRenderedComponent<DynamicComponent> Open(string address)
    {
        _context.Services.GetRequiredService<NavigationManager>().NavigateTo(address);
        return _context.Render<DynamicComponent>(parameters => parameters.Add(page => page.Type, PagesByRoute[address.Split('?')[0]]));
    }
}
