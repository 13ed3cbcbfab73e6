using System.Text;
using Microsoft.OpenApi;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.RestParameters;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>/api/v1/leases</c> lists and grants leases; <c>leases/ID</c> reads and revokes one, and <c>leases/ID/renew</c> renews it.</summary>
internal sealed class LeaseRoutes(ILeaseService leases)
{
    private const string Renew = "/renew";
    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;

    /// <summary>Only the leader knows the time that is left. Concurrent questions share its confirmation by a quorum.</summary>
    private const int ConcurrentReads = 50;

    public Task GetAsync(RestCall call) => call.Key.Length == 0 ? ListAsync(call) : ReadAsync(call);

    public Task PostAsync(RestCall call) => call.Key.Length == 0 ? GrantAsync(call) : RenewAsync(call);

    public async Task RevokeAsync(RestCall call)
    {
        call.Query.AllowParameters();
        long id = IdOf(call);
        try
        {
            LeaseRevokeResponse revoked = await leases.RevokeAsync(new LeaseRevokeRequest { ID = id }, call.Context);
            await JsonResponse.WriteAsync(call.Http, new RevokedLeaseBody(QueueKey.Hex(id), revoked.Header.Revision));
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.LeaseNotFound)
        {
            throw Missing(id);
        }
    }

    private async Task GrantAsync(RestCall call)
    {
        call.Query.AllowParameters("ttl");
        long ttl = call.Query.GetNumber("ttl", 1, long.MaxValue)
            ?? throw QueryParameters.Invalid("ttl", $"is missing: give the seconds, as in {UndecodedPath.Root}/leases?ttl=60");
        LeaseGrantResponse granted = await leases.GrantAsync(new LeaseGrantRequest { TTL = ttl }, call.Context);
        await JsonResponse.WriteAsync(call.Http, new LeaseBody(QueueKey.Hex(granted.ID), granted.TTL, granted.TTL));
    }

    private async Task RenewAsync(RestCall call)
    {
        call.Query.AllowParameters();
        string path = Encoding.UTF8.GetString(call.Key);
        long id = path.EndsWith(Renew, StringComparison.Ordinal) ? LeaseText.Parse(path[..^Renew.Length]) : throw OtherPath();
        long ttl = (await leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = id }, call.Context)).TTL;
        await JsonResponse.WriteAsync(call.Http, ttl > 0 ? new LeaseBody(QueueKey.Hex(id), ttl, ttl) : throw Missing(id));
    }

    private async Task ReadAsync(RestCall call)
    {
        call.Query.AllowParameters("keys");
        LeaseTimeToLiveRequest request = new() { ID = IdOf(call), Keys = !call.Query.Has("keys") || call.Query.GetFlag("keys") };
        LeaseTimeToLiveResponse lease = await HttpBuffers.AdmitResponseAsync(call.Http, leases.TimeToLiveAsync, request, call.Context);
        LeaseBody body = BodyOf(lease) ?? throw Missing(request.ID);
        await JsonResponse.WriteAsync(
            call.Http, request.Keys ? body with { Keys = lease.Keys.Select(static key => new KeyNameBody(key.Memory)) } : body);
    }

    private async Task ListAsync(RestCall call)
    {
        call.Query.AllowParameters("limit", "cursor");
        int limit = (int)(call.Query.GetNumber("limit", 1, MaxLimit) ?? DefaultLimit);
        long first = call.Query.GetText("cursor") is { } cursor ? LeaseText.Parse(cursor) : long.MinValue;
        LeaseLeasesResponse all = await leases.LeasesAsync(new LeaseLeasesRequest(), call.Context);
        long[] ids = [.. all.Leases.Select(static lease => lease.ID).Where(id => id >= first).Order().Take(limit + 1)];
        List<LeaseBody> page = [];
        foreach (long[] part in ids.Take(limit).Chunk(ConcurrentReads))
        {
            LeaseTimeToLiveResponse[] times = await Task.WhenAll(
                part.Select(async id => await leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = id }, call.Context)));
            page.AddRange(times.Select(BodyOf).OfType<LeaseBody>());
        }

        await JsonResponse.WriteAsync(call.Http, new LeaseListBody(all.Leases.Count, page, ids.Length > limit ? QueueKey.Hex(ids[^1]) : null));
    }

    /// <summary>Returns null for a lease that has ended.</summary>
    private static LeaseBody? BodyOf(LeaseTimeToLiveResponse lease) => lease.TTL < 0 ? null : new(QueueKey.Hex(lease.ID), lease.TTL, lease.GrantedTTL);

    private static long IdOf(RestCall call) =>
        call.Key.Length == 0 || call.Key.Contains((byte)'/') ? throw OtherPath() : LeaseText.Parse(Encoding.UTF8.GetString(call.Key));

    private static ProblemException OtherPath() =>
        new(404, "no_such_path", $"GET and DELETE go to {UndecodedPath.Root}/leases/ID, and POST to {UndecodedPath.Root}/leases/ID{Renew}.");

    private static ProblemException Missing(long id) =>
        new(404, "not_found", $"There is no lease {QueueKey.Hex(id)}. If it has expired or was revoked, its keys are deleted: write them again with 'ttl'.");
}

/// <summary>Describes <see cref="LeaseRoutes"/> in the OpenAPI document.</summary>
internal static class LeaseDescription
{
    public static void AddTo(OpenApiPaths paths, RestSchemas schemas)
    {
        OpenApiParameter ttl = NumberParameter("ttl", "Seconds until the lease expires, unless it is renewed.", 60);
        ttl.Required = true;
        OpenApiParameter id = IdParameter("The 'lease' of a grant, or of a write with 'ttl'. It is hexadecimal.");
        OpenApiOperation grant = new()
        {
            OperationId = "grantLease",
            Summary = "Grants a lease. Writes attach keys to it with the parameter 'lease'.",
            Parameters = [ttl],
            Responses = schemas.Responses<LeaseBody>("The lease."),
        };
        OpenApiOperation list = new()
        {
            OperationId = "listLeases",
            Summary = "Lists the leases and their seconds left, a page at a time.",
            Parameters =
            [
                NumberParameter("limit", "Number of leases on a page, 1 to 1000; default 100."),
                TextParameter("cursor", "'next' of the previous page."),
            ],
            Responses = schemas.Responses<LeaseListBody>("The page, with 'next' if more pages follow."),
        };
        OpenApiOperation read = new()
        {
            OperationId = "getLease",
            Summary = "Reads a lease: its seconds left, and its keys.",
            Parameters = [id, BooleanParameter("keys", "With false, the keys are left out.")],
            Responses = schemas.Responses<LeaseBody>("The lease; 404 if it has ended."),
        };
        OpenApiOperation renew = new()
        {
            OperationId = "renewLease",
            Summary = "Gives a lease its whole time again.",
            Parameters = [id],
            Responses = schemas.Responses<LeaseBody>("The lease; 404 if it has ended."),
        };
        OpenApiOperation revoke = new()
        {
            OperationId = "revokeLease",
            Summary = "Ends a lease, and deletes its keys.",
            Parameters = [id],
            Responses = schemas.Responses<RevokedLeaseBody>("The lease that has ended."),
        };
        paths.Add("/api/v1/leases", new OpenApiPathItem { Operations = new() { [HttpMethod.Post] = grant, [HttpMethod.Get] = list } });
        paths.Add("/api/v1/leases/{id}/renew", RestDocumentFilter.PathOf(HttpMethod.Post, renew));
        paths.Add("/api/v1/leases/{id}", new OpenApiPathItem { Operations = new() { [HttpMethod.Get] = read, [HttpMethod.Delete] = revoke } });
    }
}
