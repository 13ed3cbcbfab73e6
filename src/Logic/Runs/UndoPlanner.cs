using System.Security.Cryptography;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>
/// Plans to take back a run or a transaction. Keys that were changed afterwards are left alone, and so are <see cref="OnlyCopies"/>.
/// Reads with the rights of the user, and writes nothing.
/// </summary>
/// <param name="keys">Reads values with their secrets, of which only hashes are kept.</param>
internal sealed class UndoPlanner(IKeyValueService keys, ILeaseService leases, KeyRules rules)
{
    private static readonly EtcdError Compacted = new(
        StatusCode.OutOfRange, "The values before this change have been compacted. Restore the folder from a backup.");

    /// <summary>A move changes two keys for each one that it moves.</summary>
    private int MostChanges => 2 * rules.MostKeys;

    /// <summary>Each page visits all keys, so small pages would make the time grow with the square of their number.</summary>
    private int PageSize => Math.Min(MostChanges, ChangesQuery.MaxLimit);

    /// <summary>Plans from the history, with those changes of the run that the user may read.</summary>
    /// <exception cref="EtcdException">The run is unknown or compacted.</exception>
    public async Task<BulkPlan> PlanAsync(RunMark run, IChangeLogService log, CallContext call)
    {
        ChangesQuery since = new(default, PageSize) { FromRevision = run.Revision + 1 };
        (List<RecordedChange> changes, bool hasHidden) =
            await ListAsync(since with { Origin = new OriginFilter(Client: run.Word), DetectsHiddenChanges = true }, log, call);
        if (changes is not [.., { Origin: { } first }])
        {
            throw new EtcdException(StatusCode.NotFound, "The history has no change of this bulk operation that you may read.");
        }

        // Clients choose their names, so another user can repeat a mark. The run's own user may have finished it from another address.
        changes.RemoveAll(change => change.Origin?.User != first.User);

        // A copy whose source was deleted afterwards has become a move. Copies keep the last part of their names.
        List<RecordedChange> deletions = [];
        if (run.Kind is RunKind.Copy or RunKind.Promote)
        {
            HashSet<string> names = [.. changes.Where(change => change.Kind != ChangeKind.Deleted).Select(LastPartOf)];
            (deletions, _) = await ListAsync(
                since with { Kind = ChangeKind.Deleted }, log, call, other => names.Contains(LastPartOf(other)) && RunMark.Of(other.Origin) != run);
        }

        return await PlanAsync(run.Revision, run.Kind, changes, deletions, call) with
        {
            HasHiddenKeys = hasHidden,
            UndoneChange = first,
            UndoneRevision = changes[0].Place.Revision,
            Action = new RunAction { UndoRun = run.ToString() },
        };
    }

    /// <summary>Plans from the changes that a run has reported, where the history has no marks.</summary>
    /// <exception cref="EtcdException">The keys cannot be read, or the values before the run are compacted.</exception>
    public async Task<BulkPlan> PlanAsync(RunMark run, IEnumerable<RecordedChange> changes, CallContext call) =>
        await PlanAsync(run.Revision, run.Kind, changes, [], call) with { Action = new RunAction { UndoRun = run.ToString() } };

    /// <summary>Plans to take back what one transaction did, in all folders.</summary>
    /// <exception cref="EtcdException">The keys cannot be read, or the values before the transaction are compacted.</exception>
    public async Task<BulkPlan> PlanAsync(long revision, IChangeLogService log, CallContext call)
    {
        ChangesQuery query = new(default, PageSize) { FromRevision = revision, ToRevision = revision, DetectsHiddenChanges = true };
        (List<RecordedChange> changes, bool hasHidden) = await ListAsync(query, log, call);
        return await PlanAsync(Math.Max(1, revision - 1), kind: null, changes, [], call) with
        {
            Kind = RunKind.Restore,
            HasHiddenKeys = hasHidden,
            UndoneChange = changes.FirstOrDefault()?.Origin,
            Action = new RunAction { UndoChange = RunIntents.At([], revision) },
        };
    }

    private static KeyState StateOf(KeyValue kv) => new(kv.ModRevision, Convert.ToBase64String(SHA256.HashData(kv.Value.Span)), kv.Lease);

    private static string LastPartOf(RecordedChange change) => KeyText.Format(change.Key.Span[(change.Key.Span.LastIndexOf((byte)'/') + 1)..]);

    private async Task<(List<RecordedChange> Changes, bool HasHidden)> ListAsync(
        ChangesQuery query, IChangeLogService log, CallContext call, Func<RecordedChange, bool>? isWanted = null)
    {
        List<RecordedChange> changes = [];
        bool hasHidden = false;
        do
        {
            ChangeListPage page = await log.ListAsync(query, call);
            if (page.CompactRevision >= query.FromRevision)
            {
                throw new EtcdException(Compacted);
            }

            changes.AddRange(page.Changes.Where(change => isWanted?.Invoke(change) != false));
            if (changes.Count > MostChanges)
            {
                throw new EtcdException(
                    StatusCode.InvalidArgument,
                    $"This undo would have to read more than {Units.Count(MostChanges)} changes. Restore its folders one by one.");
            }

            hasHidden |= page.HasHiddenChanges;
            query = query with { Before = page.Next, DetectsHiddenChanges = false };
        }
        while (query.Before is not null);

        return (changes, hasHidden);
    }

    /// <param name="revision">The revision whose values come back.</param>
    /// <param name="kind">The kind of the undone run; null for a transaction.</param>
    /// <param name="deletions">Deletions that are not undone.</param>
    private async Task<BulkPlan> PlanAsync(
        long revision, RunKind? kind, IEnumerable<RecordedChange> changes, List<RecordedChange> deletions, CallContext call)
    {
        RecordedChange[] ordered = [.. changes.OrderByDescending(change => change.Place).DistinctBy(change => Convert.ToBase64String(change.Key.Span))];
        Array.Sort(ordered, static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        byte[][] names = [.. ordered.Select(change => change.Key.ToArray())];
        try
        {
            KeyReader reader = new(keys);
            KeyReader past = new(keys, revision);
            List<KeyState?> current = await reader.ReadAsync(names, StateOf, call);
            List<KeyState?> earlier = await past.ReadAsync(names, StateOf, call);
            IReadOnlyList<PlannedKey> planned = await new EarlierVersions(keys, leases).AddToAsync(
                [.. ordered.Select((change, i) => Plan(change, names[i], earlier[i], current[i]))], revision, call);

            byte[][] deleted = [.. deletions.Select(deletion => deletion.Key.ToArray())];
            IEnumerable<string> lostValues = (await past.ReadAsync(deleted, StateOf, call)).Zip(await reader.ReadAsync(deleted, StateOf, call))
                .Where(key => key.First is not null && key.First.Digest != key.Second?.Digest)
                .Select(key => key.First!.Digest);
            UndoneKey[] undone = [.. planned.Select((key, i) => new UndoneKey(key, ordered[i], earlier[i]?.Digest, current[i]?.Digest))];
            PlannedKey[] safeKeys = OnlyCopies.Protect(undone, lostValues, kind);
            return new BulkPlan(RunKind.Undo, reader.Revision, safeKeys) { RestoredRevision = revision };
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new EtcdException(Compacted);
        }
    }

    private PlannedKey Plan(RecordedChange change, byte[] name, KeyState? earlier, KeyState? current)
    {
        PlannedKey key = new(name, ChangeOf(change, name, earlier, current), current?.ModRevision ?? 0, 0) { CurrentLease = current?.Lease ?? 0 };

        // A masked key is not deleted either, because the page cannot tell whether its value is the only copy.
        return key.ForbiddenUnless(key.Change is PlannedChange.Unchanged or PlannedChange.ChangedSince || rules.MayPut(name));
    }

    private PlannedChange ChangeOf(RecordedChange change, byte[] key, KeyState? earlier, KeyState? current)
    {
        KeyState? before = change.Kind == ChangeKind.Created ? null : earlier;
        long leftRevision = change.Kind == ChangeKind.Deleted ? 0 : change.Place.Revision;
        if ((current?.ModRevision ?? 0) != leftRevision)
        {
            // The values of a masked key always look equal.
            bool isUndone = before?.Digest == current?.Digest && (before is null || !rules.IsMasked(key));
            return isUndone ? PlannedChange.Unchanged : PlannedChange.ChangedSince;
        }

        return (before, current) switch
        {
            (null, null) => PlannedChange.Unchanged,
            (null, _) => PlannedChange.Deleted,
            (_, null) => PlannedChange.New,
            _ => PlannedChange.Changed,
        };
    }

    private sealed record KeyState(long ModRevision, string Digest, long Lease);
}
