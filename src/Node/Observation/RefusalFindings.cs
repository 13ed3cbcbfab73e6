using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Observation;

/// <summary>Reports members that run, but refuse this one because they are in another cluster. Clients may get other data from them.</summary>
internal sealed class RefusalFindings(IPeerTransport transport, EtcdStateMachine stateMachine) : IFindingSource
{
    public IEnumerable<Finding> FindProblems()
    {
        foreach (PeerLinkView link in transport.Links)
        {
            if (link.Refusal is { } refusal && stateMachine.Membership.Find(link.MemberId) is { } member)
            {
                string name = member.IsStarted ? member.Name : string.Join(',', member.PeerUrls);
                yield return (refusal.IsForced ? ForcedCluster(name) : OtherCluster(name, refusal.ClusterId)) with { Subject = name };
            }
        }
    }

    private static Finding OtherCluster(string name, ulong clusterId) => new(
        FindingLevel.Error,
        FindingCodes.MemberInOtherCluster,
        $"{name} is in another cluster",
        $"The process at its address belongs to cluster {clusterId:x}. It was founded with other flags, or restored to another state.",
        "Stop the members that have the wrong data. Founders need the same --initial-cluster and --initial-cluster-token. "
        + "Members that are restored need the command that the first restore printed.");

    private static Finding ForcedCluster(string name) => new(
        FindingLevel.Error,
        FindingCodes.MemberForcedCluster,
        $"{name} has forced a new cluster",
        $"{name} was started with --force-new-cluster, and serves its data without this member. Each side may have writes that the other lacks.",
        $"If this side has a quorum, stop {name} and replace it with an empty member. Otherwise stop this member, and add it again as an empty one.");
}
