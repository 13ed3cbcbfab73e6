using System.Collections.Concurrent;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Busiest;

/// <summary>
/// Estimates which client has granted most of the current leases, from a sample of the grants that this member
/// has applied since its start. Counting all grants would blame a client whose many leases end quickly.
/// </summary>
internal sealed class LeaseHolders(EtcdStateMachine machine, Random random)
{
    /// <summary>Beyond this number of leases, the chance of a sample falls. A million leases leave about 4,400 samples.</summary>
    private const double ExactLeases = 512;
    private const int MaxSamples = 8192;

    /// <summary>A client with a smaller share is not named, because the leases of unknown clients may be the cause.</summary>
    private const double MinShare = 0.25;

    private readonly ConcurrentDictionary<long, (Writer Writer, double Leases)> _samples = new();
    private int _sampleCount;
    private volatile string? _names;

    /// <summary>A sentence that names the client with most leases; null if no client stands out.</summary>
    public string? Names => _names;

    public int Count => machine.Leases.RecentCounts.Leases;

    /// <summary>The bytes of the quota that leases take, and those of keys with their history.</summary>
    public (long Leases, long Keys) QuotaBytes => (machine.QuotaLeaseBytes, machine.Kv.SizeInUseBytes);

    /// <summary>Call on the apply thread, before the grant is applied.</summary>
    public void OnGrant(long id, Writer writer)
    {
        double leases = Math.Max(1, Count / ExactLeases);
        bool isSampled = random.NextDouble() * leases < 1 && Volatile.Read(ref _sampleCount) < MaxSamples;
        if (isSampled && !machine.Leases.Exists(id) && _samples.TryAdd(id, (writer, leases)))
        {
            Interlocked.Increment(ref _sampleCount);
        }
    }

    /// <summary>Drops the samples of leases that were refused or have ended, and renews <see cref="Names"/>.</summary>
    public void Refresh()
    {
        List<(ChangeOrigin Client, double Leases)> held = [];
        foreach ((long id, (Writer writer, double leases)) in _samples)
        {
            if (machine.Leases.Exists(id))
            {
                held.Add((writer.Client, leases));
            }
            else if (_samples.TryRemove(id, out _))
            {
                Interlocked.Decrement(ref _sampleCount);
            }
        }

        // The replicas of one program have many addresses.
        _names = NameLargest(held, static client => client) ?? NameLargest(held, static client => client with { Address = "" });
    }

    private string? NameLargest(List<(ChangeOrigin Client, double Leases)> held, Func<ChangeOrigin, ChangeOrigin> groupOf)
    {
        int count = Count;
        if (held.Count == 0 || count == 0)
        {
            return null;
        }

        (ChangeOrigin client, double leases) = held.GroupBy(sample => groupOf(sample.Client), sample => sample.Leases)
            .Select(group => (group.Key, Leases: group.Sum()))
            .MaxBy(group => group.Leases);
        string share = LoadText.Share(Math.Min((long)leases, count), count);
        return leases < count * MinShare ? null : $"About {share} of the leases were granted to {LoadText.Client(client)}.";
    }
}
