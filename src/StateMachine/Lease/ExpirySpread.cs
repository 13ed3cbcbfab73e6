namespace WebEtcd.StateMachine.Lease;

/// <summary>
/// Spreads expiries over time. After a change of leader, leases that were granted over hours would all expire at the same moment,
/// and each revocation costs a log entry.
/// </summary>
internal static class ExpirySpread
{
    private const long WindowMs = 1000;

    /// <summary>Delays leases so that at most <paramref name="maxPerSecond"/> end in any window of one second.</summary>
    public static void Apply(IEnumerable<LeaseEntry> leases, int maxPerSecond)
    {
        LeaseEntry[] sorted = [.. leases];
        if (sorted.Length <= maxPerSecond)
        {
            return;
        }

        // The ID makes the order the same on every run.
        Array.Sort(sorted, static (left, right) => (left.PromisedMs, left.Id).CompareTo((right.PromisedMs, right.Id)));
        for (int i = maxPerSecond; i < sorted.Length; i++)
        {
            sorted[i].DelayedUntilMs = sorted[i - maxPerSecond].ExpiryMs + WindowMs;
        }
    }
}
