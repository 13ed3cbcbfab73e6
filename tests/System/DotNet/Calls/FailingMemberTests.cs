using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Client;
using WebEtcd.Extensions.Configuration;
using WebEtcd.Extensions.Hosting;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.DotNet.Calls;

/// <summary>
/// Each use of the packages goes on, with the default time limits, while the leader is dead, frozen or cut off. Each fault has one cluster.
/// All rows run side by side, each with a client on the failing member and with one on another member.
/// </summary>
public sealed class FailingMemberTests : ClusterTest
{
    private static readonly Func<Row, Task>[] Uses = [ReadAsync, WriteAsync, WatchAsync, LockAsync, ReleaseAsync, LeadAsync, ConfigureAsync];

    private enum Fault
    {
        Dead,
        Frozen,
        CutOff,
    }

    [Theory]
    [MemberData(nameof(SharedServers.Kinds), MemberType = typeof(SharedServers))]
    public async Task No_member_holds_a_program_up(string kind)
    {
        ServerProgram program = SharedServers.Program(kind);
        Fault[] faults = Enum.GetValues<Fault>();
        ServerCluster[] clusters = await Task.WhenAll(
            faults.Select(fault => StartAsync(new ClusterOptions { Program = program, HasFaultNetwork = fault == Fault.CutOff })));

        string[] failures = [.. (await Task.WhenAll(clusters.Zip(faults, RunRowsAsync))).SelectMany(results => results).OfType<string>()];

        Assert.True(failures.Length == 0, string.Join('\n', failures));
    }

    private static async Task<string?[]> RunRowsAsync(ServerCluster cluster, Fault fault)
    {
        ClusterMember failing = await cluster.LeaderAsync();
        ClusterMember other = cluster.Members.First(member => member != failing);
        await using EtcdClient witness = new(other.Ports.ClientUrl);
        TaskCompletionSource failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Scene scene = new(cluster, failing, witness, failed.Task);
        Row[] rows = [.. Uses.SelectMany(use => new[] { new Row(use, fault, failing, scene), new Row(use, fault, other, scene) })];
        Task<string?[]> results = Task.WhenAll(rows.Select(row => row.RunAsync()));
        await Task.WhenAll(rows.Select(row => row.Prepared));

        if (fault == Fault.CutOff)
        {
            cluster.Network!.Isolate(failing.Name);
        }
        else
        {
            await (fault == Fault.Dead ? failing.KillAsync() : failing.PauseAsync());
        }

        failed.SetResult();
        return await results;
    }

    private static async Task ReadAsync(Row row)
    {
        await row.Etcd.PutAsync(row.Key, "1");
        await row.FaultAsync();
        Assert.Equal("1", await row.Etcd.GetTextAsync(row.Key));
    }

    private static async Task WriteAsync(Row row)
    {
        await row.Etcd.PutAsync(row.Key, "1");
        await row.FaultAsync();
        Exception? error = await Record.ExceptionAsync(() => row.Etcd.PutAsync(row.Key, "2"));
        Assert.True(error is null or EtcdException { MayHaveHappened: true }, $"{error}");

        await row.ElectionAsync();
        await row.Etcd.PutAsync(row.Key, "3");
        Assert.InRange((await row.Etcd.GetAsync(row.Key))!.Version, error is null ? 3 : 2, 3);
    }

    private static async Task WatchAsync(Row row)
    {
        EtcdWatchOptions options = new() { FromRevision = await row.Etcd.PutAsync(row.Key, "1") };
        await using IAsyncEnumerator<EtcdEvent> changes = row.Etcd.WatchAsync(EtcdRange.Key(row.Key), options).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());
        Task<bool> next = changes.MoveNextAsync().AsTask();
        await row.FaultAsync();
        await row.ElectionAsync();
        await row.Witness.PutAsync(row.Key, "2");
        Assert.True(await next);
        Assert.Equal("2", changes.Current.Entry?.Value.ToString());
    }

    private static async Task LockAsync(Row row)
    {
        await row.Etcd.GetAsync(row.Key);
        await row.FaultAsync();
        await using EtcdLock held = await row.Etcd.LockAsync(row.Key);
        Assert.Equal(1, await row.Witness.CountAsync(EtcdRange.Prefix(row.Key + "/")));
    }

    private static async Task ReleaseAsync(Row row)
    {
        EtcdLock held = await row.Etcd.LockAsync(row.Key, TimeSpan.FromHours(1));
        await row.FaultAsync();
        await row.ElectionAsync();
        await held.DisposeAsync();
        await using EtcdLock next = await row.Witness.LockAsync(row.Key);
    }

    private static async Task LeadAsync(Row row)
    {
        EtcdLeadership former = await row.Witness.CampaignAsync(row.Key, "former");
        using Worker standby = new(row.Etcd, row.Key);
        await standby.StartAsync(default);
        await Eventually.TrueAsync("both candidates", async () => await row.Witness.CountAsync(EtcdRange.Prefix(row.Key + "/")) == 2);
        await row.FaultAsync();
        await row.ElectionAsync();
        await former.DisposeAsync();
        Assert.True(await standby.Leads.Task > former.FencingToken);
        await standby.StopAsync(default);
    }

    // The first member of a provider is random, so starts are repeated until one begins at the member of the row.
    private static async Task ConfigureAsync(Row row)
    {
        await row.Witness.PutAsync(row.Key + "/Colour", "blue");
        await row.FaultAsync();
        int firstPort;
        do
        {
            firstPort = 0;
            EtcdConfigurationSource source = new() { Prefix = row.Key, Client = { Endpoints = row.Endpoints, LoggerFactory = NullLoggerFactory.Instance } };
            source.Client.ConfigureTransport = handler => handler.ConnectCallback = async (context, cancellation) =>
            {
                Interlocked.CompareExchange(ref firstPort, context.DnsEndPoint.Port, 0);
                Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(context.DnsEndPoint, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            };
            using var configuration = (ConfigurationRoot)await Task.Factory.StartNew(
                new ConfigurationBuilder().Add(source).Build, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            Assert.Equal("blue", configuration["Colour"]);
        }
        while (firstPort != row.Etcd.Endpoint.Port);
    }

    /// <param name="Witness">A client that knows only a member that keeps working.</param>
    private sealed record Scene(ServerCluster Cluster, ClusterMember Failing, EtcdClient Witness, Task Failed)
    {
        public Lazy<Task> Election { get; } = new(() => Cluster.LeaderAsync(but: Failing));
    }

    private sealed class Row(Func<Row, Task> use, Fault fault, ClusterMember member, Scene scene)
    {
        private readonly TaskCompletionSource _prepared = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Key => $"{fault}, {use.Method.Name} at {(member == scene.Failing ? "the failing" : "another")} member";

        public string Endpoints => scene.Cluster.Endpoints;

        public EtcdClient Etcd { get; private set; } = null!;

        public EtcdClient Witness => scene.Witness;

        public Task Prepared => _prepared.Task;

        /// <summary>Waits until all rows are prepared and the member has failed.</summary>
        public Task FaultAsync()
        {
            _prepared.SetResult();
            return scene.Failed;
        }

        public Task ElectionAsync() => scene.Election.Value;

        /// <summary>Returns the failure; null if the row holds.</summary>
        public async Task<string?> RunAsync()
        {
            await using EtcdClient etcd = Etcd = Connect();
            Exception? error = await Record.ExceptionAsync(() => use(this).Soon());
            _prepared.TrySetResult();
            return error is null ? null : $"{Key}: {error}";
        }

        private EtcdClient Connect()
        {
            while (true)
            {
                EtcdClient etcd = new(Endpoints);
                if (etcd.Endpoint.Port == member.Ports.Client)
                {
                    return etcd;
                }

                etcd.Dispose();
            }
        }
    }

    private sealed class Worker(EtcdClient client, string election) : EtcdLeaderService(client, election, NullLogger.Instance)
    {
        public TaskCompletionSource<long> Leads { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task LeadAsync(EtcdLeadership leadership, CancellationToken cancellationToken)
        {
            await leadership.ProclaimAsync("standby", cancellationToken);
            Leads.TrySetResult(leadership.FencingToken);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
