using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using Protos = WebEtcd.Shared.Protos;

namespace WebEtcd.SystemTests.Faults;

/// <summary>Members are stopped by SIGTERM and started again, one after the other, as for an upgrade. None of 256 concurrent writes may fail; the client never sends one twice.</summary>
public sealed class RollingRestartTests : ClusterTest
{
    private const int Restarts = 3;
    private const int Clients = 16;
    private const int WritersPerClient = 16;
    private const int Writes = 1_000;
    private readonly ConcurrentQueue<string> _failures = [];
    private long _written;

    [Fact]
    public async Task No_write_fails_while_members_are_restarted_one_after_the_other()
    {
        ServerCluster cluster = await StartAsync();
        EtcdClient[] clients = [.. Enumerable.Range(0, Clients).Select(_ => new EtcdClient(new EtcdClientOptions { Endpoints = cluster.Endpoints }))];
        for (int i = 0; i < Restarts; i++)
        {
            // A leader hands leadership over before it stops; a follower still waits for the writes that it has forwarded.
            ClusterMember leader = await cluster.LeaderAsync();
            ClusterMember member = i % 2 == 0 ? leader : cluster.Members.First(one => one != leader);
            await StopUnderLoadAsync(member, clients);
            await cluster.RestartAsync(member);
        }

        foreach (EtcdClient client in clients)
        {
            await client.DisposeAsync();
        }

        Tell($"{_written} writes answered, {_failures.Count} failed");
        Assert.True(_failures.IsEmpty, $"{_failures.Count} writes failed, {_written} were answered:\n{string.Join('\n', _failures.Take(20))}");
    }

    /// <summary>Kubernetes decodes objects while it reads them, and its client does not repeat a <c>RangeStream</c>.</summary>
    [Fact]
    public async Task A_range_stream_that_has_begun_finishes_at_each_member_that_stops()
    {
        const int Keys = 100;
        ServerCluster cluster = await StartAsync();
        var all = new Protos.RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") };
        for (int i = 0; i < Keys; i++)
        {
            var put = new Protos.PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = ByteString.CopyFrom(new byte[140_000]) };
            Assert.True((await cluster.Members[0].Client.PutAsync(put, Patience.Long)).IsOk);
        }

        foreach (ClusterMember member in cluster.Members)
        {
            using Client.EtcdStream list = member.Client.Open("etcdserverpb.KV/RangeStream", cluster.Ended);
            await list.SendAsync(all);
            list.EndSending();
            List<Protos.RangeResponse> chunks = [(await list.ReceiveAsync(Protos.RangeStreamResponse.Parser))!.RangeResponse];

            // The watch is younger than the list. So when it has ended, the stop has ended all long calls.
            using Client.EtcdStream watch = member.Client.Open("etcdserverpb.Watch/Watch", cluster.Ended);
            await watch.SendAsync(new Protos.WatchRequest { CreateRequest = new Protos.WatchCreateRequest { Key = all.Key } });
            await watch.ReceiveAsync(Protos.WatchResponse.Parser);
            Task stop = member.TerminateAsync();
            Assert.Null(await watch.ReceiveAsync(Protos.WatchResponse.Parser).Soon());
            while (await list.ReceiveAsync(Protos.RangeStreamResponse.Parser).Soon() is { } chunk)
            {
                chunks.Add(chunk.RangeResponse);
                await Task.Delay(10, cluster.Ended);
            }

            Assert.Equal(("(Ok, )", Keys, Keys), (await list.StatusAsync(), chunks.Sum(chunk => chunk.Kvs.Count), chunks[^1].Count));
            await stop;
            await cluster.RestartAsync(member);
        }
    }

    /// <summary>The load ends with the stop: on a machine with few processors, the member would take long to start beside it.</summary>
    private async Task StopUnderLoadAsync(ClusterMember member, EtcdClient[] clients)
    {
        using var stop = new CancellationTokenSource();
        var writing = Task.WhenAll(clients.SelectMany((client, number) => Enumerable.Range(0, WritersPerClient).Select(writer => WriteAsync(client, $"{number}/{writer}", stop.Token))));
        await WrittenAsync(Writes);
        await member.TerminateAsync();
        await WrittenAsync(Writes);
        await stop.CancelAsync();
        await writing;
    }

    private async Task WriteAsync(EtcdClient client, string key, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await client.PutAsync(key, "1", CancellationToken.None);
                Interlocked.Increment(ref _written);
            }
            catch (EtcdException error)
            {
                _failures.Enqueue(error.Message);
            }
        }
    }

    private Task WrittenAsync(int more)
    {
        long enough = Interlocked.Read(ref _written) + more;
        return Eventually.TrueAsync($"{more} writes", () => Task.FromResult(Interlocked.Read(ref _written) >= enough));
    }
}
