using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Calls;

/// <summary>The runs of the node, for a page. A run outlives its page, so the restrictions of the dashboard are checked before it starts.</summary>
internal sealed class PageRuns(RunService service, PageServices pages) : RestrictedService<RunService>(service, pages)
{
    public int MostKeys => Reading.MostKeys;

    /// <summary>Makes a dry run with the masks of the page.</summary>
    /// <exception cref="EtcdException">The request is impossible, or its keys cannot be read.</exception>
    public Task<BulkPlan> PlanAsync(RunRequest request, CallContext call) => Reading.PlanAsync(
        request,
        new PlanSources(Pages.GetKeysWithSecrets(), Pages.Get<IKeyBrowserService>(), Pages.Get<IChangeLogService>(), Pages.Masks.Prefixes),
        call);

    /// <inheritdoc cref="RunService.Forecast"/>
    public StepForecast Forecast(BulkPlan plan) => Reading.Forecast(plan);

    /// <inheritdoc cref="RunService.ListAsync"/>
    public Task<IReadOnlyList<UnfinishedRun>> ListAsync(CallContext call) => Reading.ListAsync(call);

    /// <inheritdoc cref="RunService.FindAsync"/>
    public Task<UnfinishedRun> FindAsync(RunMark mark, CallContext call) => Reading.FindAsync(mark, call);

    /// <inheritdoc cref="RunService.DismissAsync"/>
    public Task DismissAsync(RunMark mark, CallContext call) => Changing.DismissAsync(mark, call);

    /// <inheritdoc cref="RunService.StartAsync"/>
    public Task<BulkRunner> StartAsync(BulkPlan plan, CallContext call) => plan.Writes.Any(WritesMaskedValue)
        ? throw new EtcdException(Masks.Refusal)
        : Changing.StartAsync(plan, call);

    private bool WritesMaskedValue(PlannedKey key) =>
        key.Change != PlannedChange.Deleted && (Pages.Masks.IsMasked(key.Key) || (key.Source is { } source && Pages.Masks.IsMasked(source)));
}
