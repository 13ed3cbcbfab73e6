using System.Buffers;
using System.Text.Json;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>
/// How this cluster follows another one, and the takeover. While authentication is on, the caller must be signed in, and for POST
/// have the role root.
/// </summary>
internal sealed class FollowRoutes(IFollowService? follow = null) : IRestRoutes
{
    private const string LinesOfJson = "application/x-ndjson";

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.RefusesKeyParameter).DescribeOnlyWith<IFollowService>();

        api.MapGet("/follow", (FollowRoutes routes, RestCall call) => routes.ReadAsync(call))
            .WithHead()
            .WithName("getFollowStatus")
            .WithSummary("Shows the replication status of this standby cluster.")
            .WithDescription("The status has the phase, the lag, and the last comparison of both clusters.")
            .WithResponse<FollowStatusBody>("The status; 404 if the node was started without --follow.");

        api.MapPost("/follow/compare", (FollowRoutes routes, RestCall call) => routes.CompareAsync(call))
            .WithName("compareHistories")
            .WithSummary("Compares the hashes of both clusters at one revision now.")
            .WithResponse<HistoryComparisonBody>("Both hashes, and whether they are equal.");

        api.MapPost("/follow/take-over", (FollowRoutes routes, RestCall call) => routes.TakeOverAsync(call))
            .WithName("takeOver")
            .WithSummary("Takes over from the source cluster. webetcd take-over calls this.")
            .WithParameters(
                Flag("dryRun", "Changes nothing, and lists the steps and what is missing.", example: true),
                Flag("fence", "Blocks writes at the source first. Required, as true or false, unless dryRun or withoutSource is true."),
                Flag("withoutSource", "Takes over even if the source does not answer. Its last writes may be missing."))
            .WithMetadata(RouteTrait.RefusesBody)
            .WithResponse("A line of JSON for each step that begins or ends.", [RestContent.Of<TakeOverStepBody>(LinesOfJson)]);

        api.MapPost("/follow/return", (FollowRoutes routes, RestCall call) => routes.ReturnAsync(call))
            .WithName("returnToSource")
            .WithSummary("Makes this cluster a standby again, and unblocks writes at the source.")
            .WithDescription("Refused once this cluster has accepted writes.")
            .WithMetadata(RouteTrait.RefusesBody)
            .WithResponse<FollowStatusBody>("The status.");

        string[] methods = ["GET", "HEAD", "POST"];
        api.MapMethods("/follow/{**other}", methods, (FollowRoutes routes, RestCall call) => routes.RefuseOtherPathAsync(call))
            .WithMetadata(RouteTrait.ChecksOwnParameters)
            .ExcludeFromDescription();
    }

    private async Task ReadAsync(RestCall call)
    {
        await JsonResponse.WriteAsync(call.Http, new FollowStatusBody(RequireFollowing().Current));
    }

    private async Task CompareAsync(RestCall call)
    {
        HistoryComparison comparison = await RequireFollowing().CompareAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, new HistoryComparisonBody(comparison));
    }

    private async Task ReturnAsync(RestCall call)
    {
        IFollowService service = RequireFollowing();
        await service.ReturnToSourceAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, new FollowStatusBody(service.Current));
    }

    /// <summary>Writes each step on a line as soon as it begins or ends.</summary>
    private async Task TakeOverAsync(RestCall call)
    {
        IFollowService service = RequireFollowing();
        TakeOverOptions options = new(call.Query.GetFlag("dryRun"), call.Query.GetFlag("fence"), call.Query.GetFlag("withoutSource"));
        if (options is { IsDryRun: false, AcceptsLostSource: false } && !call.Query.Has("fence"))
        {
            throw QueryParameters.Invalid(
                "fence",
                "is missing. fence=true blocks the source's writes. fence=false leaves it writable, and its later writes never reach "
                    + "this cluster. withoutSource is for a source that is lost");
        }

        HttpResponse response = call.Http.Response;
        ArrayBufferWriter<byte> line = new();
        await foreach (TakeOverStep step in service.TakeOverAsync(options, call.Context))
        {
            if (!response.HasStarted)
            {
                response.ContentType = $"{LinesOfJson}; charset=utf-8";
                SafeHeaders.Add(response.Headers);
            }

            line.ResetWrittenCount();
            using (Utf8JsonWriter json = new(line, JsonResponse.Options))
            {
                RestJson.Write(json, new TakeOverStepBody(step));
            }

            line.Write("\n"u8);
            await response.Body.WriteAsync(line.WrittenMemory, call.Context.Cancellation);
            await response.Body.FlushAsync(call.Context.Cancellation);
        }
    }

    private Task RefuseOtherPathAsync(RestCall call)
    {
        if (HttpMethods.IsPost(call.Http.Request.Method))
        {
            RequireFollowing();
        }

        const string Detail = $"Below {UndecodedPath.Root}/follow there are compare, take-over and return, all with POST.";
        throw new ProblemException(404, "no_such_path", Detail);
    }

    private IFollowService RequireFollowing() =>
        follow ?? throw new ProblemException(404, "not_following", "This node was started without --follow: it follows no other cluster.");
}
