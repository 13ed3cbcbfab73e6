using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Runs;

/// <summary>What happens to valid values that would become invalid.</summary>
internal enum InvalidChoice
{
    Keep,
    Write,
}

/// <summary>
/// A page runs the plan that its user has seen, but a REST request makes its plan anew. These conditions stand in for the user's look at it.
/// </summary>
internal sealed record RunConditions(bool IsDryRun)
{
    private const int ChangesPerPage = 10_000;

    /// <summary>No key of the run may have changed after this revision; null for no condition.</summary>
    public long? UnchangedSince { get; init; }

    /// <summary>Null if such a value stops the run.</summary>
    public InvalidChoice? Invalid { get; init; }

    /// <summary>A prune may write the keys of its file without the leases that they have now.</summary>
    public bool RemovesLeases { get; init; }

    /// <summary>Returns the plan to run, or to show.</summary>
    /// <exception cref="RunRefusedException">A condition fails.</exception>
    public async Task<BulkPlan> CheckAsync(BulkPlan plan, RunRules rules, IChangeLogService history, CallContext call)
    {
        if (Invalid == InvalidChoice.Keep)
        {
            plan = plan.With([.. plan.Keys.Select(KeepIfInvalid)]);
        }

        if (UnchangedSince is { } since && await FindChangedAsync(plan.AsPermitted(), since, history, call) is { Length: > 0 } changed)
        {
            throw new RunRefusedException(new RunRefusal.Changed(since, changed));
        }

        if (IsDryRun)
        {
            return plan;
        }

        if (rules.Leases == LeaseRule.Prune && !RemovesLeases
            && plan.Keys.Where(static key => key is { CurrentLease: not 0, Value: not null }).ToArray() is { Length: > 0 } leased)
        {
            throw new RunRefusedException(new RunRefusal.HasLease(leased));
        }

        return rules.RefusesInvalid && Invalid is null && plan.Writes.FirstOrDefault(static key => key.Breaks is not null) is { } broken
            ? throw new RunRefusedException(new RunRefusal.BecomesInvalid(broken))
            : plan;
    }

    private static PlannedKey KeepIfInvalid(PlannedKey key) => key switch
    {
        { IsPut: true, Breaks: not null } => key with { Change = PlannedChange.Kept },
        { Change: PlannedChange.Forbidden, Breaks: not null } => key with { Intended = PlannedChange.Kept },
        _ => key,
    };

    /// <summary>An existing key has the revision of its last change. A deleted one has none, so only keys to create need the history.</summary>
    private static async Task<PlannedKey[]> FindChangedAsync(BulkPlan plan, long since, IChangeLogService history, CallContext call)
    {
        // The plan of a file without keys has read nothing.
        if (since > plan.Revision && plan.Revision > 0)
        {
            throw new RunRefusedException(new RunRefusal.FutureRevision(since, plan.Revision));
        }

        // No key can have been deleted since the revision of the plan itself.
        byte[][] created = since == plan.Revision ? [] : [.. plan.Writes.Where(static key => key.ModRevision == 0).Select(static key => key.Key)];
        HashSet<byte[]> deleted = created.Length == 0 ? [] : await FindDeletedAsync(created, since, history, call);
        return [.. plan.Writes.Where(key => key.ModRevision > since || deleted.Contains(key.Key))];
    }

    /// <exception cref="EtcdException">The history cannot be read.</exception>
    private static async Task<HashSet<byte[]>> FindDeletedAsync(byte[][] names, long since, IChangeLogService history, CallContext call)
    {
        var order = Comparer<byte[]>.Create(static (left, right) => left.AsSpan().SequenceCompareTo(right));
        Array.Sort(names, order);
        ChangesQuery query = new(names[0].AsMemory(0, names[0].AsSpan().CommonPrefixLength(names[^1])), ChangesPerPage)
        {
            FirstKey = names[0],
            EndKey = (byte[])[.. names[^1], 0],
            FromRevision = since + 1,
            Kind = Shared.Values.ChangeKind.Deleted,
            OnlyNewestOfKeys = true,
        };
        HashSet<byte[]> deleted = [];
        do
        {
            ChangeListPage page = await history.ListAsync(query, call);
            if (page.CompactRevision > since)
            {
                throw new RunRefusedException(new RunRefusal.Compacted(since, names[0]));
            }

            deleted.UnionWith(page.Changes.Select(change => Array.BinarySearch(names, change.Key.ToArray(), order))
                .Where(static index => index >= 0).Select(index => names[index]));
            query = query with { Before = page.Next };
        }
        while (query.Before is not null);

        return deleted;
    }
}

/// <summary>Why a plan fails its <see cref="RunConditions"/>. Nothing was written.</summary>
internal closed record RunRefusal
{
    public sealed record Changed(long Since, IReadOnlyList<PlannedKey> Keys) : RunRefusal;

    public sealed record FutureRevision(long Since, long Revision) : RunRefusal;

    /// <summary>The history no longer shows whether a key to create was deleted.</summary>
    public sealed record Compacted(long Since, byte[] Key) : RunRefusal;

    public sealed record HasLease(IReadOnlyList<PlannedKey> Keys) : RunRefusal;

    public sealed record BecomesInvalid(PlannedKey Key) : RunRefusal;
}

internal sealed class RunRefusedException(RunRefusal refusal) : Exception(refusal.GetType().Name)
{
    public RunRefusal Refusal => refusal;
}
