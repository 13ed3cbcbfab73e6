using System.Security.Cryptography;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Completes the plan of a restore from the history with the sizes and leases of the versions that it writes.</summary>
/// <param name="keys">Reads values with their secrets, of which only the sizes and digests are kept.</param>
internal sealed class EarlierVersions(IKeyValueService keys, ILeaseService leases)
{
    /// <summary>The leader confirms its role for each question, and concurrent questions share a confirmation.</summary>
    private const int ConcurrentQuestions = 64;

    /// <summary>Leaves out keys whose lease has ended, which would never expire, and released locks, which would block others.</summary>
    public async Task<IReadOnlyList<PlannedKey>> AddToAsync(IReadOnlyList<PlannedKey> plannedKeys, long revision, CallContext call)
    {
        PlannedKey[] completed = [.. plannedKeys];
        int[] puts = [.. Enumerable.Range(0, completed.Length).Where(i => completed[i].Change is PlannedChange.New or PlannedChange.Changed)];
        List<EarlierVersion?> versions = await new KeyReader(keys, revision).ReadAsync(
            [.. puts.Select(i => completed[i].Key)], static kv => new EarlierVersion(kv.Value.Length, kv.Lease), call);
        HashSet<long> endedLeases = await FindEndedAsync(leases, versions.Select(static version => version?.Lease ?? 0), call);
        foreach ((int i, EarlierVersion? version) in puts.Zip(versions))
        {
            completed[i] = version is null ? completed[i] : Complete(completed[i], version, endedLeases);
        }

        return completed;
    }

    /// <summary>Leaves out keys that have their earlier value and lease again, so that a repeated restore writes only what is missing.</summary>
    /// <param name="isMasked">The values of masked keys are not compared, so these keys stay.</param>
    public async Task<IReadOnlyList<PlannedKey>> LeaveOutEqualAsync(
        IReadOnlyList<PlannedKey> plannedKeys, long revision, long currentRevision, Func<byte[], bool> isMasked, CallContext call)
    {
        bool MayBeEqual(PlannedKey key) => (key.Intended ?? key.Change) == PlannedChange.Changed && !isMasked(key.Key);
        byte[][] changed = [.. plannedKeys.Where(MayBeEqual).Select(static key => key.Key)];
        List<Content?> earlier = await new KeyReader(keys, revision).ReadAsync(changed, Content.Of, call);
        List<Content?> current = await new KeyReader(keys, currentRevision).ReadAsync(changed, Content.Of, call);
        HashSet<byte[]> equal = [.. changed.Where((_, i) => earlier[i] == current[i])];
        return [.. plannedKeys.Where(key => !equal.Contains(key.Key))];
    }

    /// <summary>Returns the leases that are known to have ended. The id 0, for no lease, is ignored.</summary>
    public static async Task<HashSet<long>> FindEndedAsync(ILeaseService leases, IEnumerable<long> ids, CallContext call)
    {
        HashSet<long> ended = [];
        try
        {
            foreach (long[] chunk in ids.Where(static id => id != 0).Distinct().Chunk(ConcurrentQuestions))
            {
                LeaseTimeToLiveResponse[] responses = await Task.WhenAll(
                    chunk.Select(async id => await leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = id }, call)));
                ended.UnionWith(chunk.Where((_, i) => responses[i].TTL < 0));
            }
        }
        catch (EtcdException)
        {
            // A learner, or a member without a leader, cannot ask. The server still refuses to write a key whose lease has ended.
        }

        return ended;
    }

    private static PlannedKey Complete(PlannedKey planned, EarlierVersion version, HashSet<long> endedLeases)
    {
        if (endedLeases.Contains(version.Lease))
        {
            return planned with { Change = PlannedChange.LeaseEnded };
        }

        return planned.Change == PlannedChange.New && QueueKey.TryName(planned.Key, version.Lease, out _)
            ? planned with { Change = PlannedChange.LockReleased }
            : planned with { ValueBytes = version.ValueBytes, Lease = version.Lease };
    }

    private sealed record EarlierVersion(int ValueBytes, long Lease);

    private sealed record Content(string Digest, long Lease)
    {
        public static Content Of(KeyValue kv) => new(Convert.ToBase64String(SHA256.HashData(kv.Value.Span)), kv.Lease);
    }
}
