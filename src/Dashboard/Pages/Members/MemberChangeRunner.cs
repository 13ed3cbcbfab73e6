using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Members;

/// <summary>Runs a change of the members, and keeps its result.</summary>
internal sealed class MemberChangeRunner(IClusterService cluster, IMaintenanceService maintenance)
{
    /// <summary>Error of the last change; null when it succeeded.</summary>
    public EtcdError? Error { get; private set; }

    /// <summary>The member that was added last; null when none was.</summary>
    public Member? Added { get; private set; }

    /// <summary>All members of the cluster after the last addition.</summary>
    public IReadOnlyList<Member> Members { get; private set; } = [];

    public void Forget()
    {
        Error = null;
        Added = null;
    }

    /// <param name="urls">The peer URLs of a new or changed member, separated by commas or spaces.</param>
    /// <returns>Whether the change succeeded.</returns>
    public async Task<bool> RunAsync(MembersAddress change, string urls, CallContext call)
    {
        Forget();
        try
        {
            switch (change.Action)
            {
                case MemberAction.AddLearner or MemberAction.AddVoter:
                    MemberAddResponse added = await cluster.MemberAddAsync(
                        new MemberAddRequest { IsLearner = change.Action == MemberAction.AddLearner, PeerURLs = { SplitUrls(urls) } }, call);
                    Added = added.Member;
                    Members = added.Members;
                    break;
                case MemberAction.Promote:
                    await cluster.MemberPromoteAsync(new MemberPromoteRequest { ID = change.MemberId }, call);
                    break;
                case MemberAction.Remove:
                    await cluster.MemberRemoveAsync(new MemberRemoveRequest { ID = change.MemberId }, call);
                    break;
                case MemberAction.Update:
                    await cluster.MemberUpdateAsync(new MemberUpdateRequest { ID = change.MemberId, PeerURLs = { SplitUrls(urls) } }, call);
                    break;
                case MemberAction.MoveLeader:
                    await maintenance.MoveLeaderAsync(new MoveLeaderRequest { TargetID = change.MemberId }, call);
                    break;
                default:
                    return false;
            }

            return true;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            return false;
        }
    }

    /// <summary>The command that starts the added member.</summary>
    public string StartLine(string name)
    {
        string otherMembers = string.Concat(Members
            .Where(member => member.ID != Added!.ID)
            .SelectMany(member => member.PeerURLs.Select(url => $"{member.Name}={url},")));
        string newMember = string.Join(',', Added!.PeerURLs.Select(url => $"{name}={url}"));
        string peers = string.Join(',', Added.PeerURLs);
        string clients = string.Join(',', Added.PeerURLs.Select(ClientUrl));
        return $"webetcd --name={name} --data-dir={name}.webetcd --initial-cluster={otherMembers}{newMember} --initial-cluster-state=existing --initial-advertise-peer-urls={peers} --listen-peer-urls={peers}"
            + $" --advertise-client-urls={clients} --listen-client-urls={clients}";
    }

    // By convention the client port is one below the peer port, as 2379 and 2380. The default port would be in use on a machine that already runs a member.
    private static string ClientUrl(string peerUrl)
    {
        UriBuilder url = new(peerUrl);
        return $"{url.Scheme}://{url.Host}:{url.Port - 1}";
    }

    private static string[] SplitUrls(string urls) => urls.Split([',', ' ', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
