using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest;

/// <summary>The requests of the page Slow requests.</summary>
internal sealed class SlowRequestsRoute(ISlowRequestReader slowRequests, IClusterObserver cluster) : IRestRoutes
{
    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/slow-requests", (SlowRequestsRoute route, RestCall call) => route.HandleAsync(call))
            .WithHead()
            .WithName("listSlowRequests")
            .WithSummary("Lists the slowest requests, and where their time went.")
            .WithDescription("The list has the slowest requests of each minute in the last hour.")
            .WithResponse<SlowRequestListBody>("The requests of all members, newest first.");

    private async Task HandleAsync(RestCall call)
    {
        SlowRequestPage page = await slowRequests.ReadAsync();
        ClusterView view = cluster.Current;
        string NameOf(ulong id) => MemberText.NameOrId(view.Members.FirstOrDefault(member => member.MemberId == id)?.Name, id);
        IEnumerable<SlowRequestBody> requests = page.Requests.Select(request => BodyOf(request, NameOf));
        await JsonResponse.WriteAsync(call.Http, new SlowRequestListBody(requests, page.MissingMembers.Select(NameOf)));
    }

    private static SlowRequestBody BodyOf(SlowRequest request, Func<ulong, string> nameOf) => new(
        request.At.UtcDateTime,
        nameOf(request.MemberId),
        request.Kind,
        Milliseconds(request.Duration),
        SlowRequestText.CauseOf(request, nameOf),
        request.Error.Length > 0 ? request.Error : null,
        request.Steps.Select(step => new RequestStepBody(SlowRequestText.NameOf(step, nameOf), Milliseconds(step.Start), Milliseconds(step.Duration))));

    private static double Milliseconds(TimeSpan duration) => Math.Round(duration.TotalMilliseconds, 3);
}
