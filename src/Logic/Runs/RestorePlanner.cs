using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Plans to restore all keys below a prefix to an earlier revision. Reads with the rights of the user, and writes nothing.</summary>
internal sealed class RestorePlanner(IKeyValueService keys, IKeyBrowserService browser, ILeaseService leases, KeyRules rules)
{
    private const int PageSize = 1000;

    /// <exception cref="EtcdException">The revision is compacted, or the keys cannot be read.</exception>
    public async Task<BulkPlan> PlanAsync(RunRequest.RestoreHistory request, CallContext call)
    {
        (byte[] prefix, long revision, bool replacesAll) = request;
        EarlierVersions versions = new(keys, leases);
        List<PlannedKey> plannedKeys = [];
        byte[]? cursor = null;
        long currentRevision = 0;
        try
        {
            if (!replacesAll)
            {
                await RequireKeysAsync(prefix, revision, call);
            }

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

            IReadOnlyList<PlannedKey> differing = await versions.LeaveOutEqualAsync(plannedKeys, revision, currentRevision, rules.IsMasked, call);
            return new BulkPlan(RunKind.Restore, currentRevision, await versions.AddToAsync(differing, revision, call))
            {
                RestoredRevision = revision,
                Action = new RunAction { Restore = RunIntents.At(prefix, revision) },
            };
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new EtcdException(RunService.CompactedRevision);
        }
    }

    /// <summary>Restoring an empty state would delete the folder, and the likely cause is a wrong name or time.</summary>
    private async Task RequireKeysAsync(byte[] prefix, long revision, CallContext call)
    {
        RangeRequest range = new()
        {
            Key = prefix.Length == 0 ? ByteString.CopyFrom(0) : ByteString.CopyFrom(prefix),
            RangeEnd = ByteString.CopyFrom(KeyRange.EndOfPrefix(prefix)),
            Revision = revision,
            CountOnly = true,
        };
        if ((await keys.RangeAsync(range, call)).Count == 0)
        {
            string place = prefix.Length == 0 ? "The store" : $"'{KeyText.Format(prefix)}'";
            throw new EtcdException(new EtcdError(StatusCode.NotFound, "The folder had no keys at that revision.")
            {
                Detail = $"{place} had no keys at revision {revision}, so nothing was restored. Check the name and the time. "
                    + RunService.ReplaceAllAdvice,
            });
        }
    }

    /// <summary>Plans to reverse the change that a key had since the restored revision.</summary>
    private PlannedKey Plan(KeyChange change)
    {
        PlannedChange reversal = change.Kind switch
        {
            KeyChangeKind.Added => PlannedChange.Deleted,
            KeyChangeKind.Removed => PlannedChange.New,
            _ => PlannedChange.Changed,
        };

        // A masked key is not deleted either: it may be the only copy of a value whose earlier key cannot be written.
        return new PlannedKey(change.Key, reversal, change.ToRevision, 0).ForbiddenUnless(rules.MayPut(change.Key));
    }
}
