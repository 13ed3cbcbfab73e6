using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>
/// Two of three founders, with a key, a lease, a backup and authentication. It starts nodes that do not get this state until
/// <see cref="Release"/> is called.
/// </summary>
internal sealed class EmptyNodeLab : IAsyncDisposable
{
    public const string Secret = "classified";
    public const string RunMark = "copy-1-00000001";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-empty-");
    private readonly int[] _peerPorts = [LoopbackPorts.Free(), LoopbackPorts.Free(), LoopbackPorts.Free()];
    private readonly List<ListeningNode> _nodes = [];
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ended = new();

    public EmptyNodeLab() => Directory.CreateDirectory(Backups);

    public AuthNode Source => AuthNode.Of(_nodes[0].Services);

    public CallContext Root { get; private set; } = CallContext.None;

    public string Backups => Path.Combine(_folder.FullName, "backups");

    public string AuditFile => Path.Combine(_folder.FullName, "audit.log");

    private string Founders => string.Join(',', _peerPorts.Select((port, index) => $"n{index}={UrlOf(port)}"));

    public static string UrlOf(int port) => $"http://127.0.0.1:{port}";

    public static async Task<EmptyNodeLab> StartAsync()
    {
        EmptyNodeLab lab = new();
        await lab.StartClusterAsync();
        return lab;
    }

    /// <summary>Starts the two founders, and writes their state.</summary>
    public async Task StartClusterAsync()
    {
        _nodes.InsertRange(0, await Task.WhenAll(StartFounderAsync(0, "--backup-schedule=24h"), StartFounderAsync(1)));
        AuthNode source = Source;
        await source.Runtime.Consensus.Reads.AskAsync().Soon();
        await source.Leases.GrantAsync(new LeaseGrantRequest { ID = SampleRequests.Lease, TTL = 86400 }, CallContext.None);
        var put = new PutRequest { Key = AuthNode.Bytes(SampleRequests.Key), Value = AuthNode.Bytes(Secret), Lease = SampleRequests.Lease };
        await source.Keys.PutAsync(put, CallContext.None);
        await source.EnableAsync();
        Root = await source.LoginAsync("root", "rpw");
        await Patience.UntilAsync(() => source.Get<BackupJobs>().Full.LastSaved is not null);
    }

    /// <summary>The flags get the cluster's backup location too.</summary>
    public async Task<ListeningNode> StartAsync(EmptyKind kind, params string[] flags)
    {
        ListeningNode node = await (kind switch
        {
            EmptyKind.Founder => StartUnreachableAsync("n2", _peerPorts[2], [$"--initial-cluster={Founders}", .. flags]),
            EmptyKind.Added => AddLearnerAsync(flags),
            _ => StartStandbyAsync(flags),
        });
        lock (_nodes)
        {
            _nodes.Add(node);
        }

        return node;
    }

    /// <summary>Opens the peer ports of the members, and lets the first copy of the standby go on.</summary>
    public void Release() => _released.TrySetResult();

    /// <summary>Whether a line of <see cref="AuditFile"/> has both texts.</summary>
    public bool HasAudited(string method, string text)
    {
        using StreamReader file = new(new FileStream(AuditFile, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return file.ReadToEnd().Split('\n')
            .Any(line => line.Contains($"\"{method}\"", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
    }

    /// <summary>Describes all that a call can change in the cluster.</summary>
    public async Task<string> DescribeSourceAsync()
    {
        await Source.Runtime.Consensus.Reads.AskAsync().Soon();
        return Describe(Source.Get<EtcdStateMachine>());
    }

    public static string Describe(EtcdStateMachine machine) =>
        $"revision {machine.Kv.CurrentRevision}, compacted {machine.Kv.CompactedRevision}, alarms {machine.Alarms.Get(AlarmType.None).Count}, "
        + $"members {string.Join(' ', machine.Membership.Members.SelectMany(member => member.PeerUrls).Order())}, "
        + $"leases {machine.Leases.Leases().Count}, limits {machine.Limits.Folders.All.Count}, users {machine.Auth.State.Revision}";

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _ended.Dispose();
        _folder.Delete(recursive: true);
    }

    private Task<ListeningNode> StartFounderAsync(int index, params string[] flags) => StartNodeAsync(
        replace: null,
        [
            $"--name=n{index}", $"--initial-cluster={Founders}", "--election-timeout=3000", "--strict-reconfig-check=false",
            $"--listen-peer-urls={UrlOf(_peerPorts[index])}", $"--initial-advertise-peer-urls={UrlOf(_peerPorts[index])}", .. flags,
        ]);

    private async Task<ListeningNode> AddLearnerAsync(string[] flags)
    {
        int port = LoopbackPorts.Free();
        await Source.Get<IClusterService>().MemberAddAsync(new MemberAddRequest { PeerURLs = { UrlOf(port) }, IsLearner = true }, Root);
        await AuthNode.Of(_nodes[1].Services).Runtime.Consensus.Reads.AskAsync().Soon();
        return await StartUnreachableAsync("n3", port, [$"--initial-cluster={Founders},n3={UrlOf(port)}", "--initial-cluster-state=existing", .. flags]);
    }

    private Task<ListeningNode> StartUnreachableAsync(string name, int advertised, string[] flags)
    {
        int listening = LoopbackPorts.Free();
        _ = ForwardAsync(advertised, listening);
        return StartNodeAsync(
            replace: null, [$"--name={name}", $"--listen-peer-urls={UrlOf(listening)}", $"--initial-advertise-peer-urls={UrlOf(advertised)}", .. flags]);
    }

    private async Task<ListeningNode> StartStandbyAsync(string[] flags)
    {
        ListeningNode standby = await StartNodeAsync(
            services =>
            {
                Func<IServiceProvider, object> create = services.Last(entry => entry.ServiceType == typeof(ISourceBackups)).ImplementationFactory!;
                services.AddSingleton<ISourceBackups>(provider => new HeldBackups((ISourceBackups)create(provider), _released.Task));
            },
            [$"--follow=http://{_nodes[0].Plain}", "--follow-user=root:rpw", "--follow-forward-writes", .. flags]);
        await Patience.UntilAsync(() => standby.Get<WriteForwarder>().IsOn);
        return standby;
    }

    private Task<ListeningNode> StartNodeAsync(Action<IServiceCollection>? replace, string[] flags) =>
        Task.Run(() => ListeningNode.StartAsync(replace, ["--bcrypt-cost=4", $"--backup-dir={Backups}", .. flags]));

    private async Task ForwardAsync(int from, int to)
    {
        await _released.Task.WaitAsync(_ended.Token);
        using TcpListener listener = new(IPAddress.Loopback, from);
        listener.Start();
        while (true)
        {
            _ = PassOnAsync(await listener.AcceptTcpClientAsync(_ended.Token));
        }

        async Task PassOnAsync(TcpClient accepted)
        {
            using TcpClient near = accepted;
            using TcpClient far = new();
            await far.ConnectAsync(IPAddress.Loopback, to);
            await Task.WhenAny(near.GetStream().CopyToAsync(far.GetStream()), far.GetStream().CopyToAsync(near.GetStream()));
        }
    }

    private sealed class HeldBackups(ISourceBackups backups, Task released) : ISourceBackups
    {
        public async Task<SourceBackup> DownloadAsync(IProgress<double>? receivedShare, CancellationToken cancellation)
        {
            await released.WaitAsync(cancellation);
            return await backups.DownloadAsync(receivedShare, cancellation);
        }
    }
}
