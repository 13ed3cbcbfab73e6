using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Links;

/// <summary>State of a link, for display and for the choice of the leader. Thread-safe.</summary>
internal sealed class LinkState
{
    private readonly Lock _gate = new();
    private readonly MonotonicClock _clock;
    private bool _isConnected;
    private MonotonicMoment _since;
    private TimeSpan? _roundTrip;
    private RecentPings _pings = RecentPings.None;
    private string? _release;
    private Uri? _url;
    private long _lastDataMs = -1;

    public LinkState(MonotonicClock clock)
    {
        _clock = clock;
        _since = new MonotonicMoment(clock.Time);
    }

    public bool IsConnected
    {
        get
        {
            lock (_gate)
            {
                return _isConnected;
            }
        }
    }

    public void Connected(Uri url, string? release)
    {
        lock (_gate)
        {
            _isConnected = true;
            _since = new MonotonicMoment(_clock.Time);
            _release = release;
            _url = url;

            // The peer may have come back at another place.
            _roundTrip = null;
            _pings = RecentPings.None;
        }
    }

    public void Disconnected()
    {
        lock (_gate)
        {
            _isConnected = false;
            _since = new MonotonicMoment(_clock.Time);
            _url = null;
            _pings = RecentPings.None;
        }
    }

    /// <inheritdoc cref="RecentPings.With"/>
    public void SetRoundTrip(TimeSpan roundTrip, bool wasLoaded)
    {
        lock (_gate)
        {
            _roundTrip = roundTrip < TimeSpan.Zero ? null : roundTrip;
            if (_isConnected && _roundTrip is not null)
            {
                _pings = _pings.With(roundTrip, wasLoaded);
            }
        }
    }

    public void DataReceived(long nowMs) => Volatile.Write(ref _lastDataMs, nowMs);

    public PeerLinkView View(ulong peer, int queuedMessages, SnapshotProgress? snapshot)
    {
        long lastDataMs = Volatile.Read(ref _lastDataMs);
        DateTimeOffset? lastHeard = lastDataMs < 0 ? null : _clock.Time.GetUtcNow().AddMilliseconds(lastDataMs - _clock.NowMs);
        lock (_gate)
        {
            return new PeerLinkView(peer, _isConnected, _since.WallTime, _roundTrip, lastHeard, queuedMessages, snapshot, _release)
            {
                Pings = _pings,
                Url = _url,
            };
        }
    }
}
