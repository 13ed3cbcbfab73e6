using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Restore;

/// <summary>Plans to restore all keys below a prefix to an earlier revision, or only the keys of one transaction. Reads with the rights of the user, and writes nothing.</summary>
internal sealed class RestorePlanner(
    IKeyBrowserService browser,
    IChangeLogService changes,
    EarlierVersions versions,
    TimeProvider time,
    KeyRules rules,
    LocalTime localTime)
{
    public const int MostKeys = BackupQuery.MaxChangedKeys;
    private const int PageSize = 1000;

    /// <exception cref="EtcdException">The address is invalid, or the keys cannot be read.</exception>
    public async Task<BulkPlan> PlanAsync(RestoreAddress address, CallContext call)
    {
        try
        {
            byte[] prefix = KeyText.TryParse(address.Prefix, out string? problem) ?? throw new EtcdException(StatusCode.InvalidArgument, problem!);
            byte[] restoredPrefix = address.IsAnyPrefix ? prefix : KeyFolder.Of(prefix);
            BulkPlan plan = address.Undo > 0
                ? await UndoAsync(prefix, address.Undo, call)
                : await RestoreAsync(restoredPrefix, await changes.FindRevisionAsync(address.AsOf, time.GetUtcNow(), call, moment => localTime.Clock(moment, time.GetUtcNow())), call);
            return plan.With(await versions.AddToAsync(plan.Keys, plan.RestoredRevision ?? 0, call));
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new EtcdException(StatusCode.OutOfRange, "This revision has been compacted. Choose a later one, or a backup.");
        }
    }

    private async Task<BulkPlan> RestoreAsync(byte[] prefix, long revision, CallContext call)
    {
        List<PlannedKey> plannedKeys = [];
        byte[]? cursor = null;
        long currentRevision = 0;
        do
        {
            RevisionDiffPage page = await browser.CompareAsync(new RevisionDiffQuery(prefix, revision, currentRevision, cursor, PageSize), call);
            plannedKeys.AddRange(page.Changes.Select(Plan));
            (cursor, currentRevision) = (page.NextCursor, page.To);
            if (plannedKeys.Count > MostKeys)
            {
                throw new EtcdException(StatusCode.InvalidArgument, $"More than {MostKeys} keys have changed since then. Restore their subfolders one by one.");
            }
        }
        while (cursor is not null);

        return new BulkPlan(RunKind.Restore, currentRevision, plannedKeys) { RestoredRevision = revision };
    }

    private async Task<BulkPlan> UndoAsync(byte[] prefix, long undoneRevision, CallContext call)
    {
        List<ReadOnlyMemory<byte>> changedKeys = [];
        ChangeOrigin? origin = null;
        ChangePlace? next = null;
        do
        {
            ChangeListPage page = await changes.ListAsync(
                new ChangesQuery(prefix, PageSize) { FromRevision = undoneRevision, ToRevision = undoneRevision, Before = next }, call);
            changedKeys.AddRange(page.Changes.Select(static change => change.Key));
            origin ??= page.Changes is [{ } first, ..] ? first.Origin : null;
            next = page.Next;
            if (changedKeys.Count > MostKeys)
            {
                throw new EtcdException(StatusCode.InvalidArgument, $"This change has more than {MostKeys} keys. Restore their folders one by one.");
            }
        }
        while (next is not null);

        List<PlannedKey> plannedKeys = [];
        long currentRevision = 0;
        foreach (ReadOnlyMemory<byte> changedKey in changedKeys)
        {
            // The query takes a prefix. Among the keys with this prefix, the key itself comes first.
            RevisionDiffPage difference = await browser.CompareAsync(new RevisionDiffQuery(changedKey, undoneRevision - 1, currentRevision, null, 1), call);
            plannedKeys.AddRange(difference.Changes.Where(key => changedKey.Span.SequenceEqual(key.Key)).Select(Plan));
            currentRevision = difference.To;
        }

        plannedKeys.Sort(static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        return new BulkPlan(RunKind.Restore, currentRevision, plannedKeys) { RestoredRevision = undoneRevision - 1, UndoneChange = origin };
    }

    /// <summary>Plans to reverse the change that a key had since the restored revision.</summary>
    private PlannedKey Plan(KeyChange change) => new(
        change.Key,
        change.Kind switch
        {
            KeyChangeKind.Added => rules.MayDelete(change.Key) ? PlannedChange.Deleted : PlannedChange.Forbidden,
            _ when !rules.MayPut(change.Key) => PlannedChange.Forbidden,
            KeyChangeKind.Removed => PlannedChange.New,
            _ => PlannedChange.Changed,
        },
        change.ToRevision,
        0);
}
