using WebEtcd.Node.Hosting;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Simulation.Tests.Updates;

/// <summary>A world whose members close their connections to a URL that has left the record, and take some time to dial the new one.</summary>
internal sealed class RedialWorld(int seed, int voters) : SimulatedWorld(seed, WorldSettings.Quiet(voters), new Tampering())
{
    public int MaxDialMs { get; init; } = 400;

    /// <summary>The share of the leader's answers that are lost. Up to a half, as many appends are lost, so that followers apply late.</summary>
    public int LostPercent { get; init; }

    /// <summary>A member that receives no raft messages; 0 for none.</summary>
    public ulong DeafId { get; set; }

    /// <summary>Injected bug: a repeated call does not say how far its caller has come.</summary>
    public bool RepeatsBlindly { get; init; }

    /// <summary>An error that every further call gets in place of the leader's answer.</summary>
    public EtcdError? Refusal { get; set; }

    /// <summary>The members whose update was sent in a call that has got no answer.</summary>
    public HashSet<ulong> Unanswered { get; } = [];

    public override NodeEnvironment Adjust(NodeEnvironment environment, SimulatedMember member) => environment with
    {
        Transport = (identity, handler) => new Port(this, member, new PeerIdentity(identity.ClusterId, identity.MemberId), handler),
    };

    private sealed class Port(RedialWorld world, SimulatedMember member, PeerIdentity self, IPeerHandler handler)
        : PeerPort(world, member, self, handler)
    {
        private readonly RedialWorld _world = world;
        private readonly Dictionary<ulong, Dial> _dials = [];

        public override IReadOnlyList<PeerLinkView> Links => [.. Peers.Select(ViewOf)];

        public override bool IsConnected(ulong memberId) => UrlOf(memberId) is not null;

        public override void SetPeers(IReadOnlyList<PeerAddress> peers)
        {
            base.SetPeers(peers);
            foreach (PeerAddress peer in peers.Where(peer => _dials.GetValueOrDefault(peer.MemberId)?.Url != peer.Urls[0]))
            {
                long dialUs = _dials.ContainsKey(peer.MemberId) ? _world.Scheduler.Random.Next(_world.MaxDialMs) * WorldSettings.Millisecond : 0;
                _dials[peer.MemberId] = new Dial(peer.Urls[0], _world.Scheduler.NowUs + dialUs);
            }
        }

        public override void Send(IReadOnlyList<Message> messages) => base.Send([.. messages.Where(Arrives)]);

        public override async Task<ReadOnlyMemory<byte>> CallAsync(
            ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
        {
            if (method != PeerMethod.MemberUpdate)
            {
                return await base.CallAsync(memberId, method, request, cancellation);
            }

            if (_world.Refusal is { } refusal)
            {
                throw new EtcdException(refusal);
            }

            Uri url = UrlOf(memberId) ?? throw PeerQuestions.Unsent(isStopped: false);
            request = _world.RepeatsBlindly ? (MembershipChange.Decode(request.Span) with { CallerIndex = ulong.MaxValue }).Encode() : request;
            Task<ReadOnlyMemory<byte>> call = base.CallAsync(memberId, method, request, cancellation);
            await Task.WhenAny(call);
            if (UrlOf(memberId) != url || _world.Scheduler.Chance(_world.LostPercent))
            {
                _world.Unanswered.Add(MembershipChange.Decode(request.Span).Member.Id);
                throw new EtcdException(EtcdErrors.TimeoutDueToConnectionLost);
            }

            return await call;
        }

        private bool Arrives(Message message) => IsConnected(message.To)
            && message.To != _world.DeafId
            && !(message.Type == MessageType.Append && _world.LostPercent <= 50 && _world.Scheduler.Chance(_world.LostPercent));

        /// <summary>Null while the peer is being dialed, and if it does not listen at its URL.</summary>
        private Uri? UrlOf(ulong peer) =>
            _dials.TryGetValue(peer, out Dial? dial) && _world.Scheduler.NowUs >= dial.EndUs && _world.Addresses.HostOf(dial.Url.Host) == peer
                ? dial.Url
                : null;

        private PeerLinkView ViewOf(ulong peer)
        {
            Uri? inbound = (_world.Members.GetValueOrDefault(peer)?.Life?.Port as Port)?.UrlOf(Self.MemberId);
            return new PeerLinkView(peer, IsConnected(peer), default, null, null, 0, null, null)
            {
                Url = UrlOf(peer),
                Inbound = inbound is null ? InboundState.None : InboundState.Open,
                InboundUrls = inbound is null ? HelloUrls.None : HelloUrls.Of(0, inbound),
            };
        }

        private sealed record Dial(Uri Url, long EndUs);
    }
}
