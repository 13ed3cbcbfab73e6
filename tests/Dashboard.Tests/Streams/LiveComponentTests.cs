using WebEtcd.Dashboard.Streams;
using WebEtcd.Dashboard.Tests.Rendering;

namespace WebEtcd.Dashboard.Tests.Streams;

public sealed class LiveComponentTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_canceled_update_of_one_component_does_not_end_those_of_the_others()
    {
        await using DashboardContext context = new();
        context.Render<Canceled>();
        Counting others = context.Render<Counting>().Instance;
        await others.SecondUpdate.Task.WaitAsync(DashboardContext.Patience, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_component_that_has_left_the_page_still_knows_it()
    {
        await using DashboardContext context = new();
        Counting component = context.Render<Counting>().Instance;
        await component.DisposeAsync();
        Assert.True(component.HasLeft);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Only_the_calls_of_an_update_are_automatic()
    {
        await using DashboardContext context = new();
        Counting page = context.Render<Counting>().Instance;
        await page.SecondUpdate.Task.WaitAsync(DashboardContext.Patience, TestContext.Current.CancellationToken);
        Assert.True(page.WasUpdateAutomatic);
        Assert.False(await context.Renderer.Dispatcher.InvokeAsync(() => page.IsCallAutomatic));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_update_renders_a_component_only_if_it_asks_for_that()
    {
        await using DashboardContext context = new();
        Bunit.IRenderedComponent<Counting> page = context.Render<Counting>();
        await page.Instance.SecondUpdate.Task.WaitAsync(DashboardContext.Patience, TestContext.Current.CancellationToken);
        Assert.Equal(1, page.RenderCount);
    }

    private sealed class Canceled : LiveComponent
    {
        private protected override Task ClusterChangedAsync() => Task.FromCanceled(new CancellationToken(canceled: true));
    }

    private sealed class Counting : LiveComponent
    {
        private int _updates;

        public TaskCompletionSource SecondUpdate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasLeft => PageClosed.IsCancellationRequested;

        public bool IsCallAutomatic => Call.IsAutomatic;

        public bool WasUpdateAutomatic { get; private set; }

        private protected override Task ClusterChangedAsync()
        {
            WasUpdateAutomatic = IsCallAutomatic;
            if (++_updates == 2)
            {
                SecondUpdate.SetResult();
            }

            return Task.CompletedTask;
        }
    }
}
