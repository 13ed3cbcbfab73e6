namespace WebEtcd.Logic.Runs;

/// <summary>Whether a run did all that was asked, for the notice of a page and for the REST API.</summary>
internal closed record RunVerdict
{
    /// <param name="plan">Without the rows that the user has unticked.</param>
    /// <param name="run">It has ended; null for the forecast of a dry run.</param>
    public static RunVerdict Of(BulkPlan plan, BulkRunner? run)
    {
        // A ticked key also stays if the key that it needs is not written.
        int left = plan.Keys.Count(key => plan.IsWritten(key) || IsMissed(plan, key.Change)) - plan.Writes.Count + (plan.Search?.Binary.Count ?? 0);
        bool isWritten = run is null || (run.Progress.Done == run.Progress.Total && run.NewKeys.Count == 0);
        bool isRead = !plan.HasHiddenKeys && plan.Search is not { MaskedKeys: > 0 };
        return left == 0 && isWritten && isRead ? new Complete() : new Partial(left, run?.Progress.Skipped ?? 0);
    }

    /// <summary>Whether the plan leaves a key with this change alone, so that it does not end as asked.</summary>
    public static bool IsMissed(BulkPlan plan, PlannedChange change) => change switch
    {
        PlannedChange.New or PlannedChange.Changed or PlannedChange.Deleted or PlannedChange.Unchanged => false,

        // These stay by the user's choice, or by the rule for leases. But a move then leaves their sources.
        PlannedChange.Kept or PlannedChange.Leased => plan.Removes,

        // A choice asks only for its ticked rows.
        _ => !plan.IsChoice,
    };

    public sealed record Complete : RunVerdict;

    /// <summary>Both counts are 0 if keys could not be read, were created meanwhile, or were not reached.</summary>
    /// <param name="Left">The listed keys that the plan leaves alone.</param>
    /// <param name="Skipped">The keys that have changed since the plan was made.</param>
    public sealed record Partial(int Left, int Skipped) : RunVerdict;
}
