using System.Net;
using Google.Protobuf;
using WebEtcd.Bench.Kubernetes;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Differential;

/// <summary>Lists in the manner of Kubernetes 1.37: by <c>RangeStream</c> from WebEtcd, and by <c>Range</c> from etcd 3.5, which lacks that call.</summary>
public sealed class KubernetesListTests
{
    [Fact]
    public async Task Both_servers_are_listed_with_every_page_size()
    {
        const int Pods = 45;
        await using ServerPair pair = await ServerPair.StartAsync();
        foreach (Server server in pair.Servers)
        {
            // Twenty of these values fill a chunk.
            for (int i = 0; i < Pods; i++)
            {
                var key = ByteString.CopyFromUtf8($"{Registry.PrefixOf(Resource.Pods)}{i}");
                Assert.True((await server.Grpc.PutAsync(new PutRequest { Key = key, Value = ByteString.CopyFrom(new byte[6700]) }, Patience.Long)).IsOk);
            }

            for (int pageSize = 1; pageSize <= Pods + 1; pageSize++)
            {
                await ObjectLists.ReadAsync(new DnsEndPoint("127.0.0.1", server.Node.Ports.Client), Resource.Pods, pageSize, prefersStream: true);
            }
        }

        string metrics = await pair.Servers[1].Node.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Matches("grpc_server_started_total{grpc_method=\"RangeStream\"[^}]*\"server_stream\"} [1-9]", metrics);
    }
}
