using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Applies the <see cref="UpdateRules"/> to this member's connections. The leader does so just before it appends an update. Another
/// member does so only if it cannot pass the update to the leader. Thread-safe.
/// </summary>
/// <param name="isOn">The value of --strict-reconfig-check.</param>
internal sealed class UpdateCheck(ulong memberId, MembershipStore membership, IPeerTransport peers, bool isOn)
{
    private const string OtherWay = "update to both URLs, OLD,NEW, which keeps the member reachable";

    /// <summary>For a member that does not know the latest updates. etcdctl prints only the message, so these errors have no detail.</summary>
    public EtcdError NotCaughtUp => Refusal(
        $"{membership.NameOrId(memberId)} has not caught up with a leader, so the update may cost the quorum; "
            + $"use another member, restart any member that was updated, or {OtherWay}");

    /// <inheritdoc cref="UpdateRules.CutsOff"/>
    public bool CutsOff(MembershipChange change) =>
        isOn && change.Kind == MembershipChangeKind.Update && UpdateRules.CutsOff(Describe(), change.Member.Id, PeerDirectory.UrlsOf(change.Member));

    /// <summary>Returns null for a change that may go ahead, and for one that is no update.</summary>
    public EtcdError? FindRefusal(MembershipChange change)
    {
        if (!isOn || change.Kind != MembershipChangeKind.Update
            || UpdateRules.FindWaiting(Describe(), change.Member.Id, PeerDirectory.UrlsOf(change.Member)) is not { } waiting)
        {
            return null;
        }

        string name = membership.NameOrId(waiting);
        return Refusal(
            $"{name} is not reachable at its recorded peer URL, so this update would cost the quorum; first restart {name} at that URL, or {OtherWay}");
    }

    /// <summary>The same for a proposal that another member has forwarded to this leader.</summary>
    public bool Refuses(Message proposal) => proposal.Entries is [{ Type: EntryType.ConfChangeV2 } entry]
        && MembershipEntry.TryDecode(entry) is { } change
        && FindRefusal(change) is not null;

    private static EtcdError Refusal(string reason) => EtcdErrors.Unhealthy with { Message = $"{EtcdErrors.Unhealthy.Message}: {reason}" };

    private VoterLinks Describe()
    {
        IReadOnlyList<MemberRecord> members = membership.Members;
        IReadOnlyList<PeerLinkView> links = peers.Links;
        Uri[] ownUrls = [.. members.Where(member => member.Id == memberId).SelectMany(PeerDirectory.UrlsOf)];
        VoterLink LinkOf(MemberRecord voter)
        {
            // A peer closes its connection to this member's old URL only when it has applied the update, which is later than on the leader.
            PeerLinkView? link = links.FirstOrDefault(view => view.MemberId == voter.Id);
            bool hasInbound = link is { Inbound: not InboundState.None } && link.InboundUrls.MayHaveDialed(ownUrls);
            return new VoterLink(voter.Id, link?.Url is { } url && PeerDirectory.UrlsOf(voter).Contains(url) ? url : null, hasInbound);
        }

        return new VoterLinks(memberId, ownUrls, [.. members.Where(member => !member.IsLearner && member.Id != memberId).Select(LinkOf)]);
    }
}
