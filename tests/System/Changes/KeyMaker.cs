using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WebEtcd.Bench.Circuits;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Changes;

/// <summary>A user who creates keys over one of the APIs. Each key is created once, whatever happens to the members: the client repeats a request until the key exists, and only while it does not.</summary>
/// <param name="cluster">Requests go to any running member.</param>
/// <param name="user">The name of the user, with which the keys begin.</param>
internal sealed class KeyMaker(ServerCluster cluster, string user, string token) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(20);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout, DefaultRequestHeaders = { { "Authorization", $"Bearer {token}" } } };
    private int _asked;

    public Task OverGrpcAsync(string folder, int keys) => MakeAsync(folder, keys, async (member, key) =>
    {
        using var client = new EtcdClient(member.Ports.ClientUrl) { Token = token };
        var make = new TxnRequest
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Create, Result = Compare.Types.CompareResult.Equal } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = key } } },
        };
        return (await client.TxnAsync(make, Timeout)).IsOk;
    });

    public Task OverGatewayAsync(string folder, int keys) => MakeAsync(folder, keys, async (member, key) =>
    {
        string name = key.ToBase64();
        string make = $$"""{"compare":[{"key":"{{name}}","target":"CREATE","result":"EQUAL"}],"success":[{"request_put":{"key":"{{name}}","value":"{{name}}"} }] }""";
        using HttpResponseMessage answer = await _http.PostAsync(new Uri($"{member.Ports.ClientUrl}/v3/kv/txn"), new StringContent(make));
        return answer.IsSuccessStatusCode;
    });

    public Task OverKeysApiAsync(string folder, int keys) => MakeAsync(folder, keys, async (member, key) =>
    {
        using var make = new HttpRequestMessage(HttpMethod.Put, new Uri($"{member.Ports.ClientUrl}/api/v1/keys/{key.ToStringUtf8()}")) { Content = new StringContent("v") };
        make.Headers.Add("If-None-Match", "*");
        using HttpResponseMessage answer = await _http.SendAsync(make);
        return answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.PreconditionFailed;
    });

    /// <summary>Uses the page that copies a folder: opens it with the user's session, and clicks its button until every key exists.</summary>
    public async Task OnThePageAsync(string source, string folder, int keys)
    {
        var cookies = new CookieContainer();
        string route = $"/ui/copy?from={Uri.EscapeDataString(source)}&to={Uri.EscapeDataString($"{user}/{folder}/")}";
        await RepeatAsync(async member =>
        {
            var home = new Uri(member.Ports.ClientUrl);
            JsonNode view = JsonNode.Parse(await _http.GetStringAsync(new Uri(home, "/api/v1/cluster")))!;
            cookies.Add(home, new Cookie($"webetcd-session-{view["clusterId"]}", token));
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, CookieContainer = cookies }) { BaseAddress = home, Timeout = Timeout };
            await OpenPage.PressAsync(http, cookies, route, "Copy", "Repeat dry run");
            return await CountAsync(member, $"{user}/{folder}/") == keys;
        });
    }

    public void Dispose() => _http.Dispose();

    private async Task MakeAsync(string folder, int keys, Func<ClusterMember, ByteString, Task<bool>> make)
    {
        for (int i = 0; i < keys; i++)
        {
            var key = ByteString.CopyFrom($"{user}/{folder}/{i}", Encoding.UTF8);
            await RepeatAsync(member => make(member, key));
        }
    }

    private Task RepeatAsync(Func<ClusterMember, Task<bool>> make) => Eventually.TrueAsync($"{user} made a key", async () =>
    {
        IReadOnlyList<ClusterMember> running = cluster.Running;
        try
        {
            if (await make(running[_asked % running.Count]))
            {
                return true;
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            // The member has stopped: try another one.
        }

        _asked++;
        await Task.Delay(Rest);
        return false;
    });

    private async Task<long> CountAsync(ClusterMember member, string prefix)
    {
        using var client = new EtcdClient(member.Ports.ClientUrl) { Token = token };
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8(prefix[..^1] + "0"), CountOnly = true };
        return (await client.RangeAsync(range, Timeout)) is { IsOk: true } answer ? answer.Value.Count : 0;
    }
}
