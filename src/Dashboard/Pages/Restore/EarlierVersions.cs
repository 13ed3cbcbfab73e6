using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Restore;

/// <summary>Completes the plan of a restore from the history with the sizes and leases of the versions that it writes. Used once.</summary>
/// <param name="keys">Reads values with their secrets, of which only the sizes are kept.</param>
internal sealed class EarlierVersions(IKeyValueService keys, ILeaseService leases)
{
    private readonly Dictionary<long, bool> _hasEnded = [];
    private bool _areLeasesUnknown;

    /// <summary>Leaves out the keys whose lease has ended: without it they would never expire.</summary>
    public async Task<IReadOnlyList<PlannedKey>> AddToAsync(IReadOnlyList<PlannedKey> plannedKeys, long revision, CallContext call)
    {
        PlannedKey[] completed = [.. plannedKeys];
        int[] puts = [.. Enumerable.Range(0, completed.Length).Where(i => completed[i].Change is PlannedChange.New or PlannedChange.Changed)];
        List<EarlierVersion?> versions = await new KeyReader(keys, revision).ReadAsync(
            [.. puts.Select(i => completed[i].Key)], static kv => new EarlierVersion(kv.Value.Length, kv.Lease), call);
        foreach ((int i, EarlierVersion? version) in puts.Zip(versions))
        {
            if (version is not null)
            {
                completed[i] = version.Lease != 0 && await HasEndedAsync(version.Lease, call)
                    ? completed[i] with { Change = PlannedChange.LeaseEnded }
                    : completed[i] with { ValueBytes = version.ValueBytes, Lease = version.Lease };
            }
        }

        return completed;
    }

    private async Task<bool> HasEndedAsync(long lease, CallContext call)
    {
        if (_hasEnded.TryGetValue(lease, out bool hasEnded) || _areLeasesUnknown)
        {
            return hasEnded;
        }

        try
        {
            LeaseTimeToLiveResponse response = await leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease }, call);
            _hasEnded[lease] = response.TTL < 0;
            return _hasEnded[lease];
        }
        catch (EtcdException)
        {
            // A learner, or a member without a leader, cannot ask. The run still skips a key whose lease has ended, and reports it.
            _areLeasesUnknown = true;
            return false;
        }
    }

    private sealed record EarlierVersion(int ValueBytes, long Lease);
}
