using Google.Protobuf;
using WebEtcd.Dashboard.Calls;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>Reads the old and the new value of a row of a plan. They leave this class only through <see cref="Masks"/>.</summary>
/// <param name="keys">Reads values with their secrets.</param>
internal sealed class PlanValues(IKeyValueService keys, Ledger ledger, Masks masks, BulkPlan plan)
{
    private readonly ValueHistory _history = new(keys, ledger);

    /// <summary>Whether the row has values to compare. A key that is left out of a restore from a backup has none.</summary>
    public bool HasValues(PlannedKey planned) => planned.Change != PlannedChange.Unchanged
        && (planned.Change == PlannedChange.Deleted || planned.Value is not null || planned.Source is not null || plan.RestoredRevision is not null);

    /// <param name="compare">Gets null for a key that does not exist before or after the run. It must have no side effects.</param>
    public Task<T> CompareAsync<T>(PlannedKey planned, Func<ByteString?, ByteString?, T> compare, CallContext call) => ledger.ReadAsync(
        async () =>
        {
            (ByteString? before, ByteString? after) = await ReadAsync(planned, call);
            return await ledger.InterpretAsync(() => compare(before, after), call);
        },
        call);

    /// <summary>Returns null for a key that does not exist before or after the run.</summary>
    public async Task<(ByteString? Before, ByteString? After)> ReadAsync(PlannedKey planned, CallContext call)
    {
        (ByteString? before, ByteString? after) = await plan.ReadValuesAsync(planned, _history, call);
        return await ledger.InterpretAsync(
            () => masks.OfPair(planned.Key, before, after, planned.Source, isReplacement: plan.Kind == RunKind.Replace), call);
    }
}
