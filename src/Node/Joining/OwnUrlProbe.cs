using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;

namespace WebEtcd.Node.Joining;

/// <summary>
/// Collects the facts for <see cref="OwnUrlRules"/>, and holds the peer port meanwhile. Behind some NATs a machine cannot reach its own URL,
/// so a connection from any other process counts too, and processes that wait dial each other.
/// </summary>
internal sealed class OwnUrlProbe : IAsyncDisposable
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    private readonly MemberOptions _member;
    private readonly ClusterStart _start;
    private readonly PeerClient _client;
    private readonly PeerTransport _port;
    private volatile bool _isReached;

    public OwnUrlProbe(MemberOptions member, ClusterStart start, IPeerStreamFactory streams, TimeProvider time)
    {
        _member = member;
        _start = start;
        var transport = new PeerTransportOptions { Release = ApiVersion.WebEtcd };
        _client = new PeerClient(transport, streams);

        // Without a logger: each hello of a member is rejected, and would be logged.
        _port = new PeerTransport(default, transport, new NonMemberHandler(null) { Sought = NoteSought }, streams, time, NullLogger.Instance);
    }

    /// <exception cref="IOException">An address cannot be bound.</exception>
    public void Listen() => _port.Start(PeerListener.Open(_member.ListenPeerUrls));

    /// <summary>Dials the URLs once. The reason is null if the member may start.</summary>
    public async Task<(OwnUrlVerdict Verdict, JoinReason? Reason)> StepAsync()
    {
        IReadOnlyList<Uri> urls = _member.InitialAdvertisePeerUrls;
        Dial[] own = await Task.WhenAll(urls.Select(DialOwnAsync));
        NodeIdentity[] answerers = [.. own.Select(dial => dial.Answerer).OfType<NodeIdentity>()];
        if (Decide() == OwnUrlVerdict.Wait)
        {
            await Task.WhenAll(_start.Peers.SelectMany(peer => peer.Urls.Select(url => DialAsync(url, peer.MemberId))));
        }

        OwnUrlVerdict verdict = Decide();
        return (verdict, OwnUrlRules.Explain(verdict, _member.Name, string.Join(',', UrlText.Of(urls)), own[0].Text));

        OwnUrlVerdict Decide() => OwnUrlRules.Decide(_start.Identity, _isReached, answerers);
    }

    public ValueTask DisposeAsync() => _port.DisposeAsync();

    private void NoteSought(PeerIdentity sought)
    {
        if (sought == new PeerIdentity(_start.Identity.ClusterId, _start.Identity.MemberId))
        {
            _isReached = true;
        }
    }

    private async Task<Dial> DialOwnAsync(Uri url)
    {
        IReadOnlyList<IPAddress> own = await ResolveAsync(url);
        IEnumerable<Uri> otherUrls = OwnUrlRules.IsLoopback(own) ? _start.Peers.SelectMany(peer => peer.Urls) : [];
        IReadOnlyList<IPAddress>[] others = await Task.WhenAll(otherUrls.Select(ResolveAsync));
        return OwnUrlRules.IsPrivateName(own, others.SelectMany(addresses => addresses))
            ? new Dial(null, $"{url.Host} is a loopback address here, so only a connection from another member counts")
            : await DialAsync(url, _start.Identity.MemberId);
    }

    /// <summary>Returns no address for a name that does not resolve in time.</summary>
    private async Task<IReadOnlyList<IPAddress>> ResolveAsync(Uri url)
    {
        using var timeout = new CancellationTokenSource(LookupTimeout);
        try
        {
            return await new JoinNetwork(_client).ResolveAsync(url, timeout.Token);
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException)
        {
            return [];
        }
    }

    private async Task<Dial> DialAsync(Uri url, ulong memberId)
    {
        byte[] request = NonMemberHandler.EncodeSought(new PeerIdentity(_start.Identity.ClusterId, memberId));
        try
        {
            ReadOnlyMemory<byte> answer = await _client.CallUrlAsync(url, PeerMethod.Members, request, CancellationToken.None);
            NodeIdentity answerer = MemberProbe.Decode(answer).Identity;
            return new Dial(answerer, $"member {answerer.MemberId:x} of cluster {answerer.ClusterId:x} answers there");
        }
        catch (Exception error) when (error is EtcdException or IOException)
        {
            return new Dial(null, error.Message);
        }
    }

    /// <param name="Answerer">Null if no member has answered.</param>
    private sealed record Dial(NodeIdentity? Answerer, string Text);
}
