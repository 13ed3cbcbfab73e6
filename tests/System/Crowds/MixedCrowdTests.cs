using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Memory;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>No mix of crowds ends or stalls a node whose store is nearly full.</summary>
public sealed class MixedCrowdTests : ClusterTest
{
    private const int Kinds = 7;
    private const int ClientsOfKind = 8;
    private const int NameBytes = 8000;

    /// <summary>The entrances whose work is large.</summary>
    private static readonly string[] Entrances =
    [
        "searchFolder", "searchKeys", "replaceInFolder", "exportFolder", "exportKeys", "importFolder", "restoreFolder", "undoRun",
        "listBusiestOfPrefix", "listKeys", "/ui/keys", "/ui/changes", "/ui/diff", "/v3/kv/txn", "etcdserverpb.KV/Range",
    ];

    [Fact]
    public Task A_sample_of_one_mix_is_survived() => CrowdAsync(limitMiB: 256, mixes: 1);

    [Theory]
    [InlineData(256)]
    [InlineData(1024)]
    public Task Several_mixes_are_survived(long limitMiB) => CrowdAsync(limitMiB, mixes: 4);

    private static async Task FillAsync(ClusterMember member, string rootToken, long heapBytes)
    {
        using EtcdClient root = new(member.Process.Ports.ClientUrl) { Token = rootToken };
        int written = 0;

        async Task PutAsync(int count)
        {
            foreach (int[] numbers in Enumerable.Range(written, count).Chunk(100))
            {
                IEnumerable<RequestOp> puts = numbers.Select(static number => new RequestOp
                {
                    RequestPut = new() { Key = ByteString.CopyFromUtf8($"fill/{number}/".PadRight(NameBytes, 'n')) },
                });
                _ = (await root.TxnAsync(new TxnRequest { Success = { puts } }, Patience.Long)).Value;
            }

            written += count;
        }

        async Task<double> ReadKeyBytesAsync() =>
            Ceilings.PoolOf(heapBytes) - await MemberMetrics.ReadAsync(member, "webetcd_memory_share_limit_bytes{share=\"connections\"}");

        // The metric follows the store with a delay. Its next value covers all earlier puts, and one more key ensures that there is one.
        async Task<double> MeasureKeyBytesAsync()
        {
            double earlierBytes = await ReadKeyBytesAsync();
            await PutAsync(1);
            await Eventually.TrueAsync("the memory of the new keys", async () => await ReadKeyBytesAsync() != earlierBytes);
            return await ReadKeyBytesAsync();
        }

        // A long name counts up to twice, because it raises the average by which the keys of leases are estimated.
        double wantedBytes = 0.95 * Ceilings.KeysOf(heapBytes);
        for (double keyBytes; (keyBytes = await MeasureKeyBytesAsync()) < wantedBytes;)
        {
            await PutAsync(Math.Max(50, (int)((wantedBytes - keyBytes) / 2 / NameBytes)));
        }
    }

    private async Task CrowdAsync(long limitMiB, int mixes)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory limit");
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 1 });
        ClusterMember member = cluster.Members[0];
        member.OwnFlags = [$"--memory-limit={limitMiB}MiB", "--auth-token-ttl=7200"];
        await cluster.StartAsync();
        using HttpClient setup = EntranceTests.NewClient(member);
        (_, Visitor user, string rootToken) = await CrowdedNode.PrepareAsync(member.Process, setup);
        await FillAsync(member, rootToken, Ceilings.HeapOf(limitMiB << 20));
        using EtcdClient other = new(member.Process.Ports.ClientUrl) { Token = rootToken };

        // Each caller gets only half of a part, so one login could not fill the share.
        Visitor[] visitors = [user, .. await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => CrowdedNode.SignInAgainAsync(setup, user)))];
        CrowdRequest[] cases =
        [
            .. EntranceTests.AllCases.Where(static entrance => Entrances.Contains(entrance.Key))
                .SelectMany(static entrance => entrance.Value.Where((_, index) => !CaseStatuses.IsRefused(entrance.Key, index))),
        ];
        foreach (int seed in Enumerable.Range(SeedRange.First, mixes))
        {
            new Random(seed).Shuffle(cases);
            ConcurrentQueue<string> outcomes = [];
            using CancellationTokenSource deadline = new(EntranceTests.Deadline);
            var crowd = Task.WhenAll(Enumerable.Range(0, Kinds * ClientsOfKind).Select(async client =>
            {
                using HttpClient http = EntranceTests.NewClient(member);
                outcomes.Enqueue(await cases[client % Kinds].SendAsync(http, visitors[client / Kinds % visitors.Length], deadline.Token));
            }));
            do
            {
                Assert.Empty(await EntranceTests.PutAndRenewAsync(other));
            }
            while (await Task.WhenAny(crowd, Task.Delay(100)) != crowd);

            Tell($"seed {seed}: {string.Join("; ", cases.Take(Kinds))}: {string.Join(", ", outcomes.CountBy(static outcome => outcome))}");
            await crowd;
            Assert.Contains("200", outcomes);
        }

        await MemberMetrics.UntilReleasedAsync(member);
    }
}
