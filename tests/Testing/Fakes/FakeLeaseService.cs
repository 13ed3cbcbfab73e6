using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Testing.Fakes;

public sealed class FakeLeaseService : ILeaseService
{
    private const long ChosenId = 0x5eed;

    public Dictionary<long, long> SecondsLeft { get; } = [];

    /// <summary>The store whose keys are listed with leases; null for none.</summary>
    public FakeStore? Store { get; set; }

    /// <summary>When set, listing all leases throws it.</summary>
    public EtcdError? ListRefusal { get; set; }

    /// <summary>False for a leader that cannot order leases by their time left.</summary>
    public bool CanOrder { get; set; } = true;

    /// <summary>Listing all leases waits for it.</summary>
    public Func<Task> BeforeList { get; set; } = () => Task.CompletedTask;

    /// <summary>A lease with more keys is refused if its keys are asked for, as under a memory limit.</summary>
    public int MaxKeys { get; set; } = int.MaxValue;

    /// <summary>A read of the keys of a lease waits for it.</summary>
    public Func<Task> BeforeKeys { get; set; } = () => Task.CompletedTask;

    public async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, CallContext context)
    {
        await (request.Keys ? BeforeKeys() : Task.CompletedTask);
        LeaseTimeToLiveResponse answer = new() { ID = request.ID, TTL = SecondsLeft.GetValueOrDefault(request.ID, -1), GrantedTTL = 60 };
        answer.Keys.Add(request.Keys ? Store?.All().Where(kv => kv.Lease == request.ID).Select(kv => kv.Key) ?? [] : []);
        return answer.Keys.Count > MaxKeys ? throw new EtcdException(StatusCode.ResourceExhausted, "too many keys") : answer;
    }

    public ValueTask<LeaseGrantResponse> GrantAsync(LeaseGrantRequest request, CallContext context)
    {
        long id = request.ID == 0 ? ChosenId : request.ID;
        if (request.TTL > 9_000_000_000)
        {
            throw new EtcdException(EtcdErrors.LeaseTtlTooLarge);
        }

        SecondsLeft[id] = request.TTL;
        return ValueTask.FromResult(new LeaseGrantResponse { ID = id, TTL = request.TTL });
    }

    public ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, CallContext context) =>
        SecondsLeft.Remove(request.ID) ? ValueTask.FromResult(new LeaseRevokeResponse()) : throw new EtcdException(EtcdErrors.LeaseNotFound);

    public ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(LeaseKeepAliveRequest request, CallContext context) =>
        ValueTask.FromResult(new LeaseKeepAliveResponse { ID = request.ID, TTL = SecondsLeft.GetValueOrDefault(request.ID) });

    public async ValueTask<LeasePage> ListAsync(LeaseQuery query, CallContext context)
    {
        IEnumerable<long> all = (await LeasesAsync(new LeaseLeasesRequest(), context)).Leases.Select(lease => lease.ID);
        long[] ids = [.. all.Where(id => !query.IsSearch || Matches(id, query))];
        if (query.Sort == LeaseSort.Id || !CanOrder)
        {
            return LeasePage.Of(ids, query);
        }

        long[] rest = [.. ids.OrderBy(id => query.Sort == LeaseSort.Soonest ? SecondsLeft[id] : -SecondsLeft[id]).Skip(query.Skip)];
        return new LeasePage([.. rest.Take(query.Limit)], rest.Length > query.Limit ? rest[query.Limit] : null, ids.Length) { Sort = query.Sort };
    }

    public async ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, CallContext context)
    {
        await BeforeList();
        return ListRefusal is not null
            ? throw new EtcdException(ListRefusal)
            : new LeaseLeasesResponse { Leases = { SecondsLeft.Keys.Select(id => new LeaseStatus { ID = id }) } };
    }

    private bool Matches(long id, LeaseQuery query) =>
        (query.IdPrefix is { } digits && FormattableString.Invariant($"{id:x}").StartsWith(digits, StringComparison.Ordinal))
        || (query.KeyPrefix is { } prefix && Store?.All().Any(kv => kv.Lease == id && kv.Key.Span.StartsWith(prefix.Span)) == true);
}
