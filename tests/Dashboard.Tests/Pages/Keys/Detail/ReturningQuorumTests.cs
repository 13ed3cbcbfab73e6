using Bunit;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.Keys.Detail;

public sealed class ReturningQuorumTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_read_that_found_no_leader_is_repeated_without_a_new_revision()
    {
        await using DashboardContext context = new(members: 3);
        context.Store.Put("k", "the value");
        int reads = 0;
        context.Keys.BeforeRange = request =>
            request.RangeEnd.IsEmpty && Interlocked.Increment(ref reads) <= 4 ? throw new EtcdException(EtcdErrors.NoLeader) : Task.CompletedTask;
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>("/ui/keys?key=k");
        page.WaitForAssertion(() => Assert.Equal("the value", page.Find("pre.value").TextContent), DashboardContext.Patience);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/ui/keys?key=k", "Edit")]
    [InlineData("/ui/keys?new=1", "Create key")]
    public async Task A_button_follows_the_quorum_without_a_new_revision(string address, string text)
    {
        await using DashboardContext context = new(members: 3);
        context.Store.Put("k", "v");
        ClusterView healthy = context.Observer.Current;
        ClusterView degraded = healthy.With(2, member => member with { Reachable = false });
        ClusterView lost = degraded.With(3, member => member with { Reachable = false });
        context.Observer.Publish(lost);
        IRenderedComponent<KeysPage> page = context.Open<KeysPage>(address);
        bool IsDisabled() => page.FindAll("button").Single(button => button.TextContent.Trim() == text).HasAttribute("disabled");
        Assert.True(IsDisabled());

        context.Observer.Publish(degraded);
        page.WaitForAssertion(() => Assert.False(IsDisabled()));
        context.Observer.Publish(lost);
        page.WaitForAssertion(() => Assert.True(IsDisabled()));
        context.Observer.Publish(healthy);
        page.WaitForAssertion(() => Assert.False(IsDisabled()));
    }
}
