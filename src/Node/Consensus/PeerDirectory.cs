using WebEtcd.Peers;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Gives the transport its list of peers: the members in the applied membership, and members that are not in it yet. The latter are the initial members, which
/// a member with an empty log needs to catch up, and members that have connected, which may have joined while this member was down. They are dropped once the
/// membership contains them or has removed them.
/// </summary>
internal sealed class PeerDirectory(IPeerTransport transport, MembershipStore membership, ulong ownMemberId, IReadOnlyList<PeerAddress> initialMembers)
{
    // Enough for all members that may join while this member is down. There is a limit, because any process that reaches the peer port can claim to be a
    // member.
    private const int MaxUnlistedMembers = 16;

    private readonly List<PeerAddress> _initialMembers = [.. initialMembers];
    private readonly List<PeerAddress> _unlistedMembers = [];
    private readonly Dictionary<ulong, IReadOnlyList<Uri>> _newUrls = [];

    public static Uri[] UrlsOf(MemberRecord member) => [.. member.PeerUrls.Select(url => new Uri(url, UriKind.Absolute))];

    /// <summary>Adds a member that is not in the membership, with its URLs. Raft thread only.</summary>
    public void Introduce(PeerAddress member)
    {
        if (IsListedOrRemoved(member) || _initialMembers.Exists(peer => peer.MemberId == member.MemberId))
        {
            return;
        }

        _unlistedMembers.RemoveAll(peer => peer.MemberId == member.MemberId);
        if (_unlistedMembers.Count == MaxUnlistedMembers)
        {
            _unlistedMembers.RemoveAt(0);
        }

        _unlistedMembers.Add(member);
        Refresh();
    }

    /// <summary>Also dials a member at other URLs, until the membership has them. Raft thread only.</summary>
    public void Redirect(PeerAddress member)
    {
        _newUrls[member.MemberId] = member.Urls;
        Introduce(member);
        Refresh();
    }

    /// <summary>Call after every change of the membership. Raft thread only.</summary>
    public void Refresh()
    {
        _initialMembers.RemoveAll(IsListedOrRemoved);
        _unlistedMembers.RemoveAll(IsListedOrRemoved);
        PeerAddress[] peers = [.. membership.Members.Select(AddressOf), .. _initialMembers, .. _unlistedMembers];
        foreach ((ulong id, IReadOnlyList<Uri> urls) in _newUrls.ToList())
        {
            int index = Array.FindIndex(peers, peer => peer.MemberId == id);
            if (index >= 0 && urls.Except(peers[index].Urls).Any())
            {
                peers[index] = new PeerAddress(id, [.. urls.Union(peers[index].Urls)]);
            }
            else
            {
                _newUrls.Remove(id);
            }
        }

        transport.SetPeers(peers);
    }

    private bool IsListedOrRemoved(PeerAddress peer) =>
        peer.MemberId == ownMemberId || membership.IsRemoved(peer.MemberId) || membership.Members.Any(member => member.Id == peer.MemberId);

    private static PeerAddress AddressOf(MemberRecord member) => new(member.Id, UrlsOf(member));
}
