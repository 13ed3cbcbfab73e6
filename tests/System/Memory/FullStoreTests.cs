using System.Net;
using System.Text.Json;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Single large pieces of work for a member with 256 MiB, mostly beside 95 % of the keys that it allows.</summary>
public sealed class FullStoreTests : ClusterTest
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Files_and_deletions_are_limited_by_the_free_memory_and_all_watchers_get_a_large_deletion()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory budget");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Flags = ["--memory-limit=256MiB"] });
        ClusterMember member = cluster.Members[0];
        var monitor = new MemberMonitor(cluster, 256);
        Assert.Equal(HttpStatusCode.OK, await ImportAsync(member, keys: 500));
        await monitor.WatchAsync(FullStore.FillAsync(member, 256));

        await Eventually.TrueAsync("the refusal of a file that has fitted before", async () =>
            await ImportAsync(member, keys: 500) == HttpStatusCode.RequestEntityTooLarge);
        Task<HttpStatusCode[]> imports = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => ImportAsync(member, keys: 180)));
        await monitor.WatchAsync(imports);
        Assert.All(await imports, status => Assert.Equal(HttpStatusCode.OK, status));

        var both = new TxnRequest { Success = { DeletionOf("full/000"), DeletionOf("full/001") } };
        Assert.Contains("the ranges have more than", (await member.Client.TxnAsync(both, Eventually.Deadline)).Text, StringComparison.Ordinal);

        await monitor.WatchAsync(DeleteWatchedAsync(member));
        Tell(monitor.ToString());
    }

    [Fact]
    public async Task Many_clients_put_large_values_and_read_the_keys_of_a_large_lease()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory budget");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1, Flags = ["--memory-limit=256MiB"] });
        ClusterMember member = cluster.Members[0];
        var monitor = new MemberMonitor(cluster, 256);
        using var loads = new MemoryLoads(member);
        await monitor.WatchAsync(loads.OverwriteAsync(clients: 120, valueBytes: 1_400_000, count: 480));

        long lease = (await member.Client.LeaseGrantAsync(3600)).Value.ID;
        var request = new LeaseTimeToLiveRequest { ID = lease, Keys = true };
        Task<Answer<LeaseTimeToLiveResponse>> ListAsync() =>
            member.Client.CallAsync("etcdserverpb.Lease/LeaseTimeToLive", request, LeaseTimeToLiveResponse.Parser, Eventually.Deadline);
        await AttachAsync(member, lease, 0, 100);
        Task<Answer<LeaseTimeToLiveResponse>[]> lists = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => ListAsync()));
        await monitor.WatchAsync(lists);
        Assert.Contains(await lists, answer => answer.IsOk && answer.Value.Keys.Count == 100);
        Assert.All(await lists, answer => Assert.True(answer.IsOk || answer.Outcome == Outcome.Refused, answer.Text));

        await AttachAsync(member, lease, 100, 200);
        Assert.Contains("the keys of this lease need more than", (await ListAsync()).Text, StringComparison.Ordinal);
    }

    private static async Task AttachAsync(ClusterMember member, long lease, int first, int count)
    {
        for (int number = first; number < first + count; number++)
        {
            var put = new PutRequest { Key = MemoryLoads.KeyOf($"leased/{number}".PadRight(100_000, 'x')), Lease = lease };
            Assert.True((await member.Client.PutAsync(put, Eventually.Deadline)).IsOk);
        }
    }

    /// <summary>The prefix ends with a digit, and has 100,000 keys.</summary>
    private static RequestOp DeletionOf(string prefix) => new()
    {
        RequestDeleteRange = new DeleteRangeRequest { Key = MemoryLoads.KeyOf(prefix), RangeEnd = MemoryLoads.KeyOf(prefix + ":") },
    };

    /// <summary>Each key takes 11 kB of the file.</summary>
    private static async Task<HttpStatusCode> ImportAsync(ClusterMember member, int keys)
    {
        string value = string.Concat(Enumerable.Repeat("line: abc\n", 1000));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/import/new/?dryRun")
        {
            Content = new StringContent(JsonSerializer.Serialize(Enumerable.Range(0, keys).ToDictionary(number => $"k{number}", _ => value))),
        };

        // Otherwise the refusal of a body could close the connection while the body is sent.
        request.Headers.ExpectContinue = true;
        using HttpResponseMessage response = await member.Process.Http.SendAsync(request, Cancellation);
        return response.StatusCode;
    }

    private static async Task DeleteWatchedAsync(ClusterMember member)
    {
        var address = new Uri("/api/v1/watch?key=full/000&prefix", UriKind.Relative);
        Stream[] streams = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => member.Process.Http.GetStreamAsync(address, Cancellation)));
        Task<int[]> counts = Task.WhenAll(streams.Select(CountEventsAsync));
        Answer<TxnResponse> answer = await member.Client.TxnAsync(new TxnRequest { Success = { DeletionOf("full/000") } }, Eventually.Deadline);
        Assert.True(answer.IsOk, answer.ToString());
        Assert.All(await counts.WaitAsync(Eventually.Deadline, Cancellation), count => Assert.Equal(100_000, count));
    }

    private static async Task<int> CountEventsAsync(Stream stream)
    {
        using var reader = new StreamReader(stream);
        int count = 0;
        while (count < 100_000 && await reader.ReadLineAsync(Cancellation) is { } line)
        {
            count += line.StartsWith("data: {\"type\":\"delete\"", StringComparison.Ordinal) ? 1 : 0;
        }

        return count;
    }
}
