using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>The transport of one life of a member. It passes messages to the simulated network, addressed to the host in the peer's URL.</summary>
internal class PeerPort(SimulatedWorld world, SimulatedMember member, PeerIdentity self, IPeerHandler handler) : IPeerTransport
{
    /// <summary>A link counts as lost when the peer has accepted no greeting for this long.</summary>
    private const long SilenceUs = 3 * WorldSettings.Second;

    private readonly HelloValidator _validator = new(self, handler, release: "");
    private readonly DateTimeOffset _startedAt = member.Time.GetUtcNow();
    private readonly Dictionary<ulong, Link> _links = [];
    private readonly Dictionary<ulong, PeerRefusal?> _refusals = [];
    private readonly Dictionary<ulong, MemberLife?> _greeters = [];
    private Dictionary<ulong, IReadOnlyList<Uri>> _addresses = [];

    public IPeerHandler Handler { get; } = handler;

    public PeerIdentity Self => self;

    public virtual IReadOnlyList<PeerLinkView> Links => world.Settings.NoticesLostLinks ? [.. Peers.Select(ViewOf)] : [];

    /// <summary>The peers that this member connects to, in order.</summary>
    public IReadOnlyList<ulong> Peers { get; private set; } = [];

    /// <summary>Unless the settings say otherwise, true for every peer: a member does not notice that a link loses its messages.</summary>
    public virtual bool IsConnected(ulong memberId) => _addresses.ContainsKey(memberId) && (!world.Settings.NoticesLostLinks || IsLinkUp(memberId));

    /// <summary>The host at which a peer answers, or else that of its last URL; 0 for a member that is no peer, or if that URL leads nowhere.</summary>
    public ulong HostOf(ulong memberId)
    {
        if (_addresses.GetValueOrDefault(memberId) is not [.., { } last] recorded)
        {
            return 0;
        }

        Uri url = FindAnswering(recorded, memberId) ?? FindAnswering(ClaimedUrlsOf(memberId, recorded), memberId) ?? last;
        return world.Addresses.HostOf(url.Host);
    }

    public void Start()
    {
    }

    /// <summary>The greeting for another member.</summary>
    public PeerHello Hello(ulong to) => PeerDialer.CreateHello(self, to, ChannelKind.Raft, "") with { Directory = Handler.Directory };

    /// <summary>The answer to another member's greeting.</summary>
    public HelloAnswer Answer(PeerHello hello) =>
        new(_validator.Validate(hello), PeerProtocol.Version, self.ClusterId, self.MemberId, hello.Software) { Directory = Handler.Directory };

    /// <summary>Handles a connecting member as the real transport does.</summary>
    public void Greet(ulong from, ulong host)
    {
        _greeters[from] = world.Members[host].Life;
        if (!_addresses.ContainsKey(from))
        {
            Handler.Introduce(new PeerAddress(from, [new Uri(HostAddresses.UrlOf(world.Addresses.AddressOf(host)))]));
        }
    }

    /// <summary>A peer has accepted a greeting of this member. Greetings come about once a second, so they also stand for pings.</summary>
    public void OnAccepted(ulong memberId, MemberLife peer)
    {
        _refusals.Remove(memberId);
        DateTimeOffset now = member.Time.GetUtcNow();
        Link? open = IsLinkUp(memberId) && _links[memberId].Peer == peer ? _links[memberId] : null;
        TimeSpan roundTrip = world.Distances.Ping(member.Id, peer.Member.Id);
        RecentPings pings = (open?.Pings ?? RecentPings.None).With(roundTrip, world.Distances.IsLoaded(member.Id));
        _links[memberId] = new Link(peer, open?.Since ?? now, now, world.Scheduler.NowUs + SilenceUs, roundTrip, pings);
    }

    /// <summary>A peer has refused a greeting of this member.</summary>
    public void OnRefused(ulong memberId, HelloAnswer answer) => _refusals[memberId] = HelloValidator.RefusalOf(answer);

    /// <summary>The host of a peer refuses connections.</summary>
    public virtual void OnEnded(ulong memberId)
    {
        if (_links.TryGetValue(memberId, out Link? link))
        {
            _links[memberId] = link with { UpUntilUs = 0 };
        }

        Handler.ReportEnded(memberId);
    }

    public virtual void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        _addresses = peers.DistinctBy(peer => peer.MemberId).ToDictionary(peer => peer.MemberId, peer => peer.Urls);
        Peers = [.. _addresses.Keys.Where(peer => peer != self.MemberId).Order()];
    }

    public virtual void Send(IReadOnlyList<Message> messages)
    {
        foreach (Message message in messages)
        {
            if (_addresses.ContainsKey(message.To))
            {
                world.Network.Send(member, HostOf(message.To), Hello(message.To), message);
            }
        }
    }

    public virtual Task<ReadOnlyMemory<byte>> CallAsync(ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        member.Life is { } life && _addresses.ContainsKey(memberId)
            ? world.Network.Calls.CallAsync(life, HostOf(memberId), Hello(memberId), method, request, cancellation)
            : Task.FromException<ReadOnlyMemory<byte>>(new EtcdException(EtcdErrors.TimeoutDueToConnectionLost));

    public virtual void DiscardUnsent(string reason) => world.Network.DiscardBacklog(member.Id);

    public void SetBlocked(ulong memberId, bool inbound, bool outbound) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private Uri? FindAnswering(IEnumerable<Uri> urls, ulong memberId) =>
        urls.FirstOrDefault(url => world.Members.GetValueOrDefault(world.Addresses.HostOf(url.Host))?.Life?.MemberId == memberId);

    /// <summary>The newer URLs in the hello of a peer that has greeted this member, and still runs.</summary>
    private IEnumerable<Uri> ClaimedUrlsOf(ulong memberId, IReadOnlyList<Uri> recorded) =>
        _greeters.GetValueOrDefault(memberId) is { IsOver: false } peer
            ? peer.Port.Handler.OwnUrls?.FindNewer(recorded, Handler.AppliedIndex) ?? []
            : [];

    private bool IsLinkUp(ulong memberId) => _links.TryGetValue(memberId, out Link? link) && world.Scheduler.NowUs < link.UpUntilUs;

    private PeerLinkView ViewOf(ulong memberId)
    {
        Link? link = _links.GetValueOrDefault(memberId);
        bool isUp = IsLinkUp(memberId);
        DateTimeOffset since = link is null ? _startedAt : isUp ? link.Since : link.LastHeard;
        return new PeerLinkView(memberId, isUp, since, link?.RoundTrip, link?.LastHeard, QueuedMessages: 0, Snapshot: null, Version: null)
        {
            Pings = isUp ? world.Distances.Report(link!.Pings) : RecentPings.None,
            Refusal = _refusals.GetValueOrDefault(memberId),
        };
    }

    private sealed record Link(MemberLife Peer, DateTimeOffset Since, DateTimeOffset LastHeard, long UpUntilUs, TimeSpan RoundTrip, RecentPings Pings);
}
