using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Protos.Join;

namespace WebEtcd.Node.Hosting;

/// <summary>The peer port and the <see cref="WaitingPort"/> of a process that has no node yet.</summary>
internal sealed class StartPorts(NodeOptions options, IPeerStreamFactory streams, NodeTls tls, TimeProvider time)
    : IStartPorts, IHostedService
{
    /// <summary>A member with data opens the waiting port only if its start takes this long. An ordinary start is over before.</summary>
    private static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(5);

    private WaitingPort _clientPort = new(options, tls);

    public void Show(JoinReason reason, bool isHealthyAlone = false)
    {
        _clientPort.Reason = reason;
        _clientPort.IsHealthyAlone = isHealthyAlone;
    }

    public Task OpenClientPortAsync() => _clientPort.OpenAsync();

    public void OpenClientPortIfSlow() => _ = OpenLaterAsync(_clientPort);

    public async Task CloseClientPortAsync()
    {
        await _clientPort.CloseAsync();
        _clientPort = new WaitingPort(options, tls);
    }

    public async Task<IAsyncDisposable> OpenPeerPortAsync(IApplicant applicant)
    {
        _clientPort.Process = applicant;
        var handler = new NonMemberHandler(request => applicant.Answer(JoinNetwork.Parse(request)).ToByteArray());
        var transport = new PeerTransportOptions { Release = ApiVersion.WebEtcd };

        // Without a logger: members keep dialing the member that this process was, and each refusal would be logged.
        var peerPort = new PeerTransport(default, transport, handler, streams, time, NullLogger.Instance);
        try
        {
            peerPort.Start(PeerListener.Open(options.Member.ListenPeerUrls));
            return peerPort;
        }
        catch
        {
            await peerPort.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Frees the client addresses for the node. This is the last hosted service, because a member may take minutes to receive the store,
    /// and must pass liveness probes meanwhile.
    /// </summary>
    public Task StartAsync(CancellationToken cancellationToken) => _clientPort.CloseAsync();

    public Task StopAsync(CancellationToken cancellationToken) => _clientPort.CloseAsync();

    /// <summary>A restarted member may need the whole store too. If a probe ended it, each start would begin the transfer again.</summary>
    private async Task OpenLaterAsync(WaitingPort port)
    {
        await Task.Delay(SlowStart, time);
        try
        {
            await port.OpenAsync();
        }
        catch (IOException)
        {
            // The node reports the address when it fails to bind it.
        }
    }
}
