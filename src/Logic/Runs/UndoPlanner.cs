using System.Security.Cryptography;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Plans to take back a whole run. Keys that were changed after the run are left alone. Reads with the rights of the user, and writes nothing.</summary>
/// <param name="keys">Reads values with their secrets, of which only hashes are kept.</param>
internal sealed class UndoPlanner(IKeyValueService keys, ILeaseService leases, KeyRules rules)
{
    private const int PageSize = 1000;

    // A move changes two keys for each one that it moves.
    private const int MaxChanges = 2 * BackupQuery.MaxChangedKeys;

    private static readonly EtcdError Compacted = new(StatusCode.OutOfRange, "The values before this run have been compacted. Restore the folder from a backup.");

    /// <summary>Plans from the history, with those changes of the run that the user may read.</summary>
    /// <exception cref="EtcdException">The run is unknown or compacted.</exception>
    public async Task<BulkPlan> PlanAsync(RunMark run, IChangeLogService log, CallContext call)
    {
        List<RecordedChange> changes = [];
        ChangesQuery query = new(default, PageSize) { FromRevision = run.Revision + 1, Origin = new OriginFilter(Client: run.Word) };
        do
        {
            ChangeListPage page = await log.ListAsync(query, call);
            if (page.CompactRevision > run.Revision)
            {
                throw new EtcdException(Compacted);
            }

            changes.AddRange(page.Changes);
            if (changes.Count > MaxChanges)
            {
                throw new EtcdException(StatusCode.InvalidArgument, $"This run has more than {MaxChanges} changes. Restore its folders one by one.");
            }

            query = query with { Before = page.Next };
        }
        while (query.Before is not null);

        if (changes is not [.., { Origin: { } first }])
        {
            throw new EtcdException(StatusCode.NotFound, "The history has no change of this run that you may read.");
        }

        // Clients choose their names, so another one can repeat a mark that it has seen.
        IEnumerable<RecordedChange> own = changes.Where(change => change.Origin is { } origin && origin with { TimeMs = first.TimeMs } == first);
        return await PlanAsync(run, own, call) with { UndoneChange = first };
    }

    /// <exception cref="EtcdException">The keys cannot be read, or the values before the run are compacted.</exception>
    public async Task<BulkPlan> PlanAsync(RunMark run, IEnumerable<RecordedChange> changes, CallContext call)
    {
        RecordedChange[] ordered = [.. changes.OrderByDescending(change => change.Place).DistinctBy(change => Convert.ToHexString(change.Key.Span))];
        Array.Sort(ordered, static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        byte[][] names = [.. ordered.Select(change => change.Key.ToArray())];
        try
        {
            KeyReader reader = new(keys);
            List<KeyState?> current = await reader.ReadAsync(names, KeyState.Of, call);
            List<KeyState?> earlier = await new KeyReader(keys, run.Revision).ReadAsync(names, KeyState.Of, call);
            PlannedKey[] plannedKeys =
            [
                .. ordered.Select((change, i) => new PlannedKey(names[i], ChangeOf(change, names[i], earlier[i], current[i]), current[i]?.ModRevision ?? 0, 0)),
            ];
            return new BulkPlan(RunKind.Undo, reader.Revision, await new EarlierVersions(keys, leases).AddToAsync(plannedKeys, run.Revision, call))
            {
                RestoredRevision = run.Revision,
            };
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.Compacted)
        {
            throw new EtcdException(Compacted);
        }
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
            (null, _) => rules.MayDelete(key) ? PlannedChange.Deleted : PlannedChange.Forbidden,
            _ when !rules.MayPut(key) => PlannedChange.Forbidden,
            (_, null) => PlannedChange.New,
            _ => PlannedChange.Changed,
        };
    }

    private sealed record KeyState(long ModRevision, string Digest)
    {
        public static KeyState Of(KeyValue kv) => new(kv.ModRevision, Convert.ToHexString(SHA256.HashData(kv.Value.Span)));
    }
}
