using WebEtcd.Raft;

namespace WebEtcd.Peers.Links;

/// <summary>
/// Sends raft messages, calls and snapshots to one other member. Raft messages, calls and snapshots have separate connections, so that they do not delay each
/// other. While entries fill the connection for raft messages, heartbeats and read requests also take the connection for calls.
/// </summary>
internal sealed class PeerLink
{
    private readonly PeerUrls _urls;
    private readonly PeerRoute _route;
    private readonly LinkState _state;
    private readonly RaftSender _raft;
    private readonly CallClient _calls;
    private readonly SnapshotSender _snapshots;

    public PeerLink(PeerAddress address, PeerContext context, Func<Arrival?> findArrival)
    {
        MemberId = address.MemberId;
        _urls = new PeerUrls(address.Urls);
        _route = new PeerRoute(MemberId, _urls, context, findArrival);
        _state = new LinkState(context.Clock);
        _raft = new RaftSender(MemberId, _urls, _route, context, _state);
        _calls = new CallClient(MemberId, _route, context, _state);
        _route.FallbackLeft = _calls.Leave;
        _snapshots = new SnapshotSender(MemberId, _route, context, _state);
    }

    public ulong MemberId { get; }

    public bool IsConnected => _state.IsConnected;

    public PeerLinkView View => _state.View(MemberId, _raft.QueuedMessages, _snapshots.Progress) with
    {
        Refusal = _raft.Refusal,
        Failure = _raft.Failure,
        SnapshotSeries = _snapshots.Series,
        Transfer = _snapshots.Transfer,
        HasName = _urls.Current is { } url && PeerRoute.HasName(url),
        Location = _route.Location,
        InboundUrls = _route.Arrival?.UrlFacts ?? HelloUrls.None,
        Inbound = _route.Arrival is null ? InboundState.None : InboundState.Open,
    };

    public void Start() => _raft.Start();

    public void SetUrls(IReadOnlyList<Uri> urls)
    {
        bool hasChanged = _urls.Replace(urls);
        _route.Connections.CloseOutdated();
        if (hasChanged)
        {
            _raft.Redial();
        }
    }

    /// <summary>Queues a message until <see cref="Flush"/>; a snapshot is sent at once. Raft thread only.</summary>
    public void Add(Message message)
    {
        if (message.Type == MessageType.Snapshot)
        {
            _snapshots.Start(message);
            return;
        }

        _raft.Add(message);
        if (InboundMessages.MayBypass(message.Type) && _raft.IsBypassed)
        {
            _calls.SendCopy(message);
        }
    }

    public void Flush() => _raft.Flush();

    public void DiscardUnsent(string reason) => _raft.DiscardUnsent(reason);

    public Task<ReadOnlyMemory<byte>> CallAsync(PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        _calls.CallAsync(method, request, cancellation);

    /// <summary>Called when the peer has connected to this member. Dials the peer without delay, because that should succeed now.</summary>
    public void PeerHasConnected()
    {
        _route.ShortenDial();
        _raft.Redial();
    }

    public void DataReceived(long nowMs) => _state.DataReceived(nowMs);

    public void Sweep(long nowMs)
    {
        _route.Connections.CloseOutdated();
        _raft.Sweep(nowMs);
        _calls.Sweep(nowMs);
        _snapshots.Sweep(nowMs);
    }

    /// <summary>Closes all connections, without waiting.</summary>
    public void Stop()
    {
        _raft.Stop();
        _calls.Stop();
        _snapshots.Stop();
    }

    /// <summary>Waits until all work of a stopped link has ended, or the limit has passed.</summary>
    public async Task WaitForEndAsync(TimeSpan limit)
    {
        await Task.WhenAll(_snapshots.WaitForEndAsync(), _calls.WaitForEndAsync()).WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _raft.Join(limit);
    }
}
