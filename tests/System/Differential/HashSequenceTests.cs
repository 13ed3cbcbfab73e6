using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Differential;

/// <summary>
/// Random histories with compactions: after every step, the hashes of many revisions must equal those of etcd. The seeds are those of
/// <c>WEBETCD_DIFFERENTIAL_SEEDS</c>.
/// </summary>
public sealed class HashSequenceTests
{
    private const int Steps = 60;

    [Fact]
    public async Task Hashes_of_compacted_revisions_are_those_of_etcd()
    {
        foreach (int seed in SeedRange.Of("WEBETCD_DIFFERENTIAL_SEEDS", 3))
        {
            var random = new Random(seed);
            await using ServerPair pair = await ServerPair.StartAsync();
            List<string> history = [];
            long revision = 1;
            for (int step = 0; step < Steps; step++)
            {
                (string method, IMessage request) = Next(random, revision);
                history.Add($"{method} {request}");
                long[] revisions = await Task.WhenAll(pair.Servers.Select(server => RunAsync(server, method, request)));
                Assert.True(revisions[0] == revisions[1], $"seed {seed}: {string.Join(", ", revisions)} after\n{string.Join('\n', history)}");
                revision = revisions[0];
                for (long asked = 0; asked <= revision + 1; asked += revision < 12 ? 1 : random.Next(1, 4))
                {
                    string[] answers = await Task.WhenAll(pair.Servers.Select(server => HashAsync(server, asked)));
                    Assert.True(answers[0] == answers[1], $"seed {seed}, hash at {asked}: etcd says {answers[0]}, webetcd {answers[1]}, after\n{string.Join('\n', history)}");
                }
            }
        }
    }

    private static (string Method, IMessage Request) Next(Random random, long revision)
    {
        var key = ByteString.CopyFromUtf8($"k{random.Next(3)}");
        var put = new PutRequest { Key = key, Value = ByteString.CopyFromUtf8($"{random.Next(1000)}") };
        return random.Next(10) switch
        {
            < 4 => ("KV/Put", put),
            < 6 => ("KV/DeleteRange", new DeleteRangeRequest { Key = key }),
            6 => ("KV/DeleteRange", new DeleteRangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }),
            7 => ("KV/Txn", new TxnRequest
            {
                Success =
                {
                    new RequestOp { RequestPut = put },
                    new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("k4"), RangeEnd = ByteString.CopyFromUtf8("k9") } },
                    new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8("z") } },
                },
            }),
            _ => ("KV/Compact", new CompactionRequest { Revision = Math.Max(1, revision - random.Next(4)), Physical = true }),
        };
    }

    private static async Task<long> RunAsync(Server server, string method, IMessage request)
    {
        // All these responses begin with a header. A compaction may be rejected.
        await server.Grpc.CallAsync($"etcdserverpb.{method}", request, PutResponse.Parser, Patience.Long);
        return (await server.Grpc.RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("k") }, Patience.Long)).Value.Header.Revision;
    }

    private static async Task<string> HashAsync(Server server, long revision)
    {
        Answer<HashKVResponse> answer = await server.Grpc.HashKvAsync(revision, Patience.Long);
        return answer.IsOk ? $"{answer.Value.Hash} after {answer.Value.CompactRevision}" : $"{answer.Code}: {answer.Text}";
    }
}
