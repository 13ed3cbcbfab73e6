using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Observation;

/// <summary>Reports members that run, but are in another cluster or fail in TLS. Clients may get other data from the former.</summary>
internal sealed class RefusalFindings(IPeerTransport transport, EtcdStateMachine stateMachine, TimeProvider time) : IFindingSource
{
    public IEnumerable<Finding> FindProblems()
    {
        foreach (PeerLinkView link in transport.Links)
        {
            if (stateMachine.Membership.Find(link.MemberId) is not { } member)
            {
                continue;
            }

            string name = member.IsStarted ? member.Name : string.Join(',', member.PeerUrls);
            if (link.Refusal is { } refusal)
            {
                yield return (refusal.IsForced ? ForcedCluster(name) : OtherCluster(name, refusal.ClusterId)) with { Subject = name };
            }
            else if (link.Failure?.Certificate is { } certificate)
            {
                yield return CertificateRefusalFinding.Of(name, certificate, time.GetUtcNow()) with { Subject = name };
            }
        }
    }

    private static Finding OtherCluster(string name, ulong clusterId) => new(
        FindingLevel.Error,
        FindingCodes.MemberInOtherCluster,
        $"{name} is in another cluster",
        $"The process at its address belongs to cluster {clusterId:x}. "
            + "It uses the wrong data directory, was bootstrapped separately or with different flags, or was restored to a different state.",
        $"{RecoverySteps.AskDoctor} Members that bootstrap a cluster need the same --initial-cluster and --initial-cluster-token. "
            + "Restored members need the command that the first restore printed.");

    private static Finding ForcedCluster(string name) => new(
        FindingLevel.Error,
        FindingCodes.MemberForcedCluster,
        $"{name} has forced a new cluster",
        $"{name} was started with --force-new-cluster, and serves its data without this member. Each side may have writes that the other lacks.",
        RecoverySteps.AskDoctor);
}
