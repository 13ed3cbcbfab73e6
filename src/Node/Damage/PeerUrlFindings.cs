using WebEtcd.Node.Options;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Damage;

/// <summary>Reports a sole member whose data has another peer URL than its flag, as after a restore. --join corrects that by itself.</summary>
internal sealed class PeerUrlFindings(NodeOptions options, NodeIdentity identity, MembershipStore membership) : IFindingSource
{
    private readonly IReadOnlyList<string> _advertised = options.Join.IsOn ? [] : MemberFlags.GivenPeerUrls(options);

    public IEnumerable<Finding> FindProblems()
    {
        var state = new MemberState(identity.ClusterId, identity.MemberId, MemberFlags.ListOf(membership)) { AdvertisedPeerUrls = _advertised };
        if (state is not { Members: [{ } own], HasNewPeerUrls: true })
        {
            yield break;
        }

        string[] etcdctl = [.. options.Member.AdvertiseClientUrls.Take(1).Select(url => $"--endpoints={UrlText.Of(url)}")];
        yield return new Finding(
            FindingLevel.Advice,
            FindingCodes.PeerUrlOutdated,
            "This member's recorded peer URL is not the one that it advertises",
            $"Its data has {string.Join(',', own.PeerUrls)}, and its settings have {string.Join(',', _advertised)}. "
                + "A member that is added would look for it at the recorded URL.",
            RecoverySteps.Update(own with { Name = options.Member.Name, PeerUrls = _advertised }, etcdctl).ToString());
    }
}
