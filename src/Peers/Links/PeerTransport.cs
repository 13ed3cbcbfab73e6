using System.Net.Sockets;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Links;

/// <summary>
/// The transport between members over TCP. This member opens up to three connections to each peer: one for raft messages, one for calls while there are any,
/// and one for a snapshot while it is sent. The peer opens its own connections to this member.
/// </summary>
internal sealed class PeerTransport : IPeerTransport
{
    // Longest wait for running work when the transport stops.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(900);

    private readonly CancellationTokenSource _stopping = new();
    private readonly PeerContext _context;
    private readonly InboundConnections _inbound;
    private readonly Lock _gate = new();
    private volatile PeerLink[] _links = [];
    private PeerListener? _listener;
    private ITimer? _sweepTimer;
    private Task? _stopTask;

    public PeerTransport(
        PeerIdentity self,
        PeerTransportOptions options,
        IPeerHandler handler,
        IPeerStreamFactory streams,
        TimeProvider time,
        ILogger logger,
        PeerMeters? meters = null,
        LinkDelays? delays = null)
    {
        var blocks = new PartitionSwitches();
        var dialer = new PeerDialer(options, streams, blocks, delays);
        _context = new PeerContext(self, options, handler, dialer, blocks, new MonotonicClock(time), logger, _stopping.Token)
        {
            Meters = meters ?? new PeerMeters(),
            Delays = delays,
        };
        _inbound = new InboundConnections(_context, streams, Find);
    }

    /// <inheritdoc />
    public IReadOnlyList<PeerLinkView> Links => [.. _links.Select(link => link.View)];

    /// <inheritdoc />
    public bool IsConnected(ulong memberId) => Find(memberId)?.IsConnected ?? false;

    /// <summary>The sockets of the peer port, owned by the transport. Connections wait until <see cref="Start()"/>.</summary>
    public PeerListener? Listener { get => _listener; init => _listener = value; }

    /// <inheritdoc />
    public void Start() => Start(_listener ?? throw new InvalidOperationException("There is no peer port to open."));

    /// <summary>Begins to accept connections of peers. Takes ownership of the listener.</summary>
    public void Start(PeerListener listener)
    {
        _listener = listener;
        PeerTransportOptions options = _context.Options;
        TimeSpan interval = options.PingInterval < options.SilenceLimit / 4 ? options.PingInterval : options.SilenceLimit / 4;
        var period = TimeSpan.FromMilliseconds(Math.Clamp(interval.TotalMilliseconds, 10, 1000));
        _sweepTimer = _context.Clock.Time.CreateTimer(static state => ((PeerTransport)state!).Sweep(), this, period, period);
        listener.Accept(_inbound.Accept, _context.Logger);
    }

    /// <inheritdoc />
    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
        var newLinks = new List<PeerLink>();
        PeerLink[] oldLinks;
        lock (_gate)
        {
            if (_stopTask is not null)
            {
                return;
            }

            oldLinks = _links;
            _links = [.. peers.Where(peer => peer.MemberId != _context.Self.MemberId).Select(peer => ReuseOrCreate(peer, newLinks))];
        }

        foreach (PeerLink removed in oldLinks.Except(_links))
        {
            removed.Stop();
        }

        foreach (PeerLink link in newLinks)
        {
            link.Start();
        }

        _inbound.CloseRemoved();
    }

    /// <inheritdoc />
    public void Send(IReadOnlyList<Message> messages)
    {
        PeerLink[] links = _links;
        for (int i = 0; i < messages.Count; i++)
        {
            Message message = messages[i];
            Find(links, message.To)?.Add(message);
        }

        // Wake each peer's writer once for all its messages.
        foreach (PeerLink link in links)
        {
            link.Flush();
        }
    }

    /// <inheritdoc />
    public Task<ReadOnlyMemory<byte>> CallAsync(ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        Find(memberId)?.CallAsync(method, request, cancellation)
        ?? Task.FromException<ReadOnlyMemory<byte>>(PeerQuestions.Unsent(isStopped: _stopTask is not null));

    /// <inheritdoc />
    public void DiscardUnsent(string reason) => Array.ForEach(_links, link => link.DiscardUnsent(reason));

    /// <inheritdoc />
    public void SetBlocked(ulong memberId, bool inbound, bool outbound) => _context.Blocks.Set(memberId, inbound, outbound);

    /// <summary>Closes all connections and waits for running work, for about a second at most.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_stopTask is null)
            {
                PeerLink[] links = _links;
                _links = [];
                _stopTask = Task.Run(() => StopAsync(links));
            }

            return new ValueTask(_stopTask);
        }
    }

    private async Task StopAsync(PeerLink[] links)
    {
        _listener?.Dispose();
        if (_sweepTimer is not null)
        {
            await _sweepTimer.DisposeAsync();
        }

        await _stopping.CancelAsync();
        foreach (PeerLink link in links)
        {
            link.Stop();
        }

        Task[] tasks = [_inbound.CloseAllAsync(), _listener?.WaitForEndAsync() ?? Task.CompletedTask, .. links.Select(link => link.WaitForEndAsync(StopTimeout))];
        await Task.WhenAll(tasks.Append(_context.Addresses.WaitForSaveAsync())).WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private PeerLink ReuseOrCreate(PeerAddress peer, List<PeerLink> newLinks)
    {
        if (Find(peer.MemberId) is { } link)
        {
            link.SetUrls(peer.Urls);
            return link;
        }

        var created = new PeerLink(peer, _context, () => _inbound.ArrivalOf(peer.MemberId));
        newLinks.Add(created);
        return created;
    }

    private void Sweep()
    {
        long now = _context.Clock.NowMs;
        foreach (PeerLink link in _links)
        {
            link.Sweep(now);
        }

        _inbound.Sweep(now);
    }

    private PeerLink? Find(ulong memberId) => Find(_links, memberId);

    private static PeerLink? Find(PeerLink[] links, ulong memberId)
    {
        foreach (PeerLink link in links)
        {
            if (link.MemberId == memberId)
            {
                return link;
            }
        }

        return null;
    }
}

/// <summary>Unencrypted connections between members.</summary>
internal sealed class PlainPeerStreams : IPeerStreamFactory
{
    public Stream OpenClient(Socket socket, Uri url) => new NetworkStream(socket, ownsSocket: true);

    public Stream OpenServer(Socket socket) => new NetworkStream(socket, ownsSocket: true);
}
