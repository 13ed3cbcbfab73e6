using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tls;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>The client and metrics addresses before the node serves them.</summary>
public sealed class JoinPortTests : IAsyncDisposable
{
    private const string Cause = "It is contacting";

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
    public async Task The_finding_has_a_code()
    {
        await OpenAsync(Flags());

        string body = await _http.GetStringAsync(new Uri($"http://127.0.0.1:{_client}/api/v1/findings"), TestContext.Current.CancellationToken);

        Assert.Contains("\"code\":\"process-waits\"", body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "/health?serializable=true", HttpStatusCode.OK)]
    [InlineData(true, "/health", HttpStatusCode.ServiceUnavailable)]
    [InlineData(false, "/health?serializable=true", HttpStatusCode.ServiceUnavailable)]
    public async Task Only_a_member_that_is_healthy_alone_passes_the_local_health_check(bool isHealthyAlone, string path, HttpStatusCode status)
    {
        await OpenAsync(Flags());
        _port!.IsHealthyAlone = isHealthyAlone;
        Assert.Equal(status, await GetAsync(_client, path));
    }

    [Theory]
    [InlineData("rebound.example", "http://rebound.example", "other_host")]
    [InlineData(null, "http://other.example", "other_origin")]
    [InlineData(null, null, "unavailable")]
    public async Task Refusals_of_the_REST_API_are_problems(string? host, string? origin, string code)
    {
        await OpenAsync(Flags());
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{_client}/api/v1/keys/a");
        request.Headers.Host = host;
        request.Headers.TryAddWithoutValidation("Origin", origin is null ? [] : [origin]);

        using HttpResponseMessage response = await _http.SendAsync(request, TestContext.Current.CancellationToken);

        string body = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        Assert.Contains($"\"code\":\"{code}\"", body, StringComparison.Ordinal);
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

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_restarted_member_is_alive_until_it_has_caught_up()
    {
        string directory = Directory.CreateTempSubdirectory("webetcd-join-").FullName;
        string peerUrl = $"http://127.0.0.1:{LoopbackPorts.Free()}";
        string[] flags = Flags($"--join={peerUrl}", "--cluster-size=1", $"--listen-peer-urls={peerUrl}", $"--initial-advertise-peer-urls={peerUrl}");
        var first = new ServiceCollection();
        first.AddLogging().AddSingleton<IHostApplicationLifetime, ApplicationLifetime>();
        first.AddNode(Parse([.. flags, $"--data-dir={directory}"]));
        await using (ServiceProvider services = first.BuildServiceProvider())
        {
            using NodeRuntime founder = await Task.Run(services.GetRequiredService<NodeRuntime>).Soon();
            await services.GetRequiredService<StartPorts>().StopAsync(CancellationToken.None);
        }

        // The hosted services do not start here, as while the node waits for a snapshot.
        await using AuthNode node = await AuthNode.StartAsync(directory, flags);
        Assert.Null(node.Get<MemberStart>().JoinText);
        await WaitForLiveAsync().Soon();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetAsync(_metrics, "/readyz"));

        await node.Get<StartPorts>().StartAsync(CancellationToken.None);

        using var listener = new TcpListener(IPAddress.Loopback, _client);
        listener.Start();
        Assert.Null(await GetAsync(_metrics, "/livez"));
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

    private async Task WaitForLiveAsync()
    {
        while (await GetAsync(_metrics, "/livez") != HttpStatusCode.OK)
        {
            await Task.Delay(100, TestContext.Current.CancellationToken);
        }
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
