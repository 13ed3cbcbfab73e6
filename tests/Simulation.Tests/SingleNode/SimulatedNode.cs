using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

/// <summary>One life of a whole member on a disk that may fail: storage, state machine, Raft, all threads, and the services behind the APIs.</summary>
internal sealed class SimulatedNode : IAsyncDisposable
{
    /// <summary>After this time an operation counts as stuck.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly string DataDirectory = Path.GetFullPath("/data/node");
    private readonly Lifetime _lifetime;

    private SimulatedNode(NodeRuntime runtime, MemberServices services, Lifetime lifetime)
    {
        _lifetime = lifetime;
        Runtime = runtime;
        FailStop = runtime.FailStop;
        Proposer = services.Proposer;
        Keys = services.Keys;
        Leases = services.Leases;
        DiskMonitor = new FullDiskMonitor(
            runtime.State.Machine, runtime.State.Storage, services.Quota, services.Proposer, runtime.Headers, runtime.Clock,
            NullLogger<FullDiskMonitor>.Instance, memory: null);
    }

    public NodeRuntime Runtime { get; }

    public FailStop FailStop { get; }

    public Proposer Proposer { get; }

    public IKeyValueService Keys { get; }

    public ILeaseService Leases { get; }

    /// <summary>Its timer is not started.</summary>
    public FullDiskMonitor DiskMonitor { get; }

    /// <summary>Completes when the node stops its host.</summary>
    public Task StopRequested => _lifetime.Stopped.Task;

    /// <summary>Recovers and starts a node. Exceptions of the disk pass through.</summary>
    public static Task<SimulatedNode> StartAsync(IDisk disk, params string[] flags) => StartAsync(disk, flags, Shrink);

    public static async Task<SimulatedNode> StartAsync(IDisk disk, string[] flags, Func<Storage.StorageOptions, Storage.StorageOptions> adjustStorage)
    {
        NodeOptions options = NodeOptionsParser.Parse(["--data-dir", DataDirectory, .. flags], new Dictionary<string, string?>()).Options!;
        var lifetime = new Lifetime();
        var failStop = new FailStop(lifetime, NullLogger<FailStop>.Instance);
        NodeRuntime runtime = await Task.Run(
            () => NodeRuntime.Open(
                options,
                new NodeEnvironment(disk, TimeProvider.System, static (_, _) => new NoPeers()) { AdjustStorage = adjustStorage },
                _ => ClusterStart.Found(options),
                failStop,
                NullLoggerFactory.Instance)).WaitAsync(Patience);
        var services = new MemberServices(runtime, options);
        var node = new SimulatedNode(runtime, services, lifetime);
        runtime.Start(new ServiceHooks(services.PeerCalls, services.Quota.RaiseAlarm, Removed: static () => { }));
        return node;
    }

    /// <summary>Reads the whole state. The read is linearizable, so all committed entries are applied before it returns.</summary>
    public async Task<StoreState> ReadStateAsync(History history)
    {
        RangeResponse all = await ReadAllAsync().WaitAsync(Patience);
        long compacted = Runtime.State.Machine.Kv.CompactedRevision;
        var events = new List<Event>();
        Runtime.State.Machine.Kv.ReadEvents(Math.Max(2, compacted + 1), all.Header.Revision, int.MaxValue, events);
        history.See(events);
        var leases = new SortedDictionary<long, IReadOnlyList<string>>();
        foreach (LeaseStatus lease in (await Leases.LeasesAsync(new LeaseLeasesRequest(), CallContext.None)).Leases)
        {
            LeaseTimeToLiveResponse answer = await Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease.ID, Keys = true }, CallContext.None);
            leases[lease.ID] = [.. answer.Keys.Select(key => key.ToStringUtf8())];
        }

        return new StoreState(all.Header.Revision, compacted, all.Kvs, leases);
    }

    /// <summary>Repeats a read that timed out: the node shares the processors with all other tests.</summary>
    public async Task<RangeResponse> ReadAllAsync()
    {
        while (true)
        {
            try
            {
                return await Keys.RangeAsync(Workload.Everything(), CallContext.None);
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.Timeout && !FailStop.HasFailed)
            {
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.Run(Runtime.Dispose).WaitAsync(Patience);
        }
        finally
        {
            // These failures are intended, so they must not appear in the log of the test run.
            Environment.ExitCode = 0;
        }
    }

    /// <summary>Small files and caches, so that a short life uses many segments, pages and checkpoints.</summary>
    public static Storage.StorageOptions Shrink(Storage.StorageOptions derived) => derived with
    {
        GuardsAgainstEtcd = false,
        WalSegmentBytes = 16 << 10,
        CheckpointLogBytes = 24 << 10,
        CatchUpEntries = 5,
        RevisionMemoryBytes = 1 << 14,
        RevisionSegmentBytes = 1 << 13,
        RevisionPageBits = 12,
        LogBytesPerOutlineByte = 1,
        RevisionIndexBytes = 1 << 12,
        ReserveBytes = 1 << 16,
    };

    private sealed class Lifetime : IHostApplicationLifetime
    {
        public TaskCompletionSource Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken ApplicationStarted => CancellationToken.None;

        public CancellationToken ApplicationStopping => CancellationToken.None;

        public CancellationToken ApplicationStopped => CancellationToken.None;

        public void StopApplication() => Stopped.TrySetResult();
    }
}

/// <summary>The state of a recovered node.</summary>
/// <param name="CompactedRevision">-1 for none.</param>
/// <param name="Leases">The keys that are attached to each lease, in order.</param>
internal sealed record StoreState(long Revision, long CompactedRevision, IReadOnlyList<KeyValue> Keys, IReadOnlyDictionary<long, IReadOnlyList<string>> Leases);

/// <summary>The transport of a member without peers.</summary>
internal sealed class NoPeers : IPeerTransport
{
    public bool IsConnected(ulong memberId) => false;

    public IReadOnlyList<PeerLinkView> Links => [];

    public void Start()
    {
    }

    public void SetPeers(IReadOnlyList<PeerAddress> peers) => Assert.True(peers.Count <= 1, "this member is alone");

    public void Send(IReadOnlyList<Message> messages) => Assert.Empty(messages);

    public Task<ReadOnlyMemory<byte>> CallAsync(ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        throw new EtcdException(EtcdErrors.NoLeader);

    public void DiscardUnsent(string reason) => throw new NotSupportedException();

    public void SetBlocked(ulong memberId, bool inbound, bool outbound) => throw new InvalidOperationException("there is no link");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
