using System.Text;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Grants, lists, reads, renews and revokes leases.</summary>
internal sealed class LeaseRoutes(ILeaseService leases) : IRestRoutes
{
    private const string Renew = "/renew";
    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;

    /// <summary>Only the leader knows the time that is left. Concurrent questions share its confirmation by a quorum.</summary>
    private const int ConcurrentReads = 50;

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.RefusesKeyParameter);
        RestParameter id = PathId("The 'lease' of a grant, or of a write with 'ttl'. It is hexadecimal.");

        api.MapPost("/leases", (LeaseRoutes routes, RestCall call) => routes.GrantAsync(call))
            .WithName("grantLease")
            .WithSummary("Grants a lease. Writes attach keys to it with the 'lease' parameter.")
            .WithParameters(Number("ttl", "Seconds until the lease expires, unless it is renewed.", 60).Within(1) with { IsRequired = true })
            .WithResponse<LeaseBody>("The lease.");

        api.MapGet("/leases", (LeaseRoutes routes, RestCall call) => routes.ListAsync(call))
            .WithName("listLeases")
            .WithSummary("Lists the leases and their remaining TTL, a page at a time.")
            .WithParameters(Number("limit", $"Number of leases on a page, 1 to {MaxLimit}; default {DefaultLimit}.").Within(1, MaxLimit), Cursor)
            .WithResponse<LeaseListBody>("The page, with 'next' if more pages follow.");

        api.MapPost("/leases/{id}/renew", (LeaseRoutes routes, RestCall call) => routes.RenewAsync(call))
            .WithName("renewLease")
            .WithSummary("Renews a lease for its full TTL.")
            .WithParameters(id)
            .WithResponse<LeaseBody>("The lease; 404 if it has ended.");

        api.MapGet("/leases/{id}", (LeaseRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithName("getLease")
            .WithSummary("Reads a lease: its remaining TTL and its keys.")
            .WithParameters(id, Flag("keys", "With false, the keys are left out."))
            .WithResponse<LeaseBody>("The lease; 404 if it has ended.");

        api.MapDelete("/leases/{id}", (LeaseRoutes routes, RestCall call) => routes.RevokeAsync(call))
            .WithName("revokeLease")
            .WithSummary("Revokes a lease, and deletes its keys.")
            .WithParameters(id, Note)
            .WithResponse<RevokedLeaseBody>("The revoked lease.");

        api.MapMethods("/leases/{**other}", ["GET", "POST", "DELETE"], RefuseOtherPathAsync)
            .WithMetadata(RouteTrait.ChecksOwnParameters)
            .ExcludeFromDescription();
    }

    private async Task RevokeAsync(RestCall call)
    {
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
        long ttl = call.Query.GetSeconds("ttl", 1, long.MaxValue)
            ?? throw QueryParameters.Invalid("ttl", $"is missing: give the seconds, as in {UndecodedPath.Root}/leases?ttl=60");
        LeaseGrantResponse granted = await leases.GrantAsync(new LeaseGrantRequest { TTL = ttl }, call.Context);
        await JsonResponse.WriteAsync(call.Http, new LeaseBody(QueueKey.Hex(granted.ID), granted.TTL, granted.TTL));
    }

    private async Task RenewAsync(RestCall call)
    {
        long id = LeaseText.Parse(Encoding.UTF8.GetString(call.Key)[..^Renew.Length]);
        long ttl = (await leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = id }, call.Context)).TTL;
        await JsonResponse.WriteAsync(call.Http, ttl > 0 ? new LeaseBody(QueueKey.Hex(id), ttl, ttl) : throw Missing(id));
    }

    private async Task ReadAsync(RestCall call)
    {
        LeaseTimeToLiveRequest request = new() { ID = IdOf(call), Keys = !call.Query.Has("keys") || call.Query.GetFlag("keys") };
        LeaseTimeToLiveResponse lease = await HttpBuffers.AdmitResponseAsync(call.Http, leases.TimeToLiveAsync, request, call.Context);
        LeaseBody body = BodyOf(lease) ?? throw Missing(request.ID);
        await JsonResponse.WriteAsync(
            call.Http, request.Keys ? body with { Keys = lease.Keys.Select(static key => new KeyNameBody(key.Memory)) } : body);
    }

    private async Task ListAsync(RestCall call)
    {
        int limit = (int)(call.Query.GetNumber("limit", 1, MaxLimit) ?? DefaultLimit);
        long first = call.Query.GetText("cursor") is { } cursor ? LeaseText.Parse(cursor) : long.MinValue;
        LeasePage listed = await leases.ListAsync(new LeaseQuery(first == long.MinValue ? null : first - 1, limit), call.Context);
        List<LeaseBody> page = [];
        foreach (long[] part in listed.Ids.Chunk(ConcurrentReads))
        {
            LeaseTimeToLiveResponse[] times = await Task.WhenAll(
                part.Select(async id => await leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = id }, call.Context)));
            page.AddRange(times.Select(BodyOf).OfType<LeaseBody>());
        }

        string? next = listed.Next is { } nextId ? QueueKey.Hex(nextId) : null;
        await JsonResponse.WriteAsync(call.Http, new LeaseListBody(listed.Total, page, next));
    }

    /// <summary>Returns null for a lease that has ended.</summary>
    private static LeaseBody? BodyOf(LeaseTimeToLiveResponse lease) => lease.TTL < 0 ? null : new(QueueKey.Hex(lease.ID), lease.TTL, lease.GrantedTTL);

    private static long IdOf(RestCall call) => LeaseText.Parse(Encoding.UTF8.GetString(call.Key));

    private static Task RefuseOtherPathAsync() => throw new ProblemException(
        404, "no_such_path", $"GET and DELETE go to {UndecodedPath.Root}/leases/ID, and POST to {UndecodedPath.Root}/leases/ID{Renew}.");

    private static ProblemException Missing(long id) =>
        new(404, "not_found", $"There is no lease {QueueKey.Hex(id)}. If it has expired or was revoked, its keys are deleted: write them again with 'ttl'.");
}
