using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Calls;

/// <summary>Bulk operations use the node's unrestricted services, so only <see cref="PageRuns"/> keeps a read-only dashboard from writing.</summary>
public sealed class PageRunsTests
{
    [Fact]
    public async Task An_unrestricted_dashboard_starts_a_bulk_operation()
    {
        await using DashboardContext context = new();

        BulkRunner runner = await RunsOf(context).StartAsync(PlanDeletion(context), CallContext.None);
        await runner.Ended.Soon();

        Assert.Empty(context.Store.All());
    }

    [Fact]
    public async Task A_read_only_dashboard_starts_no_bulk_operation()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        BulkPlan plan = PlanDeletion(context);

        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => RunsOf(context).StartAsync(plan, CallContext.None));

        Assert.Equal(PageServices.ReadOnly, refusal.Error);
        Assert.Single(context.Store.All());
    }

    [Fact]
    public async Task A_read_only_dashboard_lists_unfinished_operations_but_dismisses_none()
    {
        await using DashboardContext context = new(switches: new DashboardRestrictions { IsReadOnly = true });
        RunMark mark = new(RunKind.Delete, Revision: 2, Id: 1);

        Assert.Empty(await RunsOf(context).ListAsync(CallContext.None));
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => RunsOf(context).DismissAsync(mark, CallContext.None));

        Assert.Equal(PageServices.ReadOnly, refusal.Error);
    }

    private static PageRuns RunsOf(DashboardContext context) => context.Services.GetRequiredService<PageServices>().Runs;

    private static BulkPlan PlanDeletion(DashboardContext context)
    {
        context.Store.Put("/app/a", "1");
        long revision = context.Store.Revision;
        return new BulkPlan(RunKind.Delete, revision, [new PlannedKey("/app/a"u8.ToArray(), PlannedChange.Deleted, revision, ValueBytes: 1)]);
    }
}
