using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Logic.Runs.RunRequest;

namespace WebEtcd.Logic.Runs;

/// <summary>What a kind of run does with the keys that have a lease now. Such a key belongs to a running program.</summary>
internal enum LeaseRule
{
    /// <summary>Every key is written as planned.</summary>
    None,

    /// <summary>The keys of locks and elections stay.</summary>
    SpareLocks,

    /// <summary>All of them stay, because their programs would not register again.</summary>
    SpareAll,

    /// <summary>Locks stay, and so do the keys that the file lacks. A key of the file loses its lease, which would delete it.</summary>
    Prune,
}

/// <summary>The rules of one kind of run, which are the same at every entrance.</summary>
/// <param name="RefusesInvalid">A caller who sees no plan must say what happens to values that would become invalid.</param>
internal sealed record RunRules(LeaseRule Leases, bool RefusesInvalid)
{
    public static RunRules Of(RunRequest request) => request switch
    {
        Delete => new(LeaseRule.None, RefusesInvalid: false),
        Copy or Promote or Import or CompareFile or Replace => new(LeaseRule.SpareLocks, RefusesInvalid: true),
        Prune => new(LeaseRule.Prune, RefusesInvalid: true),

        // An earlier state is meant to come back exactly.
        RestoreHistory or RestoreBackup => new(LeaseRule.SpareAll, RefusesInvalid: false),
        UndoRevision or UndoRun => new(LeaseRule.SpareLocks, RefusesInvalid: false),

        // The rest is planned by the rules of the original request, and its values were accepted then.
        Finish => new(LeaseRule.None, RefusesInvalid: false),
    };

    /// <summary>Applies <see cref="Leases"/>. A run compares the revision of each key, so it also skips one that gets a lease later.</summary>
    public async Task<BulkPlan> ApplyToLeasesAsync(BulkPlan plan, IKeyValueService keys, KeyRules rights, CallContext call)
    {
        if (Leases == LeaseRule.None)
        {
            return plan;
        }

        IEnumerable<PlannedKey> planned = Leases == LeaseRule.SpareAll ? await ReadLeasesAsync(plan, keys, call) : plan.Keys;
        return plan.With([.. planned.Select(key => Apply(key, plan, rights))]);
    }

    /// <summary>A comparison with the history or a backup does not give the current leases.</summary>
    private static async Task<IEnumerable<PlannedKey>> ReadLeasesAsync(BulkPlan plan, IKeyValueService keys, CallContext call)
    {
        byte[][] existing = [.. plan.Keys.Where(static key => key.ModRevision > 0).Select(static key => key.Key)];
        Queue<KeyValue?> current = new(await new KeyReader(keys, plan.Revision).ReadAsync(existing, static kv => kv, call, keysOnly: true));
        return [.. plan.Keys.Select(key =>
            key.ModRevision > 0 && current.Dequeue() is { Lease: not 0 } now ? key with { CurrentLease = now.Lease } : key)];
    }

    private PlannedKey Apply(PlannedKey key, BulkPlan plan, KeyRules rights)
    {
        bool becomesLock = QueueKey.TryName(key.Key, key.Lease ?? 0, out _);
        if (becomesLock && key.CurrentLease == 0)
        {
            // It has no lease now, so leaving it alone makes the run partial.
            return key with { Change = PlannedChange.LockReleased, Intended = null, Needs = null };
        }

        bool isLock = becomesLock || QueueKey.TryName(key.Key, key.CurrentLease, out _) || QueueKey.TryName(key.Source, key.SourceLease, out _);
        PlannedKey Spared() => key with { Change = PlannedChange.Leased, Intended = null, Needs = null, IsLock = isLock };

        if (key.CurrentLease != 0 && Leases is LeaseRule.SpareAll or LeaseRule.Prune)
        {
            return Leases == LeaseRule.SpareAll || isLock || key.Value is null
                ? Spared()
                : (key with { Change = PlannedChange.Changed, Lease = 0 }).ForbiddenUnless(rights.MayPut(key.Key));
        }

        bool staysAnyway = key.Change == PlannedChange.Unchanged && !plan.Removes;
        return isLock && !staysAnyway ? Spared() : key;
    }
}
