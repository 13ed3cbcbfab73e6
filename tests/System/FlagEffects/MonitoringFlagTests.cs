using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags of metrics, notifications and spans.</summary>
public sealed class MonitoringFlagTests : FlagTest
{
    private readonly ConcurrentQueue<string> _received = new();

    [Fact]
    public async Task Extensive_metrics_are_served_at_a_port_that_serves_no_keys()
    {
        string port = $"http://127.0.0.1:{LoopbackPorts.Free()}";
        ClusterMember node = await StartNodeAsync("--metrics=extensive", $"--listen-metrics-urls={port}");
        await node.PutAsync("a");

        AssertHas("grpc_server_handling_seconds_bucket{", (await node.GetAsync($"{port}/metrics")).Text);
        Assert.Equal(HttpStatusCode.NotFound, (await node.GetAsync($"{port}/api/v1/keys/a")).Status);
    }

    [Fact]
    public async Task Requests_count_as_slow_from_the_given_durations()
    {
        // As many as the log takes in one period.
        const int Puts = 10;
        ClusterMember node = await StartNodeAsync("--warning-apply-duration=100ns", "--warning-unary-request-duration=100ns");

        for (int i = 0; i < Puts; i++)
        {
            await node.PutAsync("a");
        }

        await Eventually.TrueAsync("slow applies", async () => await node.ReadMetricAsync("etcd_server_slow_apply_total") >= Puts);
        await UntilAsync("slow calls in the log", () =>
            node.Output.Split('\n').Count(line => line.Contains("call of /etcdserverpb.KV/Put", StringComparison.Ordinal)) >= Puts / 2);
    }

    [Fact]
    public async Task A_notification_has_the_given_format_and_the_name_of_the_cluster()
    {
        await using WebApplication receiver = await StartReceiverAsync();
        ClusterMember node = await StartNodeAsync($"--notify-url={receiver.Urls.Single()}/hook", "--notify-format=discord", "--cluster-name=shop");

        string message = await Eventually.GetAsync("the test message", async () =>
        {
            await node.PostAsync("/api/v1/notify-test", body: null);
            return _received.FirstOrDefault(body => body.Contains("Test message", StringComparison.Ordinal));
        });

        Assert.StartsWith("`shop` Test message", (string?)JsonNode.Parse(message)!["content"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_collector_gets_a_span_of_each_API_with_the_given_names()
    {
        await using WebApplication collector = await StartReceiverAsync();
        ClusterMember node = await StartNodeAsync(
            StartedBy("env", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", "OTEL_BSP_SCHEDULE_DELAY=100"),
            "--enable-distributed-tracing",
            $"--distributed-tracing-address={collector.Urls.Single()}",
            "--distributed-tracing-sampling-rate=1000000",
            "--distributed-tracing-service-name=the-service",
            "--distributed-tracing-instance-id=the-instance");
        string[] spans = ["etcdserverpb.KV/Put", "etcdserverpb.KV/Range", "GET /api/v1/keys"];

        // An export that times out is dropped, so the requests are repeated.
        await Eventually.TrueAsync("the spans", async () =>
        {
            await node.PutAsync("a");
            await node.PostAsync("/v3/kv/range", """{"key":"YQ=="}""");
            await node.GetAsync("/api/v1/keys");
            return spans.All(span => _received.Any(export => export.Contains(span, StringComparison.Ordinal)));
        });

        AssertHas("the-service", _received.First());
        AssertHas("the-instance", _received.First());
    }

    /// <summary>Keeps the body of each request.</summary>
    private async Task<WebApplication> StartReceiverAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication app = builder.Build();
        app.Run(async http =>
        {
            using var body = new StreamReader(http.Request.Body, Encoding.Latin1);
            _received.Enqueue(await body.ReadToEndAsync());
        });
        await app.StartAsync();
        return app;
    }
}
