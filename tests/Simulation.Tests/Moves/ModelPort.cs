using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>The transport of one process, over links with bandwidth. It follows <c>PeerTransport</c>, with the same options.</summary>
internal sealed class ModelPort(MoveWorld world, SimulatedMember member, PeerIdentity self, IPeerHandler handler)
    : PeerPort(world, member, self, handler)
{
    public static readonly PeerTransportOptions Options = new();

    private ModelLink[] _links = [];

    public override IReadOnlyList<PeerLinkView> Links => Array.ConvertAll(_links, link => link.View);

    /// <summary>Dials all other hosts.</summary>
    public void Begin(MoveWorld owner, MemberLife life)
    {
        _links = [.. owner.Members.Values.Where(host => host != life.Member).Select(host => new ModelLink(owner, life, host))];
        Array.ForEach(_links, link => link.Redial());
        SweepLater(owner, life);
    }

    public ModelLink? LinkTo(ulong memberId)
    {
        foreach (ModelLink link in _links)
        {
            if (link.PeerId == memberId)
            {
                return link;
            }
        }

        return null;
    }

    public override bool IsConnected(ulong memberId) => LinkTo(memberId) is { IsConnected: true };

    public override void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        base.SetPeers(peers);
        Array.ForEach(Array.FindAll(_links, link => !Peers.Contains(link.PeerId)), link => link.Stop());
        _links = Array.FindAll(_links, link => Peers.Contains(link.PeerId));
    }

    public override void Send(IReadOnlyList<Message> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            LinkTo(messages[i].To)?.Add(messages[i]);
        }
    }

    public override Task<ReadOnlyMemory<byte>> CallAsync(
        ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        LinkTo(memberId)?.Calls.CallAsync(method, request, cancellation) ?? ModelCalls.FailAsync();

    public override void DiscardUnsent(string reason) => Array.ForEach(_links, link => link.Abort());

    /// <summary>Does nothing, because the links find out by dialling.</summary>
    public override void OnEnded(ulong memberId)
    {
    }

    private void SweepLater(MoveWorld owner, MemberLife life) => owner.After(Options.PingInterval, life, () =>
    {
        Array.ForEach(_links, link => link.Sweep());
        SweepLater(owner, life);
    });
}
