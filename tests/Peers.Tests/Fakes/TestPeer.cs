using Microsoft.Extensions.Logging;
using WebEtcd.Peers.Links;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests.Fakes;

/// <summary>A transport on a loopback port, whose handler records its calls.</summary>
internal sealed class TestPeer : IAsyncDisposable
{
    public const ulong Cluster = 0xC1;

    private readonly CapturedLogs _logs = new();

    public TestPeer(
        ulong id, PeerTransportOptions? options = null, IPeerStreamFactory? streams = null, int port = 0, ulong cluster = Cluster,
        FakePeerHandler? handler = null, string host = "127.0.0.1", LinkDelays? delays = null)
    {
        Id = id;
        Handler = handler ?? new FakePeerHandler();
        var listener = PeerListener.Open([new Uri($"http://{host}:{port}")]);
        Port = listener.EndPoints[0].Port;
        Url = new Uri($"http://{host}:{Port}");
        options ??= new PeerTransportOptions { DialTimeout = Patience.Long };
        Time = new StallProofTime(options.PingInterval * 2);
        Transport = new PeerTransport(new PeerIdentity(cluster, id), options, Handler, streams ?? new PlainPeerStreams(), Time, _logs, delays: delays);
        Transport.Start(listener);
    }

    public ulong Id { get; }

    public int Port { get; }

    public Uri Url { get; }

    public PeerAddress Address => new(Id, [Url]);

    public FakePeerHandler Handler { get; }

    public TimeProvider Time { get; }

    public PeerTransport Transport { get; }

    public IEnumerable<string> Logged(LogLevel atLeast) => _logs.Lines.Where(line => line.Level >= atLeast).Select(line => line.Text);

    /// <summary>Connects all peers with each other, and waits until every link is connected.</summary>
    public static async Task ConnectAsync(params TestPeer[] peers)
    {
        foreach (TestPeer peer in peers)
        {
            peer.Transport.SetPeers([.. peers.Where(other => other != peer).Select(other => other.Address)]);
        }

        foreach (TestPeer peer in peers)
        {
            // The other side answers the hello before it registers the connection, and the first ping after that.
            await peer.UntilAsync(links => links.All(link => link is { IsConnected: true, RoundTrip: not null }));
        }
    }

    /// <summary>Waits until the links satisfy the condition.</summary>
    public async Task UntilAsync(Func<IReadOnlyList<PeerLinkView>, bool> condition)
    {
        using var deadline = new CancellationTokenSource(Patience.Long);
        using var look = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        while (!condition(Transport.Links))
        {
            await look.WaitForNextTickAsync(deadline.Token);
        }
    }

    /// <summary>A small message that is identified by its commit index.</summary>
    public Message Heartbeat(ulong to, ulong commit) => new() { Type = MessageType.Heartbeat, From = Id, To = to, Term = 1, Commit = commit };

    /// <summary>A message with one entry of these bytes.</summary>
    public Message Append(ulong to, ulong index, byte[] data) => new()
    {
        Type = MessageType.Append, From = Id, To = to, Term = 1, LogTerm = 1, Index = index, Entries = [new Entry(1, index + 1, EntryType.Normal, data)],
    };

    public ValueTask DisposeAsync() => Transport.DisposeAsync();
}
