using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class FrameTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_frame_renders_only_when_its_content_changes()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<ServingNode> node = context.Render<ServingNode>();
        IRenderedComponent<SafetyNote> note = context.Render<SafetyNote>();

        // Registered after the handlers of both components, so it is called after them.
        ClusterFeed feed = context.Services.GetRequiredService<ClusterFeed>();
        TaskCompletionSource told = new(TaskCreationOptions.RunContinuationsAsynchronously);
        feed.Changed += () =>
        {
            if (feed.View.Members[0].Store.Revision == 4711)
            {
                told.TrySetResult();
            }

            return Task.CompletedTask;
        };
        context.Observer.Publish(context.Observer.Current.With(1, member => member with { Store = member.Store with { Revision = 4711 } }));
        await told.Task.WaitAsync(DashboardContext.Patience, Xunit.TestContext.Current.CancellationToken);
        Assert.Equal((1, 1), (node.RenderCount, note.RenderCount));

        ClusterView lost = context.Observer.Current.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false });
        context.Observer.Publish(lost);
        node.WaitForAssertion(() => Assert.Equal("No quorum", node.Find(".serving__word").TextContent), DashboardContext.Patience);
        note.WaitForAssertion(() => Assert.Contains("no writes", note.Find(".safety").TextContent, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.Contains("from before it started", note.Find(".safety").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Keys_and_changes_are_not_called_live_without_a_quorum()
    {
        await using DashboardContext context = new(members: 3);
        IRenderedComponent<ChangesPage> changes = context.Open<ChangesPage>("/ui/changes");
        IRenderedComponent<KeysPage> keys = context.Open<KeysPage>("/ui/keys");
        ClusterView healthy = context.Observer.Current;
        Expect("live", "Live");

        context.Observer.Publish(healthy.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false }));
        Expect("last known", "The last known changes.");
        context.Observer.Publish(healthy);
        Expect("live", "Live");

        void Expect(string ofKeys, string ofChanges)
        {
            keys.WaitForAssertion(
                () => Assert.Equal(ofKeys, keys.Find(".asof__open > span:not([aria-hidden])").TextContent), DashboardContext.Patience);
            changes.WaitForAssertion(
                () => Assert.Equal(ofChanges, changes.Find(".changes__state > span").TextContent), DashboardContext.Patience);
        }
    }

    [Fact]
    public async Task Data_without_a_leader_has_its_age()
    {
        await using DashboardContext context = new(members: 3);
        SetSeconds time = new();
        using ClusterHistory history = new(context.Observer, time);
        context.Services.AddSingleton(history);
        history.Sample();
        time.Seconds = 180;
        context.Observer.Publish(context.Observer.Current.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false }));
        history.Sample();
        IRenderedComponent<SafetyNote> note = context.Render<SafetyNote>();
        Assert.Contains("You see the data of this node, from 3 min ago", note.Find(".safety").TextContent, StringComparison.Ordinal);
        context.Observer.Publish(context.Observer.Current.With(2, member => member with { Reachable = true }));
        note.WaitForAssertion(() => Assert.Empty(note.FindAll(".safety")), DashboardContext.Patience);
    }
}
