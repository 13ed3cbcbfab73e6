using System.Net;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Clients;

namespace WebEtcd.Node.Tests.Clients;

/// <summary>The address of a request with the headers of a proxy.</summary>
public sealed class ProxyMiddlewareTests
{
    private const string Near = "127.0.0.1";
    private const string Inner = "10.244.0.7";
    private const string Stranger = "192.0.2.9";

    [Theory]
    // Headers of a trusted proxy are used.
    [InlineData(Near, "/ui/keys", "Proto: https | Host: ops.example", "https://ops.example /ui/keys")]
    [InlineData("::ffff:127.0.0.1", "/ui", "Proto: https | Host: ops.example:8443", "https://ops.example:8443 /ui")]
    [InlineData(Near, "/ui", "Proto: HTTPS | Host: ops.example:443", "https://ops.example /ui")]
    [InlineData(Near, "/ui", "Proto: https", "https://node:2379 /ui")]
    [InlineData(Near, "/ui", "Host: [2001:db8::1]:8080", "http://[2001:db8::1]:8080 /ui")]
    [InlineData(Near, "/ui", "Proto: wss | Host: ops.example:443", "https://ops.example /ui")]
    [InlineData(Near, "/ui", "Proto: WS | Host: ops.example:80", "http://ops.example /ui")]
    // Headers of other senders are ignored.
    [InlineData(Stranger, "/ui", "Proto: wss", "http://node:2379 /ui")]
    [InlineData(Stranger, "/ui", "Proto: https | Host: ops.example | Prefix: /a", "http://node:2379 /ui")]
    [InlineData(null, "/ui", "Proto: https", "http://node:2379 /ui")]
    // Of several proxies, the outermost trusted one counts; values before it come from the client.
    [InlineData(Near, "/ui", "For: 192.0.2.9, 10.244.0.7 | Proto: https, http | Host: ops.example, inner", "https://ops.example /ui")]
    [InlineData(Near, "/ui", "For: 127.0.0.1, 192.0.2.9 | Proto: https, http | Host: evil.example, ops.example", "http://ops.example /ui")]
    [InlineData(Inner, "/ui", "For: 10.244.0.8, 192.0.2.9 | Proto: http, https", "https://node:2379 /ui")]
    // Invalid schemes, hosts and paths are ignored.
    [InlineData(Near, "/ui", "Proto: javascript | Host: a/b | Prefix: //evil.example", "http://node:2379 /ui")]
    [InlineData(Near, "/ui", "Host: user@ops.example | Prefix: /../a", "http://node:2379 /ui")]
    [InlineData(Near, "/ui", "Host: ops.example:99999 | Prefix: a", "http://node:2379 /ui")]
    // The path prefix of a proxy, removed from the path or not.
    [InlineData(Near, "/ui/keys", "Prefix: /etcd/", "http://node:2379 /etcd + /ui/keys")]
    [InlineData(Near, "/etcd/ui/keys", "Prefix: /etcd", "http://node:2379 /etcd + /ui/keys")]
    [InlineData(Near, "/ui/keys", "Prefix: /a/b", "http://node:2379 /a/b + /ui/keys")]
    public void A_request_has_the_address_that_a_trusted_proxy_reports(string? sender, string path, string forwarded, string seen) =>
        Assert.Equal(seen, Seen(sender, path, forwarded, ""));

    [Theory]
    [InlineData("http")]
    [InlineData("ws")]
    public async Task A_proxy_without_TLS_is_recognized_in_front_of_a_node_with_TLS(string reported)
    {
        DefaultHttpContext http = Request(Near, "/ui", $"Proto: {reported}");
        http.Request.Scheme = "https";
        await new ProxyMiddleware(_ => Task.CompletedTask, Trusted, "").InvokeAsync(http);
        Assert.Equal("http", http.Request.Scheme);
    }

    [Theory]
    [InlineData(Stranger, "/base/ui/keys", "", "http://node:2379 /base + /ui/keys")]
    [InlineData(Stranger, "/base", "", "http://node:2379 /base + ")]
    [InlineData(Stranger, "/ui/keys", "", "http://node:2379 /ui/keys")]
    [InlineData(Stranger, "/baseless/ui", "", "http://node:2379 /baseless/ui")]
    [InlineData(Near, "/ui/keys", "Proto: https", "https://node:2379 /ui/keys")]
    [InlineData(Near, "/ui/keys", "Prefix: /other", "http://node:2379 /other + /ui/keys")]
    public void The_path_prefix_can_be_configured(string sender, string path, string forwarded, string seen) =>
        Assert.Equal(seen, Seen(sender, path, forwarded, "/base"));

    [Theory]
    // Browsers send these headers only to https addresses.
    [InlineData("ops.example", "Proto: https", "Sec-Fetch-Site: same-origin", 200)]
    [InlineData("ops.example", "Proto: https", "Origin: https://ops.example", 200)]
    [InlineData(Near, "Proto: https | Host: ops.example", "Origin: https://ops.example", 200)]
    // A site that points its own name here can only send the headers of a proxy.
    [InlineData("evil.example:2379", "Proto: https", "User-Agent: Mozilla/5.0", 421)]
    [InlineData("evil.example:2379", "Proto: https", "Origin: http://evil.example:2379", 421)]
    [InlineData("evil.example:2379", "Proto: https | Host: localhost", "User-Agent: Mozilla/5.0", 421)]
    [InlineData("evil.example:2379", "Host: evil.example", "Origin: http://evil.example", 421)]
    // Another site.
    [InlineData("ops.example", "Proto: wss", "Origin: https://evil.example", 403)]
    [InlineData("ops.example", "Proto: https", "Origin: https://evil.example", 403)]
    [InlineData("ops.example", "Proto: https | Host: ops.example", "Sec-Fetch-Site: cross-site", 403)]
    // The proxy replaces the host, and does not report it.
    [InlineData(Near, "Proto: https", "Origin: https://ops.example", 403)]
    public async Task Pages_behind_a_proxy_pass_the_guard_and_others_do_not(string host, string forwarded, string header, int status)
    {
        var guard = new ClientPortGuard(new GatewayApiOptions { OwnUrls = [new Uri("http://10.0.0.1:2379")] });
        DefaultHttpContext http = Request(Near, "/ui", forwarded);
        http.Request.Host = new HostString(host);
        string[] parts = header.Split(": ");
        http.Request.Headers[parts[0]] = parts[1];
        await new ProxyMiddleware(
            passed =>
            {
                guard.TryRespond(passed, out Task answer);
                return answer;
            },
            Trusted,
            "").InvokeAsync(http);
        Assert.Equal(status, http.Response.StatusCode);
    }

    [Theory]
    // The node's own page.
    [InlineData(Near, "/api/v1/keys/a", "http://localhost:2379", "same-origin", 200)]
    [InlineData(Near, "/_blazor/negotiate", "https://localhost:2379", "same-origin", 200)]
    [InlineData(Near, "/ui/login", "http://localhost", "same-origin", 200)]
    [InlineData(Near, "/_blazor?id=token", "http://localhost:2379", null, 200)]
    [InlineData(Near, "/base/_blazor?id=token", "http://localhost:2379", "same-origin", 200)]
    [InlineData(Near, "/base/_blazor?id=token", "http://localhost:2379", null, 200)]
    [InlineData(Near, ClusterHubEndpoints.Path + "?id=token", "http://localhost:2379", null, 200)]
    // A page on another port of the tunnel, or on the browser's own machine. Without proof of an https page, the host is refused first.
    [InlineData(Near, "/api/v1/keys/a", "http://localhost:2379", "same-site", 403)]
    [InlineData(Near, "/_blazor/negotiate", "http://localhost:2379", "cross-site", 403)]
    [InlineData(Near, "/_blazor?id=token", "http://localhost:2379", "cross-site", 403)]
    [InlineData(Near, "/_blazor", "http://localhost:2379", null, 421)]
    [InlineData(Near, "/_blazor?id=", "http://localhost:2379", null, 421)]
    [InlineData(Near, "/_blazor/negotiate?id=token", "http://localhost:2379", null, 421)]
    [InlineData(Near, "/v3/watch?id=token", "http://localhost:2379", null, 421)]
    // Other sites.
    [InlineData(Near, "/_blazor?id=token", "https://other.test", null, 403)]
    [InlineData(Near, "/_blazor?id=token", "http://localhost.other.test", null, 421)]
    [InlineData(Near, "/api/v1/keys/a", "null", "same-origin", 403)]
    // The sender is no trusted proxy.
    [InlineData(Stranger, "/api/v1/keys/a", "http://localhost:3000", "same-origin", 403)]
    public async Task Behind_a_tunnel_only_the_own_page_gets_its_origin_back(string sender, string target, string origin, string? site, int status)
    {
        var guard = new ClientPortGuard(new GatewayApiOptions());
        string[] parts = target.Split('?');
        DefaultHttpContext http = Request(sender, parts[0], "For: 192.0.2.9 | Proto: https | Host: space-2379.tunnel.test");
        http.Request.QueryString = new QueryString(parts is [_, string query] ? "?" + query : "");
        http.Request.Host = new HostString("localhost:2379");
        http.Request.Headers.Origin = origin;
        http.Request.Headers["Sec-Fetch-Site"] = site;
        await new ProxyMiddleware(passed => guard.TryRespond(passed, out Task answer) ? answer : Task.CompletedTask, Trusted, "/base")
            .InvokeAsync(http);

        Assert.Equal(status, http.Response.StatusCode);
        Assert.Equal(status == 200 ? "https://space-2379.tunnel.test" : origin, http.Request.Headers.Origin.ToString());
    }

    private static IPNetwork[] Trusted => [IPNetwork.Parse("127.0.0.0/8"), IPNetwork.Parse("10.244.0.0/16")];

    private static string Seen(string? sender, string path, string forwarded, string basePath)
    {
        DefaultHttpContext http = Request(sender, path, forwarded);
        new ProxyMiddleware(_ => Task.CompletedTask, Trusted, basePath).InvokeAsync(http);
        HttpRequest request = http.Request;
        return $"{request.Scheme}://{request.Host} {(request.PathBase.HasValue ? $"{request.PathBase} + " : "")}{request.Path}";
    }

    private static DefaultHttpContext Request(string? sender, string path, string forwarded)
    {
        var http = new DefaultHttpContext();
        http.Connection.RemoteIpAddress = sender is null ? null : IPAddress.Parse(sender);
        (http.Request.Method, http.Request.Scheme, http.Request.Host, http.Request.Path) = ("GET", "http", new HostString("node:2379"), path);
        foreach (string[] header in forwarded.Split(" | ", StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split(": ")))
        {
            http.Request.Headers["X-Forwarded-" + header[0]] = header[1];
        }

        return http;
    }
}
