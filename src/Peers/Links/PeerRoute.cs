using System.Net;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Links;

/// <summary>A peer's open connection for raft messages to this member.</summary>
/// <param name="Source">The address that the connection comes from.</param>
/// <param name="Origin">Null if the hello has none.</param>
internal sealed record Arrival(IPAddress? Source, PeerOrigin? Origin, UrlClaim Claim, HelloUrls UrlFacts)
{
    /// <summary>Null if NAT or a proxy lies between, or if the process was started under another URL.</summary>
    public IPAddress? AddressFor(Uri url) => Origin is not null && Origin.Address.Equals(Source) && Origin.Advertises(url) ? Source : null;
}

/// <summary>
/// Chooses the address at which a peer is dialed. Its name comes first. If that fails, a cache may have an old address, so the fallback is
/// the address from which the peer has connected, or else the one at which it was lately reached. The handshake is the same at all of them.
/// If the peer's hello has newer URLs than this member's record, they come last.
/// Only the sender's own thread dials for raft messages; the rest is thread-safe.
/// </summary>
internal sealed class PeerRoute(ulong peer, PeerUrls urls, PeerContext context, Func<Arrival?> findArrival)
{
    private const int MaxPongBytes = 64;

    private readonly Lock _gate = new();

    /// <summary>The running dial of a name, until it gets the short limit.</summary>
    private (Uri Url, CancellationTokenSource Limit)? _nameDial;
    private volatile IPAddress? _lastTried;
    private volatile Current? _current;

    /// <summary>The last connection to a fallback, until the name leads to its address.</summary>
    private volatile PeerConnection? _unconfirmed;

    /// <summary>Called with a fallback address when the peer was reached at another one.</summary>
    public Action<IPAddress>? FallbackLeft { get; set; }

    public DialedConnections Connections { get; } = new(peer, urls, context);

    public Arrival? Arrival => findArrival();

    public PeerLocation? Location => _current is { Connection.IsClosed: false } current && HasName(current.Url)
        ? new PeerLocation(peer, current.Url, current.Connection.RemoteAddress!)
        : null;

    /// <summary>Where calls and snapshots connect; null if the peer has no URL. Another lookup could come from another cache.</summary>
    public DialTarget? Target
    {
        get
        {
            if (_current is not { Connection: { IsClosed: false } connection } current)
            {
                return urls.Current is { } url ? new DialTarget(url) : null;
            }

            // A name that leads to a proxy is looked up again, since a proxy may keep old connections and take no new ones.
            bool isPinned = connection == _unconfirmed || connection.RemoteAddress!.Equals(Arrival?.AddressFor(current.Url));
            return new DialTarget(current.Url, isPinned ? [connection.RemoteAddress!] : null) { ClaimIndex = current.ClaimIndex };
        }
    }

    /// <summary>Whether a cache can have an old address for the host of a URL.</summary>
    public static bool HasName(Uri url) => url is { HostNameType: UriHostNameType.Dns, IsLoopback: false };

    /// <summary>Throws like <see cref="PeerContext.DialAsync"/>.</summary>
    public PeerConnection DialUrl(Uri url, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource();
        lock (_gate)
        {
            _nameDial = (url, limit);
        }

        try
        {
            ShortenDial();
            return Dial(new DialTarget(url) { ConnectLimit = limit.Token }, stop);
        }
        finally
        {
            lock (_gate)
            {
                _nameDial = null;
            }
        }
    }

    /// <summary>Gives the dial of a name the short limit if there is a new fallback. After that has failed once, a slow name has its full time.</summary>
    public void ShortenDial()
    {
        lock (_gate)
        {
            if (_nameDial is { } dial && FallbackOf(dial.Url) is { } address && !address.Equals(_lastTried))
            {
                dial.Limit.CancelAfter(context.Options.ShortConnectTimeout);
                _nameDial = null;
            }
        }
    }

    /// <summary>Returns null without a fallback, and if it fails. Its refusal has no effect on this member, since any process may have that address.</summary>
    public PeerConnection? TryFallback(Uri url, CancellationToken stop)
    {
        if (FallbackOf(url) is not { } address)
        {
            return null;
        }

        _lastTried = address;
        using var limit = new CancellationTokenSource(context.Options.ShortConnectTimeout);
        try
        {
            PeerConnection connection = Dial(new DialTarget(url, [address]) { ConnectLimit = limit.Token }, stop);
            PeerLog.UsesFallback(context.Logger, peer, address, url.Host);
            _ = WatchNameAsync(url, connection, stop);
            return connection;
        }
        catch (Exception e) when (IsDialFailure(e))
        {
            PeerLog.FallbackFailed(context.Logger, peer, address, e.Message);
            return null;
        }
    }

    /// <summary>
    /// Dials the newer URLs in the hello of the peer's open connection. Returns null if the hello has no newer URL or every dial fails.
    /// A refusal has no effect on this member, as at a fallback.
    /// </summary>
    public (Uri Url, PeerConnection Connection)? TryClaim(CancellationToken stop)
    {
        if (Arrival?.Claim is not { } claim)
        {
            return null;
        }

        foreach (Uri url in claim.FindNewer(urls.All, context.Handler.AppliedIndex))
        {
            try
            {
                return (url, Dial(new DialTarget(url) { ClaimIndex = claim.Index }, stop));
            }
            catch (Exception e) when (IsDialFailure(e))
            {
                PeerLog.ClaimFailed(context.Logger, peer, UrlText.Of(url), e.Message);
            }
        }

        return null;
    }

    private static bool IsDialFailure(Exception e) => e is PeerRefusedException || PeerFailure.IsConnectionLoss(e);

    private IPAddress? FallbackOf(Uri url) => HasName(url) ? Arrival?.AddressFor(url) ?? context.Addresses.Find(url) : null;

    private PeerConnection Dial(DialTarget target, CancellationToken stop)
    {
        PeerConnection connection = Connections.DialAsync(target, ChannelKind.Raft, MaxPongBytes, stop).GetAwaiter().GetResult();
        PeerConnection? previous = Interlocked.Exchange(ref _unconfirmed, target.Addresses is null ? null : connection);
        _current = new Current(target.Url, target.ClaimIndex, connection);
        if (previous?.RemoteAddress is { } old && !old.Equals(connection.RemoteAddress))
        {
            FallbackLeft?.Invoke(old);
        }

        _lastTried = connection.RemoteAddress;
        if (HasName(target.Url))
        {
            context.Addresses.Add(target.Url, connection.RemoteAddress!);
        }

        return connection;
    }

    /// <summary>Runs beside a connection to a fallback until the name leads to the peer.</summary>
    private async Task WatchNameAsync(Uri url, PeerConnection connection, CancellationToken stop)
    {
        long warnAtMs = context.Clock.NowMs + (long)RecentAddresses.Lifetime.TotalMilliseconds;
        while (!connection.IsClosed && !stop.IsCancellationRequested && !await TryFollowNameAsync(url, connection, stop))
        {
            if (context.Clock.NowMs >= warnAtMs)
            {
                warnAtMs = long.MaxValue;
                PeerLog.NameStaysWrong(context.Logger, url.Host, peer, connection.RemoteAddress);
            }

            await Task.Delay(context.Options.MaxBackoff, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns whether the name leads to the peer. If it does so at another address, the connection may lead to a clone, and is closed.</summary>
    private async Task<bool> TryFollowNameAsync(Uri url, PeerConnection connection, CancellationToken stop)
    {
        try
        {
            IPAddress[] addresses = await context.Dialer.ResolveAsync(url, stop);
            if (addresses.Contains(connection.RemoteAddress))
            {
                Interlocked.CompareExchange(ref _unconfirmed, null, connection);
                PeerLog.NameConfirmed(context.Logger, url.Host, peer, connection.RemoteAddress);
                return true;
            }

            // The peer would close its open connection for raft messages or for calls when it gets a second one.
            (await context.DialAsync(new DialTarget(url, addresses), peer, ChannelKind.Snapshot, MaxPongBytes, stop)).Dispose();
            string others = string.Join(", ", addresses.AsEnumerable());
            connection.Abort($"its name leads to it at {others}, so the process at {connection.RemoteAddress} may be a clone");
            return true;
        }
        catch (Exception e) when (IsDialFailure(e))
        {
            return false;
        }
    }

    private sealed record Current(Uri Url, ulong ClaimIndex, PeerConnection Connection);
}
