using System.Text;
using Bunit;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Pages.Transaction;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Dashboard.Tests.Pages;

public sealed class KubernetesPagesTests : IAsyncDisposable
{
    private const string Warning = "bypasses the Kubernetes API server";

    private readonly DashboardContext _context = new();

    public KubernetesPagesTests()
    {
        // Longer than the part of a value that a row shows, and below a prefix that is not the default.
        foreach (string time in (string[])["2026-12-26T06:16:19.049Z", "2026-12-26T06:16:21.003Z"])
        {
            byte[] metadata = Message(1, Text(1, "sync"), Text(3, "shop"), Entry(12, "note", new string('x', 3000)));
            _context.Store.Put("/kube/configmaps/shop/sync"u8.ToArray(), Of("v1", "ConfigMap", metadata, Entry(2, "last-sync", time)));
        }

        _context.Store.Put("/registry/web", "10.0.0.7");
    }

    [Fact]
    public void Watch_shows_objects_and_the_field_that_changed()
    {
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes?prefix=/kube/&since=3&as=text");
        page.WaitForElement(".change__value", DashboardContext.Patience);
        Assert.Equal("ConfigMap shop/sync\ndata:\n  last-sync: \"2026-12-26T06:16:21.003Z\"", page.Find(".change__value").TextContent.Trim());
        Assert.Equal("last-sync: \"2026-12-26T06:16:19.049Z\"", page.Find(".brief del").TextContent);
    }

    [Fact]
    public void Changes_name_a_new_object()
    {
        IRenderedComponent<ChangesPage> page = _context.Open<ChangesPage>("/ui/changes?prefix=/kube/&kind=create");
        Assert.Equal("ConfigMap shop/sync", page.WaitForElement(".brief__text", DashboardContext.Patience).TextContent);
    }

    [Fact]
    public void A_search_shows_the_YAML_around_a_match()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?find=06:16");
        Assert.Contains("last-sync: ", page.WaitForElement(".hit__value", DashboardContext.Patience).TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Deleting_an_object_and_undoing_that_warn()
    {
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys?key=/kube/configmaps/shop/sync");
        page.WaitForElement(".menu__item--danger", DashboardContext.Patience).Click();
        page.WaitForAssertion(() => Assert.Contains(Warning, page.Find("dialog").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        page.Find("dialog .button--danger").Click();
        Assert.Contains(Warning, page.WaitForElement(".undo", DashboardContext.Patience).TextContent, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("undo=3", false, true)]
    [InlineData("undo=5", true, true)]
    [InlineData("undo=4", true, false)]
    public void A_dry_run_warns_if_it_writes_objects(string query, bool isDeleted, bool warns)
    {
        if (isDeleted)
        {
            _context.Store.Delete("/kube/configmaps/shop/sync");
        }

        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/restore?" + query);
        page.WaitForElement("tbody tr", DashboardContext.Patience);
        Assert.Equal(warns, page.Markup.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public void A_transaction_that_deletes_an_object_warns()
    {
        TxnDraft draft = new() { Then = { new TxnOp { Kind = TxnOpKind.Delete, Key = "/kube/configmaps/shop/sync" } } };
        Assert.Contains(Warning, _context.Open<TxnPage>(TxnAddress.Link(draft)!).Markup, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"kind\":\"CustomResourceDefinition\",\"apiVersion\":\"apiextensions.k8s.io/v1\",", true)]
    [InlineData("{\"apiVersion\":\"example.com/v1\",\"kind\":\"Shop\",", true)]
    [InlineData("\u00d9\u00d9\u00f7\u00a4dkinddShop", true)]
    [InlineData("k8s:enc:aescbc:v1:first:", true)]
    [InlineData("{\"kind\":\"fruit\",", false)]
    public void Objects_of_every_storage_format_warn(string start, bool warns)
    {
        _context.Store.Put("/kube/x"u8.ToArray(), Encoding.Latin1.GetBytes(start + new string(' ', 1000)));
        TxnDraft draft = new() { Then = { new TxnOp { Kind = TxnOpKind.Delete, Key = "/kube/x" } } };
        Assert.Equal(warns, _context.Open<TxnPage>(TxnAddress.Link(draft)!).Markup.Contains(Warning, StringComparison.Ordinal));
    }

    [Fact]
    public void The_drawing_of_a_node_counts_transactions_as_writes()
    {
        MemberView member = Views.Cluster(1).Members[0] with { Traffic = new TrafficView { TxnsPerSecond = 48 } };
        IRenderedComponent<SingleNodeDrawing> drawing = _context.Render<SingleNodeDrawing>(parameters => parameters.Add(node => node.Member, member));
        Assert.Contains("48 writes/s", drawing.Markup, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
