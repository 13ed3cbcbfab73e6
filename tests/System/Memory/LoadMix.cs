using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Memory;

/// <summary>All loads that fill the memory of a member, at once.</summary>
internal sealed class LoadMix : IDisposable
{
    private const int Large = MemoryLoads.LargeBytes;

    private readonly TestDirectory _directory = new();
    private readonly Dictionary<ClusterMember, int> _tlsPorts = [];
    private readonly string _authorityFile;
    private readonly int _connections;
    private readonly Action<string> _tell;

    /// <summary>Gives each member a port with TLS, so create it before the cluster starts.</summary>
    /// <param name="connections">How many watching connections are tried. A quarter of them use TLS.</param>
    public LoadMix(ServerCluster cluster, int connections, Action<string> tell)
    {
        _connections = connections;
        _tell = tell;
        using var authority = new TestAuthority(_directory.Root);
        TestCertificate certificate = authority.Issue("member");
        _authorityFile = authority.File;
        foreach (ClusterMember member in cluster.Members)
        {
            _tlsPorts[member] = LoopbackPorts.Free();
            member.OwnFlags =
            [
                $"--listen-client-urls={member.Ports.ClientUrl},https://127.0.0.1:{_tlsPorts[member]}",
                $"--cert-file={certificate.CertFile}",
                $"--key-file={certificate.KeyFile}",

                // On busy processors, the answer to a ping can wait longer than its timeout behind the events of thousands of streams.
                "--grpc-keepalive-timeout=0",
            ];
        }
    }

    /// <summary>A few watchers and stalled clients first, then crowds of watchers, each in any order. Then all kinds of writers and readers at once.</summary>
    public async Task RunAsync(ClusterMember member, MemoryLoads loads, Random random)
    {
        List<long> history = [];
        await Eventually.TrueAsync("32 large keys", async () => (history = await loads.OverwriteAsync(clients: 4, Large, count: 32)).Count == 32);
        await using ReverseProxy proxy = await ReverseProxy.StartAsync(new Uri(member.Ports.ClientUrl), "/etcd");
        using var proxied = new EtcdClient(proxy.Root.ToString(), Trusting(proxy.AuthorityFile));
        using var shared = new EtcdClient($"https://127.0.0.1:{_tlsPorts[member]}", Trusting(_authorityFile));
        await Eventually.TrueAsync("a connection with TLS", async () => (await shared.StatusAsync(Eventually.Deadline)).IsOk);

        // Beside a full store, the stalled clients can take all places, so that no later crowd is admitted.
        using var early = new WatchCrowd(_tlsPorts[member], Trusting(_authorityFile), "crowd/early", eventBytes: 30_000);
        await early.ConnectAsync(10, streamsPerConnection: 1);

        long[] starts = random.GetItems(history.ToArray(), 200);
        int[] counts = [.. Enumerable.Range(0, 6).Select(_ => random.Next(50, 100))];
        await RunInAnyOrderAsync(
            random,
            () => loads.StallWatchesAsync(10 * counts[0], static _ => 0),
            () => loads.StallWatchesAsync(2 * counts[1], number => starts[number]),
            () => loads.StallHttpWatchesAsync(2 * counts[2]),
            () => loads.StallReadsAsync(3 * counts[3]),
            () => loads.StallPutsAsync(counts[4] / 15));

        using var plain = new WatchCrowd(member.Ports.Client, tls: null, "crowd/plain", eventBytes: 300_000);
        using var encrypted = new WatchCrowd(_tlsPorts[member], Trusting(_authorityFile), "crowd/tls", eventBytes: 30_000);
        using var multiplexed = new WatchCrowd(member.Ports.Client, tls: null, "crowd/streams", eventBytes: 30_000);
        await RunInAnyOrderAsync(
            random,
            () => plain.ConnectAsync(_connections * 3 / 4, streamsPerConnection: 1),
            () => encrypted.ConnectAsync(_connections / 4, streamsPerConnection: 1),
            () => multiplexed.ConnectAsync(_connections / 100, streamsPerConnection: 100));

        // Until the stalled uploads are ended, large puts from their address are refused quickly. A client that repeats its put gets through.
        Task repeated = Eventually.TrueAsync("a large put that is repeated", async () => (await loads.PutAsync(clients: 1, Large, count: 1)).Count == 1);
        Task<List<long>> large = loads.PutAsync(clients: 64, Large, count: 64 + counts[5]);
        WatchCrowd[] crowds = [early, plain, encrypted, multiplexed];
        await Task.WhenAll(
        [
            repeated,
            large,
            loads.PutAsync(clients: 16, 32 << 10, count: 500),
            loads.PutAsync(clients: 8, 256, count: 500),
            loads.PutOverHttpAsync(32),
            loads.PutAtOnceAsync(proxied, count: 24),
            loads.ReadAndWriteAsync(shared, reads: 72),
            .. crowds.Select(crowd => NotifyAsync(member, crowd)),
        ]);
        _tell($"{(await large).Count} of {64 + counts[5]} large puts were acknowledged at the first try");
        Assert.Contains(crowds, crowd => crowd.Admitted > 0);

        // Now large puts get through, while the crowds and the stalled watchers still hold their memory.
        Task<List<long>> later = loads.PutAsync(clients: 8, Large, count: 64);
        await Task.WhenAll(later, loads.ReadAndWriteAsync(shared, reads: 24));
        _tell($"{(await later).Count} of 64 later large puts were acknowledged");
    }

    /// <summary>After the loads have ended, their places must be free for new clients.</summary>
    public async Task AdmitLateCrowdAsync(ClusterMember member)
    {
        const int Connections = 50;
        await Eventually.TrueAsync($"places for {Connections} new connections with TLS", async () =>
        {
            using var late = new WatchCrowd(_tlsPorts[member], Trusting(_authorityFile), "crowd/late", eventBytes: 30_000);
            await late.ConnectAsync(Connections, streamsPerConnection: 1);
            await NotifyAsync(member, late);
            return late.Admitted == Connections;
        });
    }

    public void Dispose() => _directory.Dispose();

    private static async Task RunInAnyOrderAsync(Random random, params Func<Task>[] steps)
    {
        random.Shuffle(steps);
        foreach (Func<Task> step in steps)
        {
            await step();
        }
    }

    private static SslClientAuthenticationOptions Trusting(string authorityFile)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(authorityFile);
        return new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            CertificateChainPolicy = policy,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
        };
    }

    /// <summary>Puts the key of a crowd. Its admitted streams read all that they get, so each must get the event.</summary>
    private async Task NotifyAsync(ClusterMember member, WatchCrowd crowd)
    {
        var put = new PutRequest { Key = MemoryLoads.KeyOf(crowd.Key), Value = ByteString.CopyFrom(new byte[crowd.EventBytes]) };
        await Eventually.TrueAsync($"the put of {crowd.Key}", async () => (await member.Client.PutAsync(put, Eventually.Deadline)).IsOk);
        int receivers = await crowd.CountReceiversAsync();
        _tell($"{crowd.Key}: {receivers} of {crowd.Admitted} admitted streams got the event");
        Assert.Equal(crowd.Admitted, receivers);
    }
}
