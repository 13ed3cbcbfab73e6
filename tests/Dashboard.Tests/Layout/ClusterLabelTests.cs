using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class ClusterLabelTests
{
    private static readonly ClusterLabel Label = new("<b>生产</b> & \"eu\"", "red");

    [Fact]
    public async Task The_frame_and_confirmations_name_the_cluster()
    {
        await using DashboardContext context = new(members: 3);
        context.Services.AddSingleton(Label);
        context.Store.Put("/config/a", "1");
        Assert.Equal(Label.Name, context.Render<MainLayout>().Find(".frame__side > .cluster-tag[data-color=red] bdi").TextContent);
        Assert.Equal(Label.Name, context.Render<ModalDialog>(dialog => dialog.Add(d => d.Title, "Compact?")).Find("h2 bdi").TextContent);
        Assert.Equal(Label.Name, context.Open<ClusterPage>("/ui/cluster?do=remove&member=2").WaitForElement(".plan__form bdi").TextContent);
        Assert.Equal(Label.Name, context.Open<KeysPage>("/ui/copy?from=/config/&to=/new/").WaitForElement(".bulk__run bdi").TextContent);
    }

    [Fact]
    public async Task A_cluster_without_a_name_has_no_tag()
    {
        await using DashboardContext context = new();
        Assert.Empty(context.Render<MainLayout>().FindAll(".cluster-tag"));
    }

    [Fact]
    public async Task The_login_has_the_name_as_text()
    {
        await using PageHost host = await PageHost.StartAsync(label: Label);
        string page = await host.Client.GetStringAsync("/ui/login");
        const string Encoded = "&lt;b&gt;生产&lt;/b&gt; &amp; &quot;eu&quot;";
        Assert.Contains($"<title>{Encoded} ", page, StringComparison.Ordinal);
        Assert.Contains($">{Encoded}</bdi>", page, StringComparison.Ordinal);
    }
}
