using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Testing;

namespace WebEtcd.Node.Tests.Gateway;

public sealed class ClientPortGuardTests
{
    private const string Key = "{\"key\":\"YQ==\"}";
    private static readonly (string, string) Browser = ("User-Agent", "Mozilla/5.0");

    public static TheoryData<string, string, string, int> Table() => new()
    {
        // A caller that is no browser.
        { "localhost", "", "", 200 },
        { "some.name.example", "", "", 200 },
        { "10.1.2.3:2379", "", "", 200 },
        // A browser, on our own page.
        { "localhost:2379", "Origin: http://localhost:2379", "", 200 },
        { "localhost:2379", "Origin: https://localhost:2379", "", 200 },
        { "127.0.0.1:2379", "Origin: http://127.0.0.1:2379", "Sec-Fetch-Site: same-origin", 200 },
        { "[::1]:2379", "Origin: http://[::1]:2379", "", 200 },
        { "own.example:2379", "Origin: http://own.example:2379", "", 200 },
        { "localhost", "Sec-Fetch-Site: none", "", 200 },
        // A browser, on a page of another site.
        { "localhost:2379", "Origin: http://evil.example", "", 403 },
        { "localhost:2379", "Origin: http://localhost:8080", "", 403 },
        { "localhost:2379", "Origin: null", "", 403 },
        { "localhost:2379", "Sec-Fetch-Site: cross-site", "", 403 },
        { "localhost:2379", "Sec-Fetch-Site: same-site", "", 403 },
        { "localhost:2379", "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate", 403 },
        // A name of another site that leads to our address.
        { "evil.example:2379", "Origin: http://evil.example:2379", "", 421 },
        { "evil.example", "User-Agent: Mozilla/5.0", "", 421 },
        { "evil.example", "Accept-Language: en", "", 421 },
        { "evil.example", "Sec-Fetch-Site: same-origin", "", 421 },
        { "evil.example", "Accept-Language: *", "User-Agent: node", 421 },
        { "evil.example", "Sec-Fetch-Mode: cors", "Sec-Fetch-Site: same-origin", 421 },
        { "evil.example", "Sec-Fetch-Mode: cors", "Origin: http://evil.example", 421 },
        { "evil.example", "Sec-Fetch-Mode: cors", "User-Agent: Mozilla/5.0", 421 },
        // A page may choose its user agent, and the text of Accept-Language.
        { "evil.example", "Accept-Language: en", "User-Agent: Mozilla/5.0 PowerShell/7.6.6", 421 },
        { "evil.example", "Accept-Language:", "User-Agent: x", 421 },
        // Programs behind a proxy with sticky sessions, and PowerShell.
        { "store:2379", "Cookie: SRV=a", "User-Agent: python-requests/2.32.3", 200 },
        { "store:2379", "Referer: http://store:2379/", "", 200 },
        { "store:2379", "User-Agent: Mozilla/5.0 (Linux; en-US) PowerShell/7.6.6", "", 200 },
        { "store:2379", "User-Agent: Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041.1", "", 200 },
        // The fetch of Node.js, under the name of a service.
        { "store:2379", "Accept-Language: *", "Sec-Fetch-Mode: cors", 200 },
    };

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Table))]
    public async Task Only_requests_of_foreign_pages_are_refused(string host, string first, string second, int status)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(options => options.OwnUrls = [new Uri("http://own.example:2379")]);
        string headers = string.Concat(new[] { first, second }.Where(header => header.Length > 0).Select(header => header + "\r\n"));
        string answer = await server.SendRawAsync($"POST /v3/kv/range HTTP/1.1\r\nHost: {host}\r\n{headers}Connection: close\r\nContent-Length: {Key.Length}\r\n\r\n{Key}");
        Assert.StartsWith($"HTTP/1.1 {status} ", answer, StringComparison.Ordinal);
        Assert.DoesNotContain("Access-Control", answer, StringComparison.Ordinal);
        Assert.Equal(status == 200, server.KeyValue.LastRequest is not null);
    }

    [Theory]
    [InlineData("/readyz", "localhost:2379", 200)]
    [InlineData("/livez", "localhost:2379", 200)]
    [InlineData("/readyz?verbose", "localhost:2379", 403)]
    [InlineData("/livez?exclude=x", "localhost:2379", 403)]
    [InlineData("/readyz", "evil.example:2379", 421)]
    public async Task Pages_of_other_members_may_only_probe_readiness(string path, string host, int status)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(options => options.OwnUrls = [new Uri("http://own.example:2379")]);
        string answer = await server.SendRawAsync($"GET {path} HTTP/1.1\r\nHost: {host}\r\nOrigin: http://10.0.0.9:2379\r\nSec-Fetch-Site: cross-site\r\nConnection: close\r\n\r\n");
        Assert.Equal(status == 200, answer.Contains("Access-Control-Allow-Origin: *\r\n", StringComparison.Ordinal));
        if (status != 200)
        {
            Assert.StartsWith($"HTTP/1.1 {status} ", answer, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_guard_covers_the_other_paths_of_the_port()
    {
        await using GatewayServer server = await GatewayServer.StartAsync();
        Assert.Equal(HttpStatusCode.OK, await GetAsync(server, "/ui", Browser));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(server, "/ui", Browser, ("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Mode", "navigate")));
        Assert.Equal(HttpStatusCode.Forbidden, await GetAsync(server, "/ui", Browser, ("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Mode", "no-cors")));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(server, "/ui", Browser, ("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Mode", "navigate"), ("Sec-Fetch-Dest", "document")));
        Assert.Equal(HttpStatusCode.Forbidden, await GetAsync(server, "/ui", Browser, ("Sec-Fetch-Site", "cross-site"), ("Sec-Fetch-Mode", "navigate"), ("Sec-Fetch-Dest", "iframe")));
        Assert.Equal((HttpStatusCode)421, await GetAsync(server, "/ui", Browser, ("Host", "evil.example")));
    }

    [Fact]
    public async Task An_allowed_origin_may_call()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(options => options.CorsOrigins = ["https://app.example/"]);
        HttpResponseMessage answer = await server.PostAsync("/v3/kv/range", Key, ("Origin", "https://app.example"), ("Sec-Fetch-Site", "cross-site"));
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal("https://app.example", Assert.Single(answer.Headers.GetValues("Access-Control-Allow-Origin")));
        Assert.Equal(
            "accept, content-type, authorization, etcd-note, grpc-metadata-etcd-note",
            Assert.Single(answer.Headers.GetValues("Access-Control-Allow-Headers")));
        Assert.Equal("POST, GET, OPTIONS, PUT, DELETE", Assert.Single(answer.Headers.GetValues("Access-Control-Allow-Methods")));
        Assert.Equal(HttpStatusCode.Forbidden, (await server.PostAsync("/v3/kv/range", Key, ("Origin", "https://other.example"))).StatusCode);
    }

    [Fact]
    public async Task All_origins_can_be_allowed_as_in_etcd()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(options => (options.CorsOrigins, options.HostAllowList) = (["*"], ["*"]));
        HttpResponseMessage answer = await server.PostAsync("/v3/kv/range", Key, ("Origin", "http://any.example"), ("Host", "any.example"));
        Assert.Equal("*", Assert.Single(answer.Headers.GetValues("Access-Control-Allow-Origin")));
        Assert.True((await server.PostAsync("/v3/kv/range", Key)).Headers.Contains("Access-Control-Allow-Origin"));
    }

    [Fact]
    public async Task Preflights_get_a_response()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(options => options.CorsOrigins = ["http://app.example"]);
        HttpRequestMessage Preflight(string origin) => new(HttpMethod.Options, "/v3/kv/range") { Headers = { { "Origin", origin }, { "Access-Control-Request-Method", "POST" } } };
        Assert.Equal(HttpStatusCode.OK, (await server.Client.SendAsync(Preflight("http://app.example"))).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await server.Client.SendAsync(Preflight("http://evil.example"))).StatusCode);
        HttpResponseMessage plain = await server.Client.SendAsync(new HttpRequestMessage(HttpMethod.Options, "/anything"));
        Assert.Equal(HttpStatusCode.OK, plain.StatusCode);
        Assert.Empty(await plain.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task A_configured_host_list_applies_to_all_clients()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(options => options.HostAllowList = ["db.example"]);
        Assert.Equal(HttpStatusCode.OK, (await server.PostAsync("/v3/kv/range", Key, ("Host", "db.example:2379"))).StatusCode);
        Assert.Equal((HttpStatusCode)421, (await server.PostAsync("/v3/kv/range", Key, ("Host", "other.example"))).StatusCode);
        Assert.Equal((HttpStatusCode)421, (await server.PostAsync("/v3/kv/range", Key, ("Host", "10.0.0.1"))).StatusCode);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, 1, "https", HttpStatusCode.OK)]
    [InlineData(true, 2, "https", HttpStatusCode.OK)]
    [InlineData(true, 1, "http", HttpStatusCode.MisdirectedRequest)]
    [InlineData(false, 1, "https", HttpStatusCode.MisdirectedRequest)]
    public async Task With_TLS_all_the_way_any_host_is_allowed_as_in_etcd(bool isEncrypted, int version, string scheme, HttpStatusCode status)
    {
        var guard = new ClientPortGuard(new GatewayApiOptions { HostAllowList = ["db.example"] });
        Task GuardAsync(HttpContext http)
        {
            // The scheme that a proxy reports.
            http.Request.Scheme = scheme;
            guard.TryRespond(http, out Task response);
            return response;
        }

        await using ClientPortServer server = await ClientPortServer.StartAsync(
            isEncrypted: isEncrypted, routes: app => app.Map("/guarded", GuardAsync));
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = FrameClient.CreateTlsOptions() });
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{(isEncrypted ? "https" : "http")}://{server.Address}/guarded")
        {
            Version = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using HttpResponseMessage response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(status, response.StatusCode);
    }

    [Theory]
    [InlineData(false, "Origin", "http://rebound.example", HttpStatusCode.MisdirectedRequest)]
    [InlineData(true, "Origin", "http://rebound.example", HttpStatusCode.MisdirectedRequest)]
    [InlineData(false, "Accept-Language", "en", HttpStatusCode.MisdirectedRequest)]
    [InlineData(true, "Sec-Fetch-Site", "same-origin", HttpStatusCode.OK)]
    public async Task A_page_without_TLS_is_refused_also_if_a_tunnel_adds_TLS(bool hasList, string header, string value, HttpStatusCode status)
    {
        var guard = new ClientPortGuard(new GatewayApiOptions { HostAllowList = hasList ? ["db.example"] : [] });
        Task GuardAsync(HttpContext http)
        {
            http.Request.Host = new HostString("rebound.example");
            guard.TryRespond(http, out Task response);
            return response;
        }

        await using ClientPortServer server = await ClientPortServer.StartAsync(
            isEncrypted: true, routes: app => app.Map("/guarded", GuardAsync));
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = FrameClient.CreateTlsOptions() });
        using var request = new HttpRequestMessage(HttpMethod.Get, $"https://{server.Address}/guarded") { Headers = { { header, value } } };
        using HttpResponseMessage response = await client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(status, response.StatusCode);
    }

    [Theory]
    [InlineData("http://a.example", "/hubs/cluster/negotiate", true)]
    [InlineData("*,http://a.example", "/hubs/cluster", true)]
    [InlineData("*", "/hubs/cluster", false)]
    [InlineData("http://b.example", "/hubs/cluster", false)]
    [InlineData("http://a.example", "/ui/value", false)]
    [InlineData("http://a.example", "/api/v1/keys/a", false)]
    public void Credentials_are_allowed_only_for_a_named_origin_on_the_hub(string cors, string path, bool isAllowed)
    {
        DefaultHttpContext http = new() { Request = { Method = "OPTIONS", Path = path, Host = new HostString("localhost") } };
        http.Request.Headers.Origin = "http://a.example";

        Assert.True(new ClientPortGuard(new GatewayApiOptions { CorsOrigins = cors.Split(',') }).TryRespond(http, out _));

        IHeaderDictionary headers = http.Response.Headers;
        Assert.Equal(isAllowed, headers.AccessControlAllowCredentials == "true");
        Assert.Equal(isAllowed, headers.AccessControlAllowHeaders.ToString().Contains("x-signalr-user-agent", StringComparison.Ordinal));
        Assert.True(!isAllowed || headers.AccessControlAllowOrigin == "http://a.example");
    }

    private static async Task<HttpStatusCode> GetAsync(GatewayServer server, string path, params (string Name, string Value)[] headers)
    {
        HttpRequestMessage request = new(HttpMethod.Get, path);
        foreach ((string name, string value) in headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return (await server.Client.SendAsync(request)).StatusCode;
    }
}
