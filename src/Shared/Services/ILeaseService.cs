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

    /// <summary>Lists a page of leases. It needs the permissions of <see cref="LeasesAsync"/>.</summary>
    ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context);
}

/// <summary>Selects a page of leases.</summary>
/// <param name="After">Only leases with a higher ID; null for the first page.</param>
/// <param name="Limit">Maximum number of leases on the page.</param>
public readonly record struct LeaseQuery(long? After, int Limit);

/// <summary>A page of leases.</summary>
/// <param name="Ids">In ascending order.</param>
/// <param name="Next">The first lease of the next page; null on the last page.</param>
/// <param name="Total">The number of all leases.</param>
public sealed record LeasePage(IReadOnlyList<long> Ids, long? Next, int Total)
{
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
