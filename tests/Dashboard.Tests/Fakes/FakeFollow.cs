using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>A cluster that follows another one.</summary>
internal sealed class FakeFollow : IFollowService
{
    public static readonly TakeOverStep[] Plan =
        [new("Fence the source", TakeOverStepState.Planned, ""), new("Compare the histories", TakeOverStepState.Done, "equal up to revision 90"), new("Accept writes", TakeOverStepState.Planned, "")];

    public FollowStatus Current { get; set; } = new(FollowPhase.Following, "http://etcd-1:2379,http://etcd-2:2379", 90, 97, Views.Start, null, 12, null, null)
    {
        IsSourceAnswering = true,
        SourceWrites = SourceWrites.Accepted,
    };

    public List<TakeOverOptions> Takeovers { get; } = [];

    public Task<HistoryComparison> CompareAsync(CallContext call)
    {
        HistoryComparison comparison = new(Views.Start, 90, 0xABCD, 0xABCD);
        Current = Current with { LastComparison = comparison };
        return Task.FromResult(comparison);
    }

    public async IAsyncEnumerable<TakeOverStep> TakeOverAsync(TakeOverOptions options, CallContext call)
    {
        await Task.CompletedTask;
        Takeovers.Add(options);
        foreach (TakeOverStep step in Plan)
        {
            yield return options.IsDryRun ? step : step with { State = TakeOverStepState.Done };
        }

        if (!options.IsDryRun)
        {
            Current = Current with
            {
                Phase = FollowPhase.Independent,
                SourceWritesPerSecond = 0,
                SourceWrites = options.FencesSource ? SourceWrites.Fenced : SourceWrites.Accepted,
                Steps = [.. Plan.Select(static step => step with { State = TakeOverStepState.Done })],
            };
        }
    }

    public Task ReturnToSourceAsync(CallContext call)
    {
        Current = Current with { Phase = FollowPhase.Following, Steps = [] };
        return Task.CompletedTask;
    }
}
