using System.Net;
using System.Net.Http.Headers;
using System.Reflection;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Tls;

/// <summary>Sends every route, page and RPC, in several spellings, to the two kinds of port that need no client certificate.</summary>
public sealed class RestrictedPortTests : IDisposable
{
    private const string BasePath = "/etcd";
    private const string ProbePrefix = "/livez";

    private static readonly string[] OtherPaths =
    [
        "/", "/ui/backup", "/hubs/cluster", "/hubs/cluster/negotiate", "/swagger/index.html", "/swagger/v1/swagger.json",
        "/debug/log-level", "/debug/vars", "/config/local/log",
    ];

    private readonly TestDirectory _directory = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
    private readonly string _restricted = $"http://127.0.0.1:{LoopbackPorts.Free()}";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The paths of all methods, except those of the health service.</summary>
    private static string[] Rpcs =>
    [
        .. typeof(PutRequest).Assembly.GetTypes()
            .Select(type => type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static))
            .Where(property => property?.PropertyType == typeof(FileDescriptor))
            .SelectMany(property => ((FileDescriptor)property!.GetValue(null)!).Services)
            .Where(service => service.Name != "Health")
            .SelectMany(service => service.Methods.Select(method => $"/{service.FullName}/{method.Name}")),
    ];

    public void Dispose()
    {
        _http.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task The_metrics_port_serves_only_metrics_and_health()
    {
        await using ServerNode node = await StartAsync($"--listen-metrics-urls={_restricted}");
        (HttpMethod, string)[] routes = [.. await ListRoutesAsync(node, "v1", "v3"), .. Rpcs.Select(path => (HttpMethod.Post, path))];

        await RequireRefusedAsync(node, routes, HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task A_plain_port_beside_required_certificates_serves_only_metrics_health_and_version()
    {
        // Only a node with the gateway describes its routes.
        (HttpMethod, string)[] routes;
        await using (ServerNode withGateway = await StartAsync())
        {
            routes = await ListRoutesAsync(withGateway, "v1", "v3");
        }

        await using ServerNode node = await StartAsync($"--listen-client-http-urls={_restricted}", "--enable-grpc-gateway=false");
        Assert.InRange(Rpcs.Length, 45, 200);
        foreach (string rpc in Rpcs)
        {
            Assert.Equal((rpc, "7"), (rpc, await CallAsync(rpc, prefix: null)));
            foreach ((string path, string? prefix) in SpellingsOf(rpc).Concat(BehindHealthService(rpc)))
            {
                // Permission denied, or an unknown method.
                Assert.Contains((path, await CallAsync(path, prefix)), new[] { (path, "7"), (path, "12") });
            }
        }

        await RequireRefusedAsync(node, routes, HttpStatusCode.Forbidden);
    }

    /// <summary>The paths by which a request could look like a probe to a guard, and like the route to the router.</summary>
    private static (string Path, string? Prefix)[] SpellingsOf(string path)
    {
        string up = string.Concat(Enumerable.Repeat("/..", path.Count(letter => letter == '/')));
        return
        [
            (path, null), (path.ToUpperInvariant(), null), ("/" + path, null), ($"{path}{up}/health", null),
            ("/health/.." + path, null), ("/metrics/%2e%2e" + path, null),
            (path, ProbePrefix), (ProbePrefix + path, ProbePrefix), ($"{ProbePrefix}{path}{up}/health", ProbePrefix),
            (BasePath + path, null), ($"{BasePath}{path}{up}/health", null),
        ];
    }

    private static (string Path, string? Prefix)[] BehindHealthService(string rpc)
    {
        const string Health = "/grpc.health.v1.Health";
        return [($"{Health}/..{rpc}", null), (Health + rpc, Health)];
    }

    private static async Task<(HttpMethod, string)[]> ListRoutesAsync(ServerNode node, params string[] documents)
    {
        IEnumerable<string> pages = typeof(PageLinks).Assembly.GetTypes()
            .SelectMany(type => type.GetCustomAttributes<RouteAttribute>())
            .Select(route => "/" + route.Template.TrimStart('/'));
        List<(HttpMethod Method, string Path)> routes =
            [.. pages.Concat(OtherPaths).Select(path => (HttpMethod.Get, path)), .. OtherPaths.Select(path => (HttpMethod.Put, path))];
        foreach (string name in documents)
        {
            using var document = JsonDocument.Parse(await node.Http.GetStringAsync($"/swagger/{name}/swagger.json", Cancellation));
            routes.AddRange(document.RootElement.GetProperty("paths").EnumerateObject()
                .SelectMany(path => path.Value.EnumerateObject().Select(verb => (HttpMethod.Parse(verb.Name), path.Name))));
        }

        Assert.InRange(routes.Count, 130, 1000);
        return [.. routes.Select(route => (route.Method, route.Path.Replace("{key}", "a").Replace("{id}", "1")))];
    }

    private async Task<ServerNode> StartAsync(params string[] flags)
    {
        using var authority = new TestAuthority(Directory.CreateDirectory(_directory[$"{Guid.NewGuid():N}"]).FullName);
        TestCertificate server = authority.Issue("server");
        var ports = ServerPorts.Free();
        var node = ServerNode.Launch(
            ServerProgram.WebEtcd(),
            _directory[$"{ports.Client}"],
            ports,
            [
                $"--listen-client-urls={ports.ClientUrl},https://127.0.0.1:{LoopbackPorts.Free()}", $"--ui-base-path={BasePath}",
                $"--cert-file={server.CertFile}", $"--key-file={server.KeyFile}", $"--trusted-ca-file={authority.File}", .. flags,
            ]);
        try
        {
            await node.WaitHealthyAsync();
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    private async Task RequireRefusedAsync(ServerNode node, (HttpMethod, string)[] routes, HttpStatusCode refusal)
    {
        List<string> served = [];
        foreach ((HttpMethod method, string route) in routes)
        {
            foreach ((string path, string? prefix) in SpellingsOf(route))
            {
                using HttpRequestMessage request = RequestOf(method, path, prefix);
                using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
                if (response.StatusCode != refusal && !(path.EndsWith("/health", StringComparison.Ordinal) && await IsProbeAsync(response)))
                {
                    served.Add($"{method} {path} with the prefix '{prefix}' gets {response.StatusCode}");
                }
            }
        }

        Assert.True(served.Count == 0, string.Join('\n', served.Take(20)));
        using var keys = JsonDocument.Parse(await node.Http.GetStringAsync("/api/v1/keys", Cancellation));
        Assert.Equal(1, keys.RootElement.GetProperty("revision").GetInt64());
        foreach (string probe in (string[])["/health", "/livez", "/readyz", "/metrics"])
        {
            Assert.NotEmpty(await _http.GetStringAsync(_restricted + probe, Cancellation));
        }
    }

    /// <summary>Whether the health endpoint has answered. It allows only GET.</summary>
    private static async Task<bool> IsProbeAsync(HttpResponseMessage response) => response.RequestMessage!.Method == HttpMethod.Get
        ? response.Content.Headers.ContentType?.MediaType != "text/event-stream"
            && (await response.Content.ReadAsStringAsync(Cancellation)).StartsWith("{\"health\"", StringComparison.Ordinal)
        : response.StatusCode == HttpStatusCode.MethodNotAllowed;

    /// <summary>Calls an RPC with an empty message, and returns the status of an immediate refusal.</summary>
    private async Task<string> CallAsync(string path, string? prefix)
    {
        using HttpRequestMessage request = RequestOf(HttpMethod.Post, path, prefix);
        request.Version = HttpVersion.Version20;
        request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
        request.Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } };
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        return response.Headers.TryGetValues("grpc-status", out IEnumerable<string>? status) ? status.Single() : $"HTTP {response.StatusCode}";
    }

    private HttpRequestMessage RequestOf(HttpMethod method, string path, string? prefix)
    {
        var asWritten = new Uri(_restricted + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(method, asWritten);
        if (prefix is not null)
        {
            request.Headers.Add("X-Forwarded-Prefix", prefix);
        }

        return request;
    }
}
