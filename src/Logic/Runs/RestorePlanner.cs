using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Plans to restore all keys below a prefix to an earlier revision. Reads with the rights of the user, and writes nothing.</summary>
internal sealed class RestorePlanner(IKeyBrowserService browser, EarlierVersions versions, KeyRules rules)
{
    public static readonly EtcdError Compacted = new(StatusCode.OutOfRange, "This revision has been compacted. Choose a later one, or a backup.");

    private const int PageSize = 1000;

    /// <exception cref="EtcdException">The revision is compacted, or the keys cannot be read.</exception>
    public async Task<BulkPlan> PlanAsync(byte[] prefix, long revision, CallContext call)
    {
        List<PlannedKey> plannedKeys = [];
        byte[]? cursor = null;
        long currentRevision = 0;
        try
        {
            do
            {
                RevisionDiffPage page = await browser.CompareAsync(new RevisionDiffQuery(prefix, revision, currentRevision, cursor, PageSize), call);
                plannedKeys.AddRange(page.Changes.Select(Plan));
                (cursor, currentRevision) = (page.NextCursor, page.To);
                if (plannedKeys.Count > rules.MostKeys)
                {
                    throw new EtcdException(
                        StatusCode.InvalidArgument,
                        $"More than {Units.Count(rules.MostKeys)} keys have changed since then. Restore their subfolders one by one.");
                }
            }
            while (cursor is not null);

            IReadOnlyList<PlannedKey> differing = await versions.LeaveOutEqualAsync(plannedKeys, revision, currentRevision, call);
            return new BulkPlan(RunKind.Restore, currentRevision, await versions.AddToAsync(differing, revision, call))
            {
                RestoredRevision = revision,
                Action = new RunAction { Restore = RunIntents.At(prefix, revision) },
            };
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new EtcdException(Compacted);
        }
    }

    /// <summary>Leaves the keys alone that have a lease now, because their programs would not register again.</summary>
    public static async Task<BulkPlan> SpareLeasedAsync(IKeyValueService keys, BulkPlan plan, CallContext call)
    {
        List<KeyValue?> current = await new KeyReader(keys, plan.Revision).ReadAsync(
            [.. plan.Keys.Select(key => key.Key)], static kv => new KeyValue { Lease = kv.Lease }, call);
        return plan.With([.. plan.Keys.Zip(current, static (key, now) => now is { Lease: not 0 } ? key with { Change = PlannedChange.Leased } : key)]);
    }

    /// <summary>Plans to reverse the change that a key had since the restored revision.</summary>
    private PlannedKey Plan(KeyChange change) => new(
        change.Key,
        change.Kind switch
        {
            // A masked key is not deleted either: it may be the only copy of a value whose earlier key cannot be written.
            _ when !rules.MayPut(change.Key) => PlannedChange.Forbidden,
            KeyChangeKind.Added => PlannedChange.Deleted,
            KeyChangeKind.Removed => PlannedChange.New,
            _ => PlannedChange.Changed,
        },
        change.ToRevision,
        0);
}
