using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>Grants, renews and revokes leases. The keys of a lease are deleted unless a client renews the lease in time.</summary>
public interface ILeaseService
{
    ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context);

    ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context);

    /// <summary>Renews a lease once. A stream of keep-alives calls this for each message. For an unknown lease the response has TTL 0.</summary>
    ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context);

    ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context);

    ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context);

    /// <summary>
    /// Lists a page of leases. It needs the permissions of <see cref="LeasesAsync"/>.
    /// For a search by key prefix alone, the permission to read that prefix is enough.
    /// </summary>
    ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context);
}

/// <summary>Selects a page of leases.</summary>
/// <param name="After">Only leases with a higher ID; null for the first page.</param>
/// <param name="Limit">Maximum number of leases on the page.</param>
public readonly record struct LeaseQuery(long? After, int Limit)
{
    public const int MaxSkip = 10_000;

    /// <summary>Finds the leases whose ID begins with these lower-case hex digits; null for no such search.</summary>
    public string? IdPrefix { get; init; }

    /// <summary>Finds the leases that have a key with this prefix, in addition to those of <see cref="IdPrefix"/>; null for no such search.</summary>
    public ByteString? KeyPrefix { get; init; }

    public LeaseSort Sort { get; init; }

    /// <summary>In an order by time, the number of leases before the page, up to <see cref="MaxSkip"/>. It replaces <see cref="After"/>.</summary>
    public int Skip { get; init; }

    public bool IsSearch => IdPrefix is not null || KeyPrefix is not null;
}

/// <summary>The order of a list of leases. The numbers are part of the peer protocol.</summary>
public enum LeaseSort
{
    Id = 0,

    /// <summary>The least time left comes first.</summary>
    Soonest = 1,
    Latest = 2,
}

/// <summary>A page of leases.</summary>
/// <param name="Ids">In the order of <see cref="Sort"/>.</param>
/// <param name="Next">The first lease of the next page; null on the last page.</param>
/// <param name="Total">The number of leases on all pages.</param>
public sealed record LeasePage(IReadOnlyList<long> Ids, long? Next, int Total)
{
    /// <summary>The order that the page has. It is that of the IDs if no leader has reported the time left.</summary>
    public LeaseSort Sort { get; init; }

    /// <summary>Selects the page from IDs in any order, in one pass and with memory only for the page.</summary>
    public static LeasePage Of(IEnumerable<long> ids, LeaseQuery query)
    {
        // The priority is the complement of the ID, so the highest ID leaves the queue first.
        var lowest = new PriorityQueue<long, long>();
        int total = 0;
        foreach (long id in ids)
        {
            total++;
            if (id <= query.After)
            {
                continue;
            }

            if (lowest.Count <= query.Limit)
            {
                lowest.Enqueue(id, ~id);
            }
            else if (id < lowest.Peek())
            {
                lowest.DequeueEnqueue(id, ~id);
            }
        }

        long? next = lowest.Count > query.Limit ? lowest.Dequeue() : null;
        return new LeasePage([.. lowest.UnorderedItems.Select(static item => item.Element).Order()], next, total);
    }
}
