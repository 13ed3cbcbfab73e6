using System.Text.Json;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary>The findings of this member, as on the Overview page.</summary>
internal sealed class FindingsRoute(
    IClusterObserver cluster,
    IFindingSource nodeFindings,
    ICallerService callers,
    IBackupSchedule backups) : IRestRoutes
{
    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/findings", (FindingsRoute route, RestCall call) => route.HandleAsync(call))
            .WithHead()
            .WithName("listFindings")
            .WithSummary("Lists the problems that this member has found, with cause and next step.")
            .WithResponse<FindingListBody>("The findings, the most severe first, and the checks, each good, bad or unknown.");

    private async Task HandleAsync(RestCall call)
    {
        bool isRoot = !callers.IsAuthenticationEnabled || await callers.IsRootAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, BodyOf(finding => isRoot ? finding.WithNames() : finding.ForAll()));
    }

    /// <summary>Writes the findings as one object, the most severe first, without the names of keys and clients.</summary>
    public void Write(Utf8JsonWriter json) => RestJson.Write(json, BodyOf(static finding => finding));

    private FindingListBody BodyOf(Func<Finding, Finding> forReader)
    {
        ClusterView view = cluster.Current;
        IReadOnlyList<Finding> found = ClusterFindings.Of(view, nodeFindings);
        IEnumerable<FindingBody> findings = found.Select(forReader).Select(finding => new FindingBody(
            finding.Level.ToString().ToLowerInvariant(),
            finding.Topic.ToString().ToLowerInvariant(),
            finding.Title,
            finding.Cause,
            finding.NextStep,
            finding.LeaderMove?.Command,
            finding.Code.Name,
            finding.Subject));
        IEnumerable<CheckBody> checks = ClusterChecks.Of(view, found, backups.State)
            .Select(check => new CheckBody(check.Name, check.Result.ToString().ToLowerInvariant(), check.Fact, (long?)check.Age?.TotalSeconds));
        return new FindingListBody(view.FindServing()?.Name, $"{view.ClusterId:x}", backups.State?.Continuous?.Loss, findings, checks);
    }
}
