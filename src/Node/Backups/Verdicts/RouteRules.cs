using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Verdicts;

internal enum RouteKind
{
    /// <summary>No file of the wanted plan is known to be unusable.</summary>
    Direct,

    /// <summary>Other files give the same state.</summary>
    Detour,

    /// <summary>No files lead to the state now, but a file that was not read may lead further than the others.</summary>
    Unread,

    /// <summary>No files lead to the state, and reading again cannot change that.</summary>
    Blocked,
}

/// <summary>How far the files of a chain lead towards a wanted state.</summary>
/// <param name="Plan">The plan for the wanted state, or else for the last state before it; null if no state can be reached.</param>
/// <param name="Obstacles">The files that keep the wanted state out of reach, the most hopeful first.</param>
internal sealed record RestoreRoute(RouteKind Kind, RestorePlan? Plan, IReadOnlyList<FileVerdict> Obstacles)
{
    public bool ReachesTarget => Kind is RouteKind.Direct or RouteKind.Detour;
}

/// <summary>Plans from the verdicts on files, for a restore, <c>snapshot list</c> and <c>doctor</c>. Pure.</summary>
internal static class RouteRules
{
    /// <param name="wanted">The plan by the names of the files.</param>
    /// <param name="verdictOf">Returns null for a file that has not been read, which counts by its name.</param>
    public static RestoreRoute Choose(BackupChain chain, RestorePlan wanted, Func<ChainFile, FileVerdict?> verdictOf)
    {
        bool IsUnusable(ChainFile file) => verdictOf(file) is { Kind: not Verdict.Intact };
        bool IsLost(ChainFile file) => verdictOf(file) is { IsLost: true };

        if (!wanted.Files.Any(IsUnusable))
        {
            return new RestoreRoute(RouteKind.Direct, wanted, []);
        }

        if (wanted.Without(chain, IsUnusable) is { } detour)
        {
            return new RestoreRoute(RouteKind.Detour, detour, []);
        }

        RestorePlan? reached = FindLastPlan(chain, wanted, IsUnusable);
        RestorePlan? hoped = wanted.Without(chain, IsLost) ?? FindLastPlan(chain, wanted, IsLost);
        bool mayLeadFurther = hoped is not null && (reached is null || hoped.End.Index > reached.End.Index);
        IEnumerable<ChainFile> unread = mayLeadFurther ? hoped!.Files.Where(IsUnusable) : [];
        IEnumerable<ChainFile> lost = wanted.Files.Union(chain.Files.Where(file => file.From.Index <= wanted.End.Index))
            .Where(file => IsLost(file) && (reached is null || file.To.Index > reached.End.Index));
        FileVerdict[] obstacles = [.. unread.Concat(lost).Concat(wanted.Files.Where(IsUnusable).Take(1)).Distinct().Select(file => verdictOf(file)!)];
        return new RestoreRoute(obstacles[0].Kind == Verdict.NotRead ? RouteKind.Unread : RouteKind.Blocked, reached, obstacles);
    }

    private static RestorePlan? FindLastPlan(BackupChain chain, RestorePlan wanted, Predicate<ChainFile> isUnusable)
    {
        // No state after the wanted one is offered. But if two timelines have written to a chain, an earlier state may have a higher revision than its end.
        BackupPosition end = chain.Periods[^1].End;
        bool wantsEnd = (wanted.Revision, wanted.MaxIndex) == (end.Revision, end.Index);

        // A restore finds its moment by the names, and these leave out the very first backup of some chains.
        CoveredPeriod? period = chain.PeriodsWithout(isUnusable)
            .Where(period => period.End.Index >= chain.Periods[0].Start.Index)
            .LastOrDefault(period => wantsEnd || (period.End.Revision <= wanted.Revision && period.End.Index <= wanted.End.Index));
        return period is null ? null : RestorePlan.ToEndOf(period);
    }
}
