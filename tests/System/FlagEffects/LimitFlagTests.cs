using System.Net;
using System.Text;
using System.Text.Json;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags that limit requests and memory.</summary>
public sealed class LimitFlagTests : FlagTest
{
    [Fact]
    public async Task Each_API_takes_a_request_up_to_a_raised_limit()
    {
        ClusterMember node = await StartNodeAsync("--max-request-bytes=16000000");

        // With the default limit, the body of a REST transaction can already have several megabytes.
        Assert.All(await PutThroughEachApiAsync(node, bytes: 12_000_000), result => Assert.True(result.IsOk, result.ToString()));
    }

    [Fact]
    public async Task Each_API_refuses_a_request_above_a_lowered_limit_and_bulk_operations_take_smaller_steps()
    {
        ClusterMember node = await StartNodeAsync("--max-request-bytes=50000");

        Assert.All(await PutThroughEachApiAsync(node, bytes: 45_000), result => Assert.True(result.IsOk, result.ToString()));
        Assert.All(await PutThroughEachApiAsync(node, bytes: 51_000), result => Assert.False(result.IsOk, result.ToString()));

        string file = JsonSerializer.Serialize(Enumerable.Range(0, 20).ToDictionary(i => $"bulk/{i}", _ => new string('v', 10_000)));
        Assert.Equal(20, (int)(await node.PostAsync("/api/v1/import", file)).ReadJson()["written"]!);
    }

    [Fact]
    public async Task Each_API_takes_a_transaction_up_to_the_limit_of_operations()
    {
        const int Limit = 200;
        ClusterMember node = await StartNodeAsync($"--max-txn-ops={Limit}");
        foreach (int count in (int[])[Limit, Limit + 1])
        {
            string[] keys = [.. Enumerable.Range(0, count).Select(i => $"key{i}")];
            var txn = new TxnRequest { Success = { keys.Select(key => new RequestOp { RequestPut = Requests.Put(key, "v") }) } };
            string gateway = JsonSerializer.Serialize(new { success = keys.Select(key => new { request_put = new { key = Base64(key) } }) });
            string rest = JsonSerializer.Serialize(new { then = keys.Select(key => new { op = "put", key, value = "v" }) });
            HttpStatusCode status = count > Limit ? HttpStatusCode.BadRequest : HttpStatusCode.OK;

            Assert.Equal(count > Limit ? EtcdErrors.TooManyOps.Message : "", (await node.Client.TxnAsync(txn, Deadline)).Text);
            Assert.Equal(status, (await node.PostAsync("/v3/kv/txn", gateway)).Status);
            Assert.Equal(status, (await node.PostAsync("/api/v1/txn", rest)).Status);
        }
    }

    [Fact]
    public async Task The_heap_and_its_shares_fit_into_the_memory_limit()
    {
        const long Limit = 300L << 20;
        ClusterMember node = await StartNodeAsync("--memory-limit=300MiB");

        Assert.InRange(await node.ReadMetricAsync("webetcd_memory_heap_limit_bytes"), Limit / 2, Limit);
        Assert.InRange(await node.ReadMetricAsync("""webetcd_memory_share_limit_bytes{share="requests"}"""), 1, Limit / 10);
    }

    [Fact]
    public async Task An_idle_watcher_gets_progress_notifications()
    {
        ClusterMember node = await StartNodeAsync("--watch-progress-notify-interval=200ms");
        long revision = await node.PutAsync("other");
        using var deadline = new CancellationTokenSource(Deadline);
        using EtcdStream watch = node.Client.Open("etcdserverpb.Watch/Watch", deadline.Token);

        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Requests.Bytes("idle"), ProgressNotify = true } });

        Assert.True((await watch.ReceiveAsync(WatchResponse.Parser))!.Created);
        WatchResponse progress = (await watch.ReceiveAsync(WatchResponse.Parser))!;
        Assert.Equal((false, 0, revision), (progress.Canceled, progress.Events.Count, progress.Header.Revision));
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private static async Task<(string Api, bool IsOk, string Text)[]> PutThroughEachApiAsync(ClusterMember node, int bytes)
    {
        string value = new('v', bytes);
        Answer<PutResponse> grpc = await node.Client.PutAsync(Requests.Put("grpc", value), Deadline);
        (string Api, HttpAnswer Answer)[] others =
        [
            ("gateway", await node.PostAsync("/v3/kv/put", $$"""{"key":"YQ==","value":"{{Base64(value)}}"}""")),
            ("REST put", await node.Process.Http.CallAsync(HttpMethod.Put, "/api/v1/keys/rest", value)),
            ("REST transaction", await node.PostAsync("/api/v1/txn", $$"""{"then":[{"op":"put","key":"txn","value":"{{value}}"}]}""")),
            ("import", await node.PostAsync("/api/v1/import", $$"""{"import{{bytes}}":"{{value}}"}""")),
        ];
        return [("gRPC", grpc.IsOk, grpc.Text), .. others.Select(other => (other.Api, other.Answer.IsOk, other.Answer.Text))];
    }
}
