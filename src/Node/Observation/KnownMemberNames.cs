using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Observation;

/// <summary>
/// Names of members for display. A member announces its name to the cluster when it starts. Until then, for example during the first election, the name in
/// --initial-cluster is used.
/// </summary>
internal sealed class KnownMemberNames
{
    private readonly MembershipStore _membership;
    private readonly Dictionary<ulong, string> _configuredNames = [];

    public KnownMemberNames(MembershipStore membership, ClusterStart start, NodeOptions options)
    {
        _membership = membership;

        // A restart has no founders in its start, although the other members may still not have started.
        IReadOnlyList<MemberRecord> founders = ClusterStart.Found(options).Founders;
        foreach (InitialMember initialMember in options.Cluster.InitialCluster)
        {
            string url = UrlText.Of(initialMember.PeerUrl);
            foreach (ulong id in founders.Where(founder => founder.PeerUrls.Contains(url)).Select(founder => founder.Id))
            {
                _configuredNames[id] = initialMember.Name;
            }
        }

        _configuredNames[start.Identity.MemberId] = options.Member.Name;
    }

    /// <summary>Returns the member's name, also after its removal, or its id in hexadecimal if the name is unknown.</summary>
    public string Of(ulong id)
    {
        string? published = _membership.Find(id)?.Name ?? _membership.Tenures.All.FirstOrDefault(tenure => tenure.MemberId == id)?.Name;
        return MemberText.NameOrId(string.IsNullOrEmpty(published) ? _configuredNames.GetValueOrDefault(id) : published, id);
    }
}
