using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Gateway;

public sealed class GatewayRoutingTests
{
    private const string Key = "{\"key\":\"YQ==\"}";

    [Fact]
    public async Task A_response_has_the_headers_and_body_of_etcd()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        server.KeyValue.RangeAnswer = new RangeResponse { Header = new ResponseHeader { Revision = 3 }, Count = 1, Kvs = { new KeyValue { Key = ByteString.CopyFromUtf8("a") } } };
        HttpResponseMessage answer = await server.PostAsync("/v3/kv/range", Key);
        Assert.Equal("{\"header\":{\"revision\":\"3\"},\"kvs\":[{\"key\":\"YQ==\"}],\"count\":\"1\"}", await answer.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal("application/json", answer.Content.Headers.ContentType!.ToString());
        Assert.Equal("application/grpc", Assert.Single(answer.Headers.GetValues("Grpc-Metadata-Content-Type")));
        Assert.NotNull(answer.Content.Headers.ContentLength);
        Assert.Equal("a", Assert.IsType<RangeRequest>(server.KeyValue.LastRequest).Key.ToStringUtf8());
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(100_000, true)]
    public async Task The_service_learns_whether_the_share_for_requests_counts_a_transaction(int valueBytes, bool isCounted)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        string value = Convert.ToBase64String(new byte[valueBytes]);
        await server.PostAsync("/v3/kv/txn", $$$"""{"success":[{"request_put":{"key":"YQ==","value":"{{{value}}}"}}]}""");
        Assert.Equal(isCounted, server.KeyValue.LastContext!.IsRequestCounted);
    }

    [Theory]
    [InlineData("/v3/kv/put", "Put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}")]
    [InlineData("/v3/kv/deleterange", "DeleteRange", Key)]
    [InlineData("/v3/kv/txn", "Txn", "{}")]
    [InlineData("/v3/kv/compaction", "Compact", "{\"revision\":1}")]
    [InlineData("/v3beta/kv/range", "Range", Key)]
    [InlineData("/v3/lease/grant", "Grant", "{\"TTL\":5}")]
    [InlineData("/v3/lease/revoke", "Revoke", "{}")]
    [InlineData("/v3/kv/lease/revoke", "Revoke", "{}")]
    [InlineData("/v3/lease/timetolive", "TimeToLive", "{}")]
    [InlineData("/v3/kv/lease/timetolive", "TimeToLive", "{}")]
    [InlineData("/v3/lease/leases", "Leases", "{}")]
    [InlineData("/v3/kv/lease/leases", "Leases", "{}")]
    [InlineData("/v3/cluster/member/list", "MemberList", "{}")]
    [InlineData("/v3/cluster/member/add", "MemberAdd", "{\"peerURLs\":[\"http://h:1\"]}")]
    [InlineData("/v3/cluster/member/update", "MemberUpdate", "{}")]
    [InlineData("/v3/maintenance/status", "Status", "{}")]
    [InlineData("/v3/maintenance/alarm", "Alarm", "{\"action\":\"GET\"}")]
    [InlineData("/v3/maintenance/defragment", "Defragment", "{}")]
    [InlineData("/v3/maintenance/hash", "Hash", "{}")]
    [InlineData("/v3/maintenance/hashkv", "HashKv", "{}")]
    [InlineData("/v3/maintenance/downgrade", "Downgrade", "{}")]
    public async Task Every_path_reaches_its_service(string path, string method, string body)
    {
        List<string> calls = [];
        await using GatewayServer server = await GatewayServer.StartAsync(calls: calls);
        HttpResponseMessage answer = await server.PostAsync(path, body);
        Assert.Equal([method + "Async"], calls);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(JsonValueKind.Object, JsonElement.Parse(await answer.Content.ReadAsStringAsync()).ValueKind);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/v3/")]
    [InlineData("/v3/kv/range/")]
    [InlineData("/v3/kv/range:x")]
    [InlineData("/v3/kv/range;a=b")]
    [InlineData("/v3/kv/range%2f")]
    [InlineData("/v3/KV/range")]
    [InlineData("/v3beta/nothing")]
    public async Task Unknown_paths_are_not_found_in_JSON(string path)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        HttpResponseMessage answer = await server.PostAsync(path, "{}");
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        Assert.Equal("{\"error\":\"Not Found\",\"code\":5,\"message\":\"Not Found\"}", await answer.Content.ReadAsStringAsync());
        Assert.False(answer.Headers.Contains("Grpc-Metadata-Content-Type"));
    }

    [Theory]
    [InlineData("/v3alpha/kv/range")]
    [InlineData("/V3/nothing")]
    [InlineData("/V3/kv/range")]
    [InlineData("/v3beta")]
    public async Task Other_versions_are_not_found(string path)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        HttpResponseMessage answer = await server.PostAsync(path, "{}");
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        Assert.DoesNotContain("code", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("GET", null)]
    [InlineData("PUT", null)]
    [InlineData("DELETE", null)]
    [InlineData("POST", "GET")]
    public async Task Other_methods_than_POST_are_refused(string method, string? overridden)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        HttpRequestMessage request = new(new HttpMethod(method), "/v3/kv/range");
        if (overridden is not null)
        {
            request.Headers.Add("X-HTTP-Method-Override", overridden);
        }

        HttpResponseMessage answer = await server.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.NotImplemented, answer.StatusCode);
        Assert.Contains("\"code\":12,\"message\":\"Method Not Allowed\"", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task HEAD_is_refused_without_a_body()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        HttpResponseMessage answer = await server.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/v3/kv/range"));
        Assert.Equal(HttpStatusCode.NotImplemented, answer.StatusCode);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("POST //v3/kv/range?a=1", "/v3/kv/range?a=1")]
    [InlineData("POST /v3//kv/range", "/v3/kv/range")]
    [InlineData("POST /v3/kv/../kv/range", "/v3/kv/range")]
    [InlineData("POST /v3/./kv/range", "/v3/kv/range")]
    [InlineData("GET /v3", "/v3/")]
    public async Task Unclean_paths_are_redirected(string line, string location)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        string answer = await server.SendRawAsync($"{line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 301", answer, StringComparison.Ordinal);
        Assert.Contains($"Location: {location}\r\n", answer, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("Content-Type: text/plain\r\n")]
    [InlineData("Content-Type: application/x-www-form-urlencoded\r\n")]
    [InlineData("Content-Type: application/grpc\r\n")]
    [InlineData("Content-Encoding: gzip\r\n")]
    [InlineData("Accept: text/xml\r\n")]
    [InlineData("X-HTTP-Method-Override: POST\r\n")]
    [InlineData("Expect: 100-continue\r\n")]
    [InlineData("")]
    public async Task Headers_that_etcd_ignores_are_ignored(string header)
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        string answer = await server.SendRawAsync($"POST /v3/kv/range?key=x&a=%zz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{header}Content-Length: {Key.Length}\r\n\r\n{Key}");
        Assert.Contains("HTTP/1.1 200 OK", answer, StringComparison.Ordinal);
        Assert.Equal("a", ((RangeRequest)server.KeyValue.LastRequest!).Key.ToStringUtf8());
    }

    [Fact]
    public async Task Old_and_chunked_HTTP_work()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        Assert.Contains(" 200 OK", await server.SendRawAsync($"POST /v3/kv/range HTTP/1.0\r\nContent-Length: {Key.Length}\r\n\r\n{Key}"), StringComparison.Ordinal);
        string chunked = await server.SendRawAsync("POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n7\r\n{\"key\":\r\n7\r\n\"YQ==\"}\r\n0\r\n\r\n");
        Assert.Contains(" 200 OK", chunked, StringComparison.Ordinal);
        string trailers = await server.SendRawAsync($"POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nTE: trailers\r\nContent-Length: {Key.Length}\r\n\r\n{Key}");
        Assert.Contains("Transfer-Encoding: chunked", trailers, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pipelined_calls_are_answered_in_order()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        string call = $"POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nContent-Length: {Key.Length}\r\n\r\n{Key}";
        string answer = await server.SendRawAsync(call + call + call.Replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n", StringComparison.Ordinal));
        Assert.Equal(4, answer.Split("HTTP/1.1 200 OK").Length);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Large_requests_and_responses_work()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        byte[] value = new byte[1_500_000];
        new Random(5).NextBytes(value);
        server.KeyValue.RangeAnswer = new RangeResponse { Kvs = { Enumerable.Range(0, 10).Select(_ => new KeyValue { Value = ByteString.CopyFrom(value) }) } };
        HttpResponseMessage put = await server.PostAsync("/v3/kv/put", $"{{\"key\":\"YQ==\",\"value\":\"{Convert.ToBase64String(value)}\"}}");
        Assert.Equal(HttpStatusCode.OK, put.StatusCode);
        Assert.Equal(value, ((PutRequest)server.KeyValue.LastRequest!).Value.ToByteArray());
        byte[] answer = await (await server.PostAsync("/v3/kv/range", Key)).Content.ReadAsByteArrayAsync();
        Assert.Equal(server.KeyValue.RangeAnswer, JsonParser.Default.Parse<RangeResponse>(Encoding.UTF8.GetString(answer)));
    }

    [Fact]
    public async Task Requests_larger_than_a_gRPC_message_are_refused_with_their_size()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        string value = Convert.ToBase64String(new byte[2_500_000]);
        HttpResponseMessage answer = await server.PostAsync("/v3/kv/put", $"{{\"key\":\"YQ==\",\"value\":\"{value}\"}}");
        Assert.Equal((HttpStatusCode)429, answer.StatusCode);
        int size = new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFrom(new byte[2_500_000]) }.CalculateSize();
        Assert.Contains($"\"message\":\"grpc: received message larger than max ({size} vs. 2097152)\"", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task White_space_counts_only_towards_the_limit_of_the_body()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        Assert.Equal(HttpStatusCode.OK, (await server.PostAsync("/v3/kv/range", new string(' ', 3_000_000) + Key)).StatusCode);
        string absurd = await server.SendRawAsync("POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999\r\n\r\n{");
        Assert.Contains("HTTP/1.1 429", absurd, StringComparison.Ordinal);
        Assert.Contains("Connection: close", absurd, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endpoints_work_without_the_middleware_too()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(shortWay: false);
        Assert.Equal(HttpStatusCode.OK, (await server.PostAsync("/v3/kv/range", Key)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await server.PostAsync("/v3/kv/range", Key, ("Origin", "http://evil.example"))).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await server.PostAsync("/V3/kv/range", Key)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await server.PostAsync("/v3/kv/range/", Key)).StatusCode);
    }

    [Fact]
    public async Task JSON_over_HTTP2_without_TLS_is_refused_like_malformed_gRPC()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(protocols: HttpProtocols.Http2);
        HttpRequestMessage request = new(HttpMethod.Post, "/v3/kv/range")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new StringContent(Key, Encoding.UTF8, "application/json"),
        };
        HttpResponseMessage answer = await server.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, answer.StatusCode);
        Assert.Equal("3", Assert.Single(answer.Headers.GetValues("grpc-status")));
    }

    [Fact]
    public async Task The_OpenAPI_document_has_every_path_with_its_messages()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        var document = JsonElement.Parse(await server.Client.GetStringAsync("/swagger/v3/swagger.json"));
        JsonElement paths = document.GetProperty("paths");
        Assert.True(server.Paths.Count > 50);
        Assert.Equal(server.Paths.Order(StringComparer.Ordinal), paths.EnumerateObject().Select(path => path.Name).Where(path => path.StartsWith("/v3/", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
        JsonElement put = paths.GetProperty("/v3/kv/put").GetProperty("post");
        Assert.Equal("Writes one key.", put.GetProperty("summary").GetString());
        Assert.Equal("#/components/schemas/etcdserverpb.PutRequest", put.GetProperty("requestBody").GetProperty("content").GetProperty("application/json").GetProperty("schema").GetProperty("$ref").GetString());
        JsonElement schemas = document.GetProperty("components").GetProperty("schemas");
        JsonElement request = schemas.GetProperty("etcdserverpb.RangeRequest").GetProperty("properties");
        Assert.Equal("byte", request.GetProperty("range_end").GetProperty("format").GetString());
        Assert.Equal(["NONE", "ASCEND", "DESCEND"], schemas.GetProperty("etcdserverpb.RangeRequest.SortOrder").GetProperty("enum").EnumerateArray().Select(name => name.GetString()!));
        Assert.True(paths.GetProperty("/v3/watch").GetProperty("post").GetProperty("responses").GetProperty("200").GetProperty("content").GetProperty("application/json").GetProperty("schema").GetProperty("properties").TryGetProperty("result", out _));
        Assert.Contains("swagger", await server.Client.GetStringAsync("/swagger/index.html"), StringComparison.OrdinalIgnoreCase);
    }
}
