using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>The words for runs and for the rows of their plans.</summary>
internal static class PlanWords
{
    /// <summary>The action on a button: "Delete".</summary>
    public static string Verb(RunKind kind) => kind switch
    {
        RunKind.Undo => nameof(RunKind.Restore),
        RunKind.Replace => "Replace in",
        _ => kind.ToString(),
    };

    /// <summary>The action in a result: "deleted".</summary>
    public static string Past(RunKind kind) => kind switch
    {
        RunKind.Delete => "deleted",
        RunKind.Copy => "copied",
        RunKind.Move => "moved",
        RunKind.Rename => "renamed",
        RunKind.Promote => "promoted",
        RunKind.Import => "imported",
        RunKind.Replace => "changed",
        _ => "restored",
    };

    /// <summary>For <see cref="BulkPlan.HasHiddenKeys"/>. It gives neither their names nor their number.</summary>
    public static string HiddenKeys(BulkPlan plan) => plan.IsRestore
        ? "This undo is partial: keys that you may not read were changed too, and it leaves them alone. A user who may read them can undo the rest."
        : "Keys that you may not read are neither searched nor changed.";

    /// <summary>What a run does to a key, or has done to it.</summary>
    public static string Action(BulkPlan plan, PlannedChange change, bool isDone) => change switch
    {
        PlannedChange.Deleted when !isDone => plan.IsChoice ? "only in the target" : "to delete",
        PlannedChange.Changed when !isDone => plan.IsRestore ? "to restore" : "to change",
        PlannedChange.Changed when plan.IsRestore => "restored",
        PlannedChange.New when plan.IsRestore => isDone ? "created again" : "to create again",
        PlannedChange.Kept => "exists, kept",
        PlannedChange.LeaseEnded => "left out: lease has ended",
        PlannedChange.LockReleased => "left out: released lock",
        PlannedChange.ChangedSince => "left alone: changed since",
        PlannedChange.OnlyCopy => "kept: the only copy",
        PlannedChange.Leased => "left alone: has a lease",
        PlannedChange.Forbidden => "not allowed",
        _ => change.ToString().ToLowerInvariant(),
    };

    /// <summary>The colour of a row's tag.</summary>
    public static string Tone(PlannedChange change) => change switch
    {
        PlannedChange.New => "tag--good",
        PlannedChange.Changed => "tag--warn",
        PlannedChange.Deleted => "tag--bad",
        _ => "",
    };
}
