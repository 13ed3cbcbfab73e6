using System.Net;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Hosting.Tls;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>The client and metrics addresses before the node serves them.</summary>
public sealed class JoinPortTests : IAsyncDisposable
{
    private const string Cause = "It is asking";

    private readonly int _client = LoopbackPorts.Free();
    private readonly int _metrics = LoopbackPorts.Free();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private WaitingPort? _port;

    [Theory]
    [InlineData("/", null, null, HttpStatusCode.ServiceUnavailable, true)]
    [InlineData("/api/v1/findings", null, null, HttpStatusCode.OK, true)]
    [InlineData("/etcd/livez", null, null, HttpStatusCode.OK, false)]
    [InlineData("/api/v1/findings", "rebound.example", "http://rebound.example", HttpStatusCode.MisdirectedRequest, false)]
    [InlineData("/api/v1/findings", null, "http://other.example", HttpStatusCode.Forbidden, false)]
    [InlineData("/readyz", null, "http://other.example", HttpStatusCode.ServiceUnavailable, false)]
    public async Task Other_web_sites_cannot_read_the_reason(string path, string? host, string? origin, HttpStatusCode status, bool showsReason)
    {
        await OpenAsync(Flags("--ui-base-path=/etcd"));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_client}{path}");
        request.Headers.Host = host;
        request.Headers.TryAddWithoutValidation("Origin", origin is null ? [] : [origin]);

        using HttpResponseMessage response = await _http.SendAsync(request, TestContext.Current.CancellationToken);

        string body = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal((status, showsReason), (response.StatusCode, body.Contains(Cause, StringComparison.Ordinal)));
        Assert.True(response.Headers.ConnectionClose);
    }

    [Fact]
    public async Task The_metrics_address_serves_only_probes()
    {
        await OpenAsync(Flags());

        Assert.Equal(HttpStatusCode.OK, await GetAsync(_metrics, "/livez"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetAsync(_metrics, "/readyz"));
        Assert.Equal(HttpStatusCode.NotFound, await GetAsync(_metrics, "/api/v1/findings"));
    }

    [Fact]
    public async Task Two_urls_may_mean_one_address()
    {
        await OpenAsync(Flags($"--listen-client-urls=http://localhost:{_client},http://127.0.0.1:{_client}"));

        Assert.Equal(HttpStatusCode.OK, await GetAsync(_client, "/livez"));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await (_port?.CloseAsync() ?? Task.CompletedTask);
    }

    private static NodeOptions Parse(string[] flags)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(result.Errors);
        return result.Options!;
    }

    private string[] Flags(params string[] more) =>
    [
        $"--listen-client-urls=http://127.0.0.1:{_client}",
        $"--advertise-client-urls=http://127.0.0.1:{_client}",
        $"--listen-metrics-urls=http://127.0.0.1:{_metrics}",
        .. more,
    ];

    private Task OpenAsync(string[] flags)
    {
        _port = new WaitingPort(Parse(flags), new NodeTls(null, null)) { Reason = JoinReasons.Asking };
        return _port.OpenAsync();
    }

    /// <summary>Null if the port is closed.</summary>
    private async Task<HttpStatusCode?> GetAsync(int port, string path)
    {
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri($"http://127.0.0.1:{port}{path}"), TestContext.Current.CancellationToken);
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
