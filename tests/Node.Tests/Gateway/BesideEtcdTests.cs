using System.Text.Json;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>Sends the same requests to a real etcd and to the gateway, and compares decoding, routes and statuses.</summary>
[Trait(Needs.Trait, Needs.Etcd)]
public sealed class BesideEtcdTests
{
    [Fact]
    public async Task Requests_are_decoded_as_by_etcd_and_as_in_the_matrix()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using HttpClient etcdClient = etcd.CreateHttpClient();
        await using GatewayServer ours = await GatewayServer.StartAsync();
        List<string> differences = [];
        foreach ((string path, string body, bool newer, bool older) in DecodingMatrix.Rows().Select(row => row.Data))
        {
            byte[] bytes = DecodingMatrix.Bytes(body);
            (bool theirs, int theirStatus) = await DecodesAsync(etcdClient, path, bytes);
            (bool mine, int myStatus) = await DecodesAsync(ours.Client, path, bytes);
            string shown = body.Length > 80 ? body[..80] + "…" : body;
            if (theirs != newer)
            {
                differences.Add($"{shown}: etcd {(theirs ? "decodes" : "refuses")} it, the matrix says otherwise");
            }

            if (mine != (theirs || older) || (!mine && myStatus != theirStatus))
            {
                differences.Add($"{shown}: we {(mine ? "decode" : "refuse")} it ({myStatus}), etcd {(theirs ? "decodes" : "refuses")} it ({theirStatus})");
            }
        }

        Assert.Empty(differences);
    }

    [Fact]
    public async Task Routes_respond_with_the_statuses_of_etcd()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using HttpClient etcdClient = etcd.CreateHttpClient();
        await using GatewayServer ours = await GatewayServer.StartAsync();
        string[] requests =
        [
            "GET /v3", "GET /v3/", "POST /v3/nothing", "GET /v3/kv/range", "PUT /v3/kv/range", "HEAD /v3/kv/range", "DELETE /v3/kv/put", "POST /v3/kv/range/", "POST /v3/kv/range:x", "POST /v3/kv/range%2f",
            "POST /v3alpha/kv/range", "POST /V3/kv/range", "POST /v3beta/kv/range", "POST //v3/kv/range", "POST /v3//kv/range", "OPTIONS /v3/kv/range", "POST /v3/lease/leases", "POST /v3/kv/lease/leases", "POST /v3/maintenance/status", "POST /v3/cluster/member/list",
            "POST /v3/maintenance/hashkv", "POST /v3/maintenance/alarm", "POST /v3/kv/range?key=x&a=%zz",
        ];
        List<string> differences = [];
        foreach (string request in requests)
        {
            (int theirs, string theirBody) = await SendAsync(etcdClient, request);
            (int mine, string myBody) = await SendAsync(ours.Client, request);
            if (theirs != mine || Code(theirBody) != Code(myBody))
            {
                differences.Add($"{request}: etcd {theirs} {theirBody}, ours {mine} {myBody}");
            }
        }

        Assert.Empty(differences);
    }

    private static async Task<(bool Decodes, int Status)> DecodesAsync(HttpClient client, string path, byte[] body)
    {
        HttpResponseMessage answer = await client.PostAsync(path, new ByteArrayContent(body));
        string text = await answer.Content.ReadAsStringAsync();
        return (answer.IsSuccessStatusCode || text.Contains("etcdserver: ", StringComparison.Ordinal), (int)answer.StatusCode);
    }

    private static async Task<(int Status, string Body)> SendAsync(HttpClient client, string request)
    {
        string[] parts = request.Split(' ');
        HttpRequestMessage message = new(new HttpMethod(parts[0]), new Uri(client.BaseAddress + parts[1][1..]));
        HttpResponseMessage answer = await client.SendAsync(message);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private static int? Code(string body)
    {
        if (!body.StartsWith('{'))
        {
            return null;
        }

        using var document = JsonDocument.Parse(body);
        return document.RootElement.TryGetProperty("code", out JsonElement code) ? code.GetInt32() : null;
    }
}
