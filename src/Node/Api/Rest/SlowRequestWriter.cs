using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary><c>GET /api/v1/slow-requests</c>: the slowest requests of each minute, as on the page of that name. While authentication is on, the caller must be signed in.</summary>
internal sealed class SlowRequestWriter(ISlowRequestReader slowRequests, IClusterObserver cluster, ICallerService callers)
{
    public async Task HandleAsync(RestCall call)
    {
        call.AllowParameters();
        await callers.RequireSignInAsync(call.Context);

        SlowRequestPage page = await slowRequests.ReadAsync();
        ClusterView view = cluster.Current;
        string NameOf(ulong id) => view.Members.FirstOrDefault(member => member.MemberId == id)?.NameOrId() ?? $"{id:x}";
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
