using System.Net;
using System.Text;
using Google.Protobuf;
using WebEtcd.Bench.Kubernetes;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Bench;

/// <summary>The load of a Kubernetes cluster reaches a real server completely, and notices a server that is not consistent.</summary>
public sealed class KubernetesTests : IAsyncLifetime
{
    private readonly TestDirectory _directory = new();
    private readonly KubernetesOptions _options = new() { Systems = [], Directory = "", PodsPerNode = 3, PodsPerSecond = 100, Seconds = 2, WarmupSeconds = 0.5, CompactionSeconds = 300, ApiServers = 2 };
    private ServerNode _node = null!;

    private DnsEndPoint Server => new("127.0.0.1", _node.Ports.Client);

    public async ValueTask InitializeAsync() => _node = await ServerNode.StartAsync(ServerProgram.Target(), _directory["data"]);

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_that_grows_is_written_watched_and_listed(bool streamsLists)
    {
        using ControlPlane controlPlane = await ControlPlane.ConnectAsync(Server, _options with { StreamsLists = streamsLists });
        foreach (int nodes in (int[])[200, 400])
        {
            var shape = new ClusterShape(nodes, _options.PodsPerNode, _options.PodsPerSecond);
            await controlPlane.GrowAsync(shape);
            ClusterFigures figures = await controlPlane.RunAsync(shape);
            Assert.Empty(figures.Errors);
            Assert.InRange(figures.Writes.Count, shape.WritesPerSecond * _options.Seconds * 0.9, shape.WritesPerSecond * _options.Seconds * 1.1);
            Assert.InRange(figures.WatchLag.Count, 1, figures.Writes.Count * _options.ApiServers);
            Assert.True(figures.Progress.Count > 0 && figures.Lists is { Pods: > 0, Nodes: > 0 });
        }
    }

    [Fact]
    public async Task A_change_that_no_apiserver_made_is_noticed()
    {
        using ControlPlane controlPlane = await ControlPlane.ConnectAsync(Server, _options);
        var shape = new ClusterShape(200, _options.PodsPerNode, _options.PodsPerSecond);
        await controlPlane.GrowAsync(shape);
        byte[] key = new byte[Registry.MaximumKeySize];
        string lease = Encoding.ASCII.GetString(key, 0, Registry.WriteKey(key, Resource.Leases, 1));
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(Server);
        await caller.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8(lease) }, PutResponse.Parser);
        ClusterFigures figures = await controlPlane.RunAsync(shape);
        Assert.Contains("another revision", Assert.Single(figures.Errors).Key, StringComparison.Ordinal);
    }
}
