using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>
/// Three members of 0.1.0 were killed with entries after their last checkpoint. m1 lacks the 20 acknowledged keys below <c>tail/</c>.
/// Only the leader, m3, has three further writes, which were never committed.
/// </summary>
public sealed class ReleasedClusterTests : IDisposable
{
    private const long Revision = 177;
    private const uint Hash = 1194104137;

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(2, 3, 1)]
    public async Task A_killed_cluster_of_the_first_release_opens_with_all_acknowledged_writes(int first, int second, int late)
    {
        await ReleasedDataTests.UnpackAsync("cluster-v1-f3be417.tar.xz", _directory);
        await using ServerNode one = Launch(first), other = Launch(second);
        await one.WaitHealthyAsync();
        await using ServerNode last = Launch(late);

        foreach (ServerNode node in new[] { one, other, last })
        {
            await node.WaitHealthyAsync();
            using EtcdClient client = new(node.Ports.ClientUrl);
            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("u") };
            RangeResponse keys = (await client.RangeAsync(all, Patience.Long)).Value;
            Assert.Equal((124, 5), (keys.Kvs.Count, keys.Kvs.Count(pair => pair.Lease != 0)));
            Assert.Equal(Hash, (await client.HashKvAsync(Revision, Patience.Long)).Value.Hash);
            Assert.True((await client.PutAsync(Requests.Put("written", "v"), Patience.Long)).IsOk);
        }
    }

    /// <summary>The peer URLs are in the data. No other test uses these addresses.</summary>
    private ServerNode Launch(int number)
    {
        var ports = ServerPorts.Free();
        string peerUrl = $"http://127.41.0.{number}:27811";
        return ServerNode.LaunchWith(ServerProgram.WebEtcd(), ports,
        [
            $"--name=m{number}", $"--data-dir={_directory[$"m{number}"]}", "--auto-compaction-retention=0",
            $"--listen-client-urls={ports.ClientUrl}", $"--advertise-client-urls={ports.ClientUrl}",
            $"--listen-peer-urls={peerUrl}", $"--initial-advertise-peer-urls={peerUrl}",
        ]);
    }
}
