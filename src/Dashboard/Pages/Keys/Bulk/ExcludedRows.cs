using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys.Bulk;

/// <summary>The rows whose ticks the user has removed. A panel owns them, so that its next dry run does not tick them again.</summary>
internal sealed class ExcludedRows
{
    // With the kind, because the undo of a run has ticks of its own.
    private readonly HashSet<(RunKind Kind, string Key)> _rows = [];

    /// <summary>The rows that are ticked when the plan is shown.</summary>
    public IEnumerable<PlannedKey> TickedOf(BulkPlan plan) => OfferedOf(plan).Where(row => !_rows.Contains(NameOf(plan, row)));

    public void Remember(BulkPlan plan, HashSet<PlannedKey> ticked)
    {
        foreach (PlannedKey row in OfferedOf(plan))
        {
            _ = ticked.Contains(row) ? _rows.Remove(NameOf(plan, row)) : _rows.Add(NameOf(plan, row));
        }
    }

    /// <summary>A restore is meant to be exact, and the rows of a finish were ticked before.</summary>
    public static bool TicksInvalidValues(BulkPlan plan) => plan.IsRestore || plan.FirstRevision is not null;

    private static IEnumerable<PlannedKey> OfferedOf(BulkPlan plan) =>
        plan.IsChoice ? [] : plan.Writes.Where(row => row.Breaks is null || TicksInvalidValues(plan));

    // A copy is named by its source, which stays when the user corrects the target folder.
    private static (RunKind Kind, string Key) NameOf(BulkPlan plan, PlannedKey row) => (plan.Kind, KeyText.Whole(row.Source ?? row.Key));
}
