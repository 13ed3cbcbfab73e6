using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>Words a <see cref="RestoreRoute"/> that does not reach its target.</summary>
internal static class RouteText
{
    /// <summary>Names a file that cannot be used, and says to try again if that may help.</summary>
    public static string Explain(FileVerdict verdict) => verdict.Kind == Verdict.NotRead ? $"{verdict.Problem} Try again." : verdict.Problem;

    /// <summary>Names the first obstacle of each kind, and then the last state that can be reached.</summary>
    public static string Explain(RestoreRoute route, long wantedRevision)
    {
        if (route.Obstacles[0] is ({ IsWrongLink: true } or { Kind: Verdict.OtherKey }) and var first)
        {
            return first.Problem;
        }

        long revision = route.Plan?.End.Revision ?? 0;
        string lack = (wantedRevision - revision) switch
        {
            <= 0 => "later changes of leases and users",
            1 => $"revision {wantedRevision}",
            _ => $"revisions {revision + 1} to {wantedRevision}",
        };
        IEnumerable<string> obstacles = route.Obstacles.DistinctBy(verdict => verdict.Kind).Select(Explain);
        return $"{string.Join(' ', obstacles)} {DescribeLastState(route.Plan?.End, lack)}";
    }

    /// <param name="end">Null if no state can be reached.</param>
    public static string DescribeLastState(BackupPosition? end, string lack) => end is null
        ? "The other files of the chain reach no earlier state."
        : $"The last state that the other files reach is --at {end.Revision}@{end.Index}, of {BackupPosition.TextOf(end.TimeMs)}, which lacks {lack}.";
}
