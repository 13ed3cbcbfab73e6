using WebEtcd.Logic.Cluster;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Members and links, as the dashboard draws them.</summary>
internal sealed class ClusterRoute(
    IClusterObserver cluster,
    IFindingSource nodeFindings,
    ICallerService callers,
    TimeProvider time) : IRestRoutes
{
    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/cluster", (ClusterRoute route, RestCall call) => route.HandleAsync(call))
            .WithHead()
            .WithName("getCluster")
            .WithSummary("Shows the members with role, term and lag, and the links between them.")
            .WithDescription("Works without a quorum.")
            .WithResponse<ClusterBody>("The cluster as this member sees it. The state of a link is connected, broken or unknown.");

    private async Task HandleAsync(RestCall call)
    {
        ClusterView view = cluster.Current;
        bool showsUsers = view.Members.Any(member => member.Secret.KnowsWithdrawals) && await callers.IsRootAsync(call.Context);
        await JsonResponse.WriteAsync(call.Http, BodyOf(view, time.GetUtcNow(), showsUsers));
    }

    private ClusterBody BodyOf(ClusterView view, DateTimeOffset now, bool showsUsers)
    {
        ClusterSummary summary = ClusterSummary.Of(view).With(ClusterFindings.Of(view, nodeFindings));
        var seen = new ClusterEvidence(view);
        var layout = TopologyLayout.Of(view, now);
        ClusterMemberBody MemberOf(MemberView member) => new(
            member.NameOrId(),
            $"{member.MemberId:x}",
            layout.Nodes.First(node => node.MemberId == member.MemberId).Role,
            member.IsLearner,
            member.Reachable ? (long)member.Raft.Term : null,
            summary.Leader is { Reachable: true } leader ? (long?)Replication.EntriesBehind(leader, member) : null,
            member is { Reachable: false, NeverSeen: false } ? member.ObservedAt.UtcDateTime : null,
            member.ClientUrls,
            member.PeerUrls,
            ReportedMember.Of(member, seen).Process,
            showsUsers && member is { Reachable: true, Secret.KnowsWithdrawals: true } ? SecretOf(member.Secret) : null);
        return new ClusterBody(
            $"{view.ClusterId:x}",
            summary.Serving?.ClusterName ?? "",
            summary.Serving?.NameOrId(),
            summary.Health.ToString().ToLowerInvariant(),
            summary.Sentence,
            summary.TolerableFailures >= 0,
            summary.Leader?.NameOrId(),
            (long)view.Members.Select(member => member.Raft.Term).DefaultIfEmpty().Max(),
            view.Members.Select(MemberOf),
            layout.Links.Select(LinkOf));
    }

    private static SecretFileBody SecretOf(SecretView secret) => new(
        secret.Withdrawals,
        secret.InUse.Select(use => new CertificateUseBody(use.Serial, use.User, use.Generation, use.Connections)),
        secret.InUseLeftOut);

    private static ClusterLinkBody LinkOf(TopologyLink link) => new(
        new[] { link.First.Name, link.Second.Name }.Order(StringComparer.Ordinal),
        link.State is "broken" or "unknown" ? link.State : "connected",
        link is { State: "broken", Label.Length: > 0 } ? link.Label : null);
}
