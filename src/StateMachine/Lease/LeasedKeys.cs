using System.Runtime.InteropServices;
using Google.Protobuf;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Lease;

/// <summary>The keys of each lease. A key has at most one lease. Guarded by the lessor's lock.</summary>
internal sealed class LeasedKeys
{
    private static readonly PrefixSort<ByteString> s_keySort =
        new(static key => key, static (left, right) => left.Span.SequenceCompareTo(right.Span));

    private readonly Dictionary<ByteString, LeaseEntry> _leaseByKey = [];

    /// <summary>Names of the locks and elections to which the leased keys belong.</summary>
    public QueueNames Queues { get; } = new();

    public int Count => _leaseByKey.Count;

    /// <summary>Takes long for a large lease, so call it without the lessor's lock.</summary>
    public static void Sort(ByteString[] keys) => s_keySort.Sort(keys);

    public void Attach(LeaseEntry lease, ByteString key)
    {
        if (_leaseByKey.TryGetValue(key, out LeaseEntry? previousLease))
        {
            if (ReferenceEquals(previousLease, lease))
            {
                return;
            }

            previousLease.RemoveKey(key);
            Queues.Remove(key, previousLease.Id);
        }

        Queues.Add(key, lease.Id);
        lease.AddKey(key);
        _leaseByKey[key] = lease;
    }

    public void Detach(ByteString key)
    {
        if (_leaseByKey.Remove(key, out LeaseEntry? lease))
        {
            lease.RemoveKey(key);
            Queues.Remove(key, lease.Id);
        }
    }

    /// <summary>Detaches all keys of a lease and returns them in any order.</summary>
    public ByteString[] DetachAll(LeaseEntry lease)
    {
        ByteString[] keys = [.. lease.Keys];
        foreach (ByteString key in keys)
        {
            _leaseByKey.Remove(key);
            Queues.Remove(key, lease.Id);
        }

        lease.Keys.Clear();
        lease.Bounds = null;
        return keys;
    }

    public ByteString[] ToArray() => [.. _leaseByKey.Keys];

    public long LeaseOf(ByteString key) => _leaseByKey.TryGetValue(key, out LeaseEntry? lease) ? lease.Id : 0;
}

/// <summary>
/// Names of locks and elections, in byte order. Updated as keys are attached and detached, so that listing them needs no scan of all leased keys. Guarded by
/// the lessor's lock.
/// </summary>
internal sealed class QueueNames
{
    private readonly SortedSet<ByteString> _names = new(Comparer<ByteString>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span)));
    private readonly Dictionary<ByteString, int> _keyCounts = [];

    public void Add(ByteString key, long lease)
    {
        if (QueueKey.TryName(key.Span, lease, out ReadOnlySpan<byte> nameBytes))
        {
            var name = ByteString.CopyFrom(nameBytes);
            ref int keyCount = ref CollectionsMarshal.GetValueRefOrAddDefault(_keyCounts, name, out _);
            if (keyCount++ == 0)
            {
                _names.Add(name);
            }
        }
    }

    public void Remove(ByteString key, long lease)
    {
        if (QueueKey.TryName(key.Span, lease, out ReadOnlySpan<byte> nameBytes))
        {
            var name = ByteString.CopyFrom(nameBytes);
            if (--CollectionsMarshal.GetValueRefOrNullRef(_keyCounts, name) == 0)
            {
                _keyCounts.Remove(name);
                _names.Remove(name);
            }
        }
    }

    /// <summary>Returns up to <paramref name="limit"/> names, starting at <paramref name="from"/>.</summary>
    public ByteString[] ListFrom(ByteString from, int limit) =>
        _names.Count == 0 || _names.Comparer.Compare(from, _names.Max) > 0 ? [] : [.. _names.GetViewBetween(from, _names.Max).Take(limit)];
}

/// <summary>The leases of a checkpoint or snapshot with their keys, before they replace the current leases.</summary>
internal sealed class RestoredLeases
{
    /// <summary>Keys of missing leases are ignored.</summary>
    public RestoredLeases(IEnumerable<LeaseRecord> records, IEnumerable<KeyValuePair<ByteString, long>> keys, long minTtlSeconds)
    {
        foreach (LeaseRecord record in records)
        {
            var lease = new LeaseEntry(record.Id, Math.Max(record.TtlSeconds, minTtlSeconds)) { RemainingTtlSeconds = record.RemainingTtlSeconds };
            if (record.Id == 0 || !Leases.TryAdd(record.Id, lease))
            {
                throw BadId(record.Id);
            }
        }

        foreach ((ByteString key, long id) in keys)
        {
            if (Leases.TryGetValue(id, out LeaseEntry? lease))
            {
                Keys.Attach(lease, key);
            }
        }
    }

    public Dictionary<long, LeaseEntry> Leases { get; } = [];

    public LeasedKeys Keys { get; } = new();

    /// <summary>Makes the checks of the constructor, without the memory for the leases.</summary>
    public static void CheckIds(IEnumerable<long> ids)
    {
        long[] sorted = [.. ids];
        Array.Sort(sorted);
        for (int i = 0; i < sorted.Length; i++)
        {
            if (sorted[i] == 0 || (i > 0 && sorted[i] == sorted[i - 1]))
            {
                throw BadId(sorted[i]);
            }
        }
    }

    private static InvalidOperationException BadId(long id) => new($"lease {id:x16} cannot be restored: the id is 0 or appears twice");
}
