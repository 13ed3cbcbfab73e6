using Bunit;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class ReturningQuorumTests
{
    [Fact]
    public async Task A_button_is_enabled_again_without_a_new_revision()
    {
        await using DashboardContext context = new(members: 3);
        context.Store.Put("k", "v");
        ClusterView healthy = context.Observer.Current;
        ClusterView lost = healthy.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false });
        context.Observer.Publish(lost);
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?key=k");
        bool IsDisabled() => page.FindAll("button").Single(button => button.TextContent.Trim() == "Edit").HasAttribute("disabled");
        Assert.True(IsDisabled());

        context.Observer.Publish(healthy);

        page.WaitForAssertion(() => Assert.False(IsDisabled()), DashboardContext.Patience);
    }
}
