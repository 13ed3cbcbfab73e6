using System.Net;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Tls;

/// <summary>A plain port of --listen-client-http-urls beside required client certificates, without the gateway.</summary>
public sealed class HealthOnlyPortTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
    private readonly string _plain = $"http://127.0.0.1:{LoopbackPorts.Free()}";
    private readonly string _metrics = $"http://127.0.0.1:{LoopbackPorts.Free()}";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task It_serves_keys_only_while_authentication_protects_them()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd serves no keys there with authentication either");
        using var authority = new TestAuthority(_directory.Root);
        TestCertificate server = authority.Issue("server");
        TestCertificate client = authority.Issue("client");
        string[] flags =
        [
            $"--cert-file={server.CertFile}", $"--key-file={server.KeyFile}", $"--trusted-ca-file={authority.File}", "--bcrypt-cost=4",
            "--client-cert-allowed-cn=client", "--enable-grpc-gateway=false", $"--listen-client-http-urls={_plain}", $"--listen-metrics-urls={_metrics}",
        ];
        await using var node = TlsNode.LaunchSingle(_directory, authority.File, flags);
        await node.WaitHealthyAsync(client);
        Assert.NotEqual(0, (await node.ProbeAsync(authority.Issue("other"), "get", "key")).ExitCode);
        await RequireHealthOnlyAsync();

        foreach (string command in (string[])["put key value", "user add root:secret", "user grant-role root root", "auth enable"])
        {
            Assert.Equal(0, (await node.EtcdctlAsync(client, command.Split(' '))).ExitCode);
        }

        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync(_plain + "/api/v1/keys/key")).Status);
        Assert.NotEqual(HttpStatusCode.Forbidden, (await GetAsync(_plain + "/ui")).Status);
        Assert.Equal("key\nvalue\n", (await EtcdctlAsync("--user=root:secret", "get", "key")).Output);

        using var request = new HttpRequestMessage(HttpMethod.Get, _plain + "/api/v1/watch");
        request.Headers.Add("Authorization", "Basic " + Convert.ToBase64String("root:secret"u8));
        using HttpResponseMessage watch = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        Assert.Equal(HttpStatusCode.OK, watch.StatusCode);
        Assert.Equal(0, (await node.EtcdctlAsync(client, "--user=root:secret", "auth", "disable")).ExitCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => watch.Content.ReadAsStringAsync(Cancellation).WaitAsync(Eventually.Deadline, Cancellation));
        await RequireHealthOnlyAsync();
    }

    private async Task RequireHealthOnlyAsync()
    {
        foreach (string path in (string[])["/health", "/livez", "/readyz/linearizable_read", "/version", "/metrics"])
        {
            Assert.Equal((path, HttpStatusCode.OK), (path, (await GetAsync(_plain + path)).Status));
        }

        const string Disguised = "/api/v1/keys/../../../health";
        foreach (string path in (string[])["/api/v1/keys/key", "/ui/keys", "/hubs/cluster", "/config/local/log", Disguised])
        {
            (HttpStatusCode status, string text) = await GetAsync(_plain + path);
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, status));
            Assert.Contains("move its URL to --listen-client-urls", text, StringComparison.Ordinal);
        }

        // Local processes count as trusted proxies, whose prefix is cut off the path.
        (HttpStatusCode, string) notFound = (HttpStatusCode.NotFound, "404 page not found\n");
        Assert.Equal(notFound, await GetAsync(_metrics + Disguised));
        foreach (string path in (string[])["/livez/ui", "/livez/ui/keys", "/livez/api/v1/keys/key", "/livez/config/local/log"])
        {
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, (await GetAsync(_plain + path, prefix: "/livez")).Status));
            Assert.Equal(notFound, await GetAsync(_metrics + path, prefix: "/livez"));
        }

        Assert.Contains("move its URL to --listen-client-urls", (await EtcdctlAsync("put", "key", "changed")).Errors, StringComparison.Ordinal);
    }

    private Task<CommandRun> EtcdctlAsync(params string[] arguments) =>
        CommandRun.OfAsync(ServerProgram.EtcdTool("etcdctl"), ["--endpoints", _plain, .. CommandStep.TimeLimits, .. arguments]);

    private async Task<(HttpStatusCode Status, string Text)> GetAsync(string url, string? prefix = null)
    {
        var asWritten = new Uri(url, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(HttpMethod.Get, asWritten);
        if (prefix is not null)
        {
            request.Headers.Add("X-Forwarded-Prefix", prefix);
        }

        using HttpResponseMessage response = await _http.SendAsync(request, Cancellation);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation));
    }
}
