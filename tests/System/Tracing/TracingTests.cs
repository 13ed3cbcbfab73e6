using System.Net;
using System.Net.Sockets;
using OpenTelemetry;
using OpenTelemetry.Trace;
using WebEtcd.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Tracing;

/// <summary>Alone, because the listener of the client's spans would get those of all other tests.</summary>
[Collection(nameof(TracingTests))]
[CollectionDefinition(nameof(TracingTests), DisableParallelization = true)]
public sealed class TracingTests : IDisposable
{
    private const string Enable = "--enable-distributed-tracing";
    private const string SampleAll = "--distributed-tracing-sampling-rate=1000000";
    private const string Failure = "so they are dropped";
    private const string ShortTimeout = "OTEL_EXPORTER_OTLP_TIMEOUT=500";
    private const string Secret = "hunter2";

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_put_of_the_client_and_its_span_in_the_server_form_one_trace()
    {
        await using Collector collector = await Collector.StartAsync(_directory.Root);
        await using ServerNode node = await StartAsync([], Enable, $"--distributed-tracing-address={collector.GrpcAddress}");
        await using EtcdClient client = new(node.Ports.ClientUrl);

        // At etcd's default rate, a request without a sampled caller gets no span.
        await client.GetAsync(Secret);
        using (TracerProvider tracing = Sdk.CreateTracerProviderBuilder()
            .AddSource(EtcdClient.TelemetryName)
            .AddOtlpExporter(otlp => otlp.Endpoint = new Uri($"http://{collector.GrpcAddress}"))
            .Build())
        {
            await client.PutAsync(Secret, Secret);
        }

        CollectedSpan caller = await collector.FindAsync("Put");
        CollectedSpan server = await collector.FindAsync("etcdserverpb.KV/Put");
        Assert.Equal((caller.TraceId, caller.Id), (server.TraceId, server.ParentId));
        Assert.Equal(("etcd", "n1"), (server.Resource["service.name"], server.Resource["service.instance.id"]));
        Assert.Contains("WAL sync", server.Json.ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, server.Json.ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain(await collector.ReadAsync(), span => span.Name == "etcdserverpb.KV/Range");
    }

    [Fact]
    public async Task Variables_choose_the_collector_and_flags_override_them()
    {
        await using Collector collector = await Collector.StartAsync(_directory.Root);
        string[] variables =
        [
            $"OTEL_EXPORTER_OTLP_ENDPOINT={collector.HttpUrl}", "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf", "OTEL_TRACES_SAMPLER=always_on",
            "OTEL_SERVICE_NAME=variable", "OTEL_RESOURCE_ATTRIBUTES=service.instance.id=variable,team=shop",
        ];
        await using ServerNode node = await StartAsync(variables, Enable, "--distributed-tracing-instance-id=flag");

        await node.Http.GetStringAsync("/api/v1/keys");

        IReadOnlyDictionary<string, string?> resource = (await collector.FindAsync("GET /api/v1/keys")).Resource;
        Assert.Equal(("variable", "flag", "shop"), (resource["service.name"], resource["service.instance.id"], resource["team"]));
    }

    [Fact]
    public async Task A_dead_collector_causes_one_warning_with_its_cause()
    {
        string address = $"--distributed-tracing-address=127.0.0.1:{LoopbackPorts.Free()}";
        await using ServerNode node = await StartAsync(["OTEL_BSP_MAX_EXPORT_BATCH_SIZE=1"], Enable, SampleAll, address);

        await PutManyAsync(node);

        await Eventually.PrintedAsync("Connection refused", () => node.Output);
        Assert.Equal(0, await node.TerminateAsync());
        Assert.Single(node.Output.Split('\n'), line => line.Contains(Failure, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_silent_collector_holds_up_neither_requests_nor_the_stop()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        // The export would outlast every deadline of this test, and the queue is full after two requests.
        string[] variables = ["OTEL_EXPORTER_OTLP_TIMEOUT=3600000", "OTEL_BSP_MAX_QUEUE_SIZE=2"];
        await using ServerNode node = await StartAsync(variables, Enable, SampleAll, $"--distributed-tracing-address={silent.LocalEndpoint}");
        await PutManyAsync(node);
        using Socket export = await silent.AcceptSocketAsync(TestContext.Current.CancellationToken).AsTask().Soon();

        await PutManyAsync(node);

        Assert.Equal(0, await node.TerminateAsync());
    }

    [Theory]
    [InlineData("OTEL_EXPORTER_OTLP_CERTIFICATE=/missing.pem", "Distributed tracing stays off")]
    [InlineData("OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY=true", "Distributed tracing stays off")]
    [InlineData("OTEL_BSP_MAX_QUEUE_SIZE=2000000000", Failure)]
    [InlineData("OTEL_BSP_EXPORT_TIMEOUT=-1", Failure)]
    [InlineData($"OTEL_EXPORTER_OTLP_HEADERS=Date={Secret}", "Distributed tracing stays off")]
    public async Task A_variable_that_the_library_refuses_does_not_stop_the_node(string variable, string warning)
    {
        string address = $"--distributed-tracing-address=https://127.0.0.1:{LoopbackPorts.Free()}";
        await using ServerNode node = await StartAsync([ShortTimeout, variable], Enable, SampleAll, address);

        await PutManyAsync(node);

        await Eventually.PrintedAsync(warning, () => node.Output);
        Assert.DoesNotContain(Secret, node.Output, StringComparison.Ordinal);
    }

    private static async Task PutManyAsync(ServerNode node)
    {
        await using EtcdClient client = new(node.Ports.ClientUrl);
        for (int put = 0; put < 20; put++)
        {
            await client.PutAsync("key", "value");
        }
    }

    private Task<ServerNode> StartAsync(string[] variables, params string[] flags)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the variables are set with env");
        var program = ServerProgram.WebEtcd();
        string[] command = ["OTEL_BSP_SCHEDULE_DELAY=100", .. variables, program.File, .. program.FirstArguments];
        return ServerNode.StartAsync(program with { File = "env", FirstArguments = command }, _directory["data"], flags);
    }
}
