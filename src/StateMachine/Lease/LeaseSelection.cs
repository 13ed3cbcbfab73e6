using System.Globalization;
using Google.Protobuf;
using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Lease;

/// <summary>Searches and orders leases in one pass, with memory only for the leases up to the page. Call it under the lessor's lock.</summary>
internal static class LeaseSelection
{
    public static LeasePage Of(Dictionary<long, LeaseEntry> leases, LeaseQuery query)
    {
        IEnumerable<LeaseEntry> found = query.IsSearch ? leases.Values.Where(lease => Matches(lease, query)) : leases.Values;
        if (query.Sort != LeaseSort.Id)
        {
            return ByTime(found, query);
        }

        // The keys of the dictionary spare a memory access for each lease.
        return LeasePage.Of(query.IsSearch ? found.Select(static lease => lease.Id) : leases.Keys, query);
    }

    private static LeasePage ByTime(IEnumerable<LeaseEntry> leases, LeaseQuery query)
    {
        int skip = Math.Clamp(query.Skip, 0, LeaseQuery.MaxSkip);

        // The priorities are complements, so the lease that comes last leaves the queue first.
        var first = new PriorityQueue<long, (long, long)>();
        int total = 0;
        foreach (LeaseEntry lease in leases)
        {
            total++;

            // A standby cluster counts no lease down, and shows the time with which each would start.
            long endMs = lease.ExpiryMs == LeaseEntry.Forever ? lease.EffectiveTtlSeconds * 1000 : lease.ExpiryMs;
            (long, long) priority = (query.Sort == LeaseSort.Latest ? endMs : ~endMs, ~lease.Id);
            if (first.Count - skip <= query.Limit)
            {
                first.Enqueue(lease.Id, priority);
            }
            else
            {
                first.EnqueueDequeue(lease.Id, priority);
            }
        }

        long? next = first.Count - skip > query.Limit ? first.Dequeue() : null;
        long[] ids = new long[Math.Max(0, first.Count - skip)];
        for (int i = ids.Length - 1; i >= 0; i--)
        {
            ids[i] = first.Dequeue();
        }

        return new LeasePage(ids, next, total) { Sort = query.Sort };
    }

    private static bool Matches(LeaseEntry lease, LeaseQuery query) =>
        (query.IdPrefix is { } digits && HasIdPrefix(lease.Id, digits)) || (query.KeyPrefix is { } prefix && HasKeyWith(lease, prefix));

    /// <summary>Pages write an ID without leading zeros, and etcdctl with them.</summary>
    private static bool HasIdPrefix(long id, string digits)
    {
        Span<char> text = stackalloc char[16];
        _ = id.TryFormat(text, out _, "x16", CultureInfo.InvariantCulture);
        ReadOnlySpan<char> padded = text;
        return padded.StartsWith(digits, StringComparison.Ordinal) || padded.TrimStart('0').StartsWith(digits, StringComparison.Ordinal);
    }

    private static bool HasKeyWith(LeaseEntry lease, ByteString prefix)
    {
        foreach (ByteString key in lease.Keys)
        {
            if (key.Span.StartsWith(prefix.Span))
            {
                return true;
            }
        }

        return false;
    }
}
