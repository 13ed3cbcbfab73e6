using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

/// <summary>Settings are words: a flag begins with dashes, and any other word is a variable.</summary>
public sealed class TracingFlagsTests
{
    private const string On = "--enable-distributed-tracing ";
    private const string Address = "--distributed-tracing-address=";
    private const string Otlp = "OTEL_EXPORTER_OTLP_";
    private const string Authority = Otlp + "CERTIFICATE=ca.pem ";
    private const string Http = Otlp + "PROTOCOL=http/protobuf ";

    [Theory]
    [InlineData("")]
    [InlineData(Otlp + "ENDPOINT=http://c:4317 OTEL_TRACES_SAMPLER=always_on")]
    [InlineData(Address + "c:4317 --distributed-tracing-sampling-rate=many OTEL_TRACES_SAMPLER=unknown")]
    [InlineData("ETCD_ENABLE_DISTRIBUTED_TRACING=false")]
    public void Only_the_switch_enables_tracing(string settings)
    {
        NodeOptionsResult result = Parse(settings);

        Assert.Null(result.Options!.Tracing.Export);
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData(On, "http://localhost:4317/", true)]
    [InlineData("ETCD_ENABLE_DISTRIBUTED_TRACING=true", "http://localhost:4317/", true)]
    [InlineData("--experimental-enable-distributed-tracing --experimental-distributed-tracing-address=c:1", "http://c:1/", true)]
    [InlineData(On + Address + ":4317", "http://localhost:4317/", true)]
    [InlineData(On + Address + "0.0.0.0:4317", "http://localhost:4317/", true)]
    [InlineData(On + Address + "[::1]:4317", "http://[::1]:4317/", true)]
    [InlineData(On + Address + "https://c", "https://c/", true)]
    [InlineData(On + Address + " " + Otlp + "ENDPOINT=https://v:1", "https://v:1/", true)]
    [InlineData(On + Otlp + "ENDPOINT=v:1", "https://v:1/", true)]
    [InlineData(On + Otlp + "ENDPOINT=v:1 " + Otlp + "INSECURE=true", "http://v:1/", true)]
    [InlineData(On + Http, "http://localhost:4318/v1/traces", false)]
    [InlineData(On + Http + Otlp + "ENDPOINT=http://v:1/base/", "http://v:1/base/v1/traces", false)]
    [InlineData(On + Http + Otlp + "ENDPOINT=http://v:1 " + Otlp + "TRACES_ENDPOINT=http://t:2/own", "http://t:2/own", false)]
    [InlineData(On + Http + Otlp + "TRACES_PROTOCOL=GRPC", "http://localhost:4317/", true)]
    [InlineData(On + Http + Otlp + "TRACES_ENDPOINT=http://t:2 " + Address + "c:1", "http://c:1/", true)]
    [InlineData(On + Http + Otlp + "TRACES_ENDPOINT=http://t:2 " + Address + "http://c:1", "http://c:1/v1/traces", false)]
    [InlineData(On + Address + "dns:///c:1", "http://c:1/", true)]
    [InlineData(On + Http + Authority + Address + "DNS:///c:1", "https://c:1/", true)]
    [InlineData(On + Otlp + "ENDPOINT=dns:///v:1", "https://v:1/", true)]
    [InlineData(On + Authority, "https://localhost:4317/", true)]
    [InlineData(On + Authority + Address + "c:80", "https://c:80/", true)]
    [InlineData(On + Authority + Address + ":1 " + Otlp + "INSECURE=true", "https://localhost:1/", true)]
    [InlineData(On + Authority + Otlp + "ENDPOINT=v:1 " + Otlp + "INSECURE=true", "https://v:1/", true)]
    [InlineData(On + Address + "c:1 " + Otlp + "TRACES_CERTIFICATE=ca.pem", "https://c:1/", true)]
    [InlineData(On + Address + "c:1 " + Otlp + "CLIENT_CERTIFICATE=c.pem", "https://c:1/", true)]
    [InlineData(On + Address + "c:1 " + Otlp + "TRACES_CLIENT_CERTIFICATE=c.pem", "https://c:1/", true)]
    [InlineData(On + Address + "c:1 " + Otlp + "CERTIFICATE= " + Otlp + "METRICS_CERTIFICATE=ca.pem", "http://c:1/", true)]
    [InlineData(On + Authority + Address + "http://c:1", "http://c:1/", true)]
    [InlineData(On + Authority + Otlp + "ENDPOINT=http://v:1", "http://v:1/", true)]
    [InlineData(On + Address + "https://c:1 " + Otlp + "INSECURE=true", "https://c:1/", true)]
    public void The_collector_comes_from_the_flag_or_else_from_the_variables(string settings, string endpoint, bool usesGrpc)
    {
        ExportSettings export = Export(settings);

        Assert.Equal((endpoint, usesGrpc), (export.Endpoint.AbsoluteUri, export.UsesGrpc));
    }

    [Theory]
    [InlineData("", 0, true)]
    [InlineData("--distributed-tracing-sampling-rate=250000", 0.25, true)]
    [InlineData("--experimental-distributed-tracing-sampling-rate=1000000", 1, true)]
    [InlineData("--distributed-tracing-sampling-rate=0 OTEL_TRACES_SAMPLER=always_on", 0, true)]
    [InlineData("OTEL_TRACES_SAMPLER=always_on", 1, false)]
    [InlineData("OTEL_TRACES_SAMPLER=parentbased_traceidratio OTEL_TRACES_SAMPLER_ARG=0.5", 0.5, true)]
    public void The_sampling_comes_from_the_flag_or_else_from_the_variables(string settings, double ratio, bool followsCaller)
    {
        ExportSettings export = Export(On + settings);

        Assert.Equal((ratio, followsCaller), (export.Ratio, export.FollowsCaller));
    }

    [Fact]
    public void Variables_for_traces_override_those_for_all_signals()
    {
        ExportSettings export = Export($"{On}{Otlp}HEADERS=a=1 {Otlp}TRACES_HEADERS=b=2 {Otlp}TRACES_TIMEOUT=7 {Otlp}COMPRESSION=gzip");

        Assert.Equal(("b=2", 7, true), (export.Headers, export.TimeoutMs, export.IsCompressed));
    }

    [Theory]
    [InlineData("", 10_000)]
    [InlineData(Otlp + "TIMEOUT=0", int.MaxValue)]
    [InlineData(Otlp + "TIMEOUT=5 " + Otlp + "TRACES_TIMEOUT=00", int.MaxValue)]
    [InlineData(Otlp + "TIMEOUT=99999999999999999999", int.MaxValue)]
    public void A_timeout_of_0_means_no_limit(string settings, int timeoutMs) => Assert.Equal(timeoutMs, Export(On + settings).TimeoutMs);

    [Theory]
    [InlineData(Otlp + "TIMEOUT=10s", Otlp + "TIMEOUT=10000")]
    [InlineData(Otlp + "TIMEOUT=-1", Otlp + "TIMEOUT=10000")]
    [InlineData(Otlp + "TRACES_TIMEOUT=1.5", Otlp + "TRACES_TIMEOUT=7")]
    [InlineData(Otlp + "COMPRESSION=zstd", Otlp + "COMPRESSION=none")]
    [InlineData(Otlp + "TRACES_COMPRESSION=hunter2", Otlp + "TRACES_COMPRESSION=GZIP")]
    [InlineData("OTEL_TRACES_SAMPLER=jaeger_remote", "OTEL_TRACES_SAMPLER=parentbased_always_off")]
    [InlineData("OTEL_TRACES_SAMPLER=parentbased_", "OTEL_TRACES_SAMPLER=parentbased_always_off")]
    [InlineData("OTEL_TRACES_SAMPLER_ARG=50", "OTEL_TRACES_SAMPLER_ARG=0")]
    [InlineData("OTEL_TRACES_SAMPLER_ARG=NaN", "OTEL_TRACES_SAMPLER_ARG=0")]
    [InlineData("--distributed-tracing-sampling-rate=0.5", "--distributed-tracing-sampling-rate=0")]
    [InlineData("--distributed-tracing-sampling-rate=-1", "--distributed-tracing-sampling-rate=0")]
    [InlineData("--distributed-tracing-sampling-rate=1000001", "--distributed-tracing-sampling-rate=0")]
    [InlineData("OTEL_BSP_MAX_QUEUE_SIZE=0", "OTEL_BSP_MAX_QUEUE_SIZE=2048")]
    [InlineData("OTEL_BSP_MAX_EXPORT_BATCH_SIZE=-1", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=512")]
    [InlineData("OTEL_BSP_SCHEDULE_DELAY=5s", "OTEL_BSP_SCHEDULE_DELAY=5000")]
    public void A_bad_setting_gets_one_warning_and_falls_back_alone(string bad, string fallback)
    {
        const string Others = $"{On}{Otlp}TIMEOUT=7 {Otlp}COMPRESSION=gzip OTEL_TRACES_SAMPLER=traceidratio OTEL_TRACES_SAMPLER_ARG=0.5 ";

        NodeOptionsResult result = Parse(Others + bad);

        Assert.Equal(ValuesOf(Export(Others + fallback)), ValuesOf(result.Options!.Tracing.Export!));
        Assert.Contains(bad.Split('=')[0], Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Warnings[0], StringComparison.Ordinal);
    }

    [Fact]
    public void The_queue_has_a_limit()
    {
        ExportSettings export = Export(On + "OTEL_BSP_MAX_QUEUE_SIZE=2000000000 OTEL_BSP_MAX_EXPORT_BATCH_SIZE=2000000000");

        Assert.Equal((65_536, 65_536), (export.QueueSize, export.BatchSize));
    }

    [Fact]
    public void A_key_without_its_certificate_gets_a_warning_and_still_asks_for_TLS()
    {
        NodeOptionsResult result = Parse(On + Address + "c:1 " + Otlp + "TRACES_CLIENT_KEY=key.pem");

        Assert.True(result.Options!.Tracing.Export!.UsesTls);
        Assert.Contains("no client certificate", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--enable-distributed-tracing=maybe", "--enable-distributed-tracing must be true or false")]
    [InlineData(On + Address + "collector", "address must be host:port")]
    [InlineData(On + Address + "c:99999", "address must be host:port")]
    [InlineData(On + Address + "unix:///run/c", "address must be host:port")]
    [InlineData(On + Address + "https://user:hunter2@c", "must not contain a user")]
    [InlineData(On + Address + "c/v1/traces?token=hunter2", "address must be host:port")]
    [InlineData(On + Otlp + "PROTOCOL=http/json", "PROTOCOL must be grpc or http/protobuf")]
    [InlineData(On + Otlp + "HEADERS=hunter2", "HEADERS must be a list")]
    [InlineData(On + Otlp + "HEADERS==hunter2", "HEADERS must be a list")]
    [InlineData(On + Otlp + "HEADERS=Date=hunter2", "HEADERS must be a list")]
    [InlineData(On + Otlp + "HEADERS=content-type=hunter2", "HEADERS must be a list")]
    [InlineData(On + Otlp + "TRACES_HEADERS=a=hunter2%0Ab", "TRACES_HEADERS must be a list")]
    [InlineData(On + Otlp + "HEADERS=a=hunter2%C3%A4 " + Otlp + "TIMEOUT=10s", "HEADERS must be a list")]
    [InlineData(On + Address + "dns:///c", "address must be host:port")]
    [InlineData(On + Address + "dns:///http://c:1", "address must be host:port")]
    [InlineData(On + Address + "dns://resolver/c:1", "address must be host:port")]
    [InlineData(On + Http + Otlp + "ENDPOINT=dns:///v:1", "ENDPOINT must be host:port")]
    [InlineData(On + "OTEL_SDK_DISABLED=TRUE", "OTEL_SDK_DISABLED")]
    [InlineData(On + "OTEL_TRACES_EXPORTER=none", "OTEL_TRACES_EXPORTER")]
    public void A_node_starts_without_tracing_and_names_the_cause(string settings, string cause)
    {
        NodeOptionsResult result = Parse(settings);

        Assert.Null(result.Options!.Tracing.Export);
        Assert.Contains(cause, Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Warnings[0] + EffectiveText.Of(result.Options), StringComparison.Ordinal);
    }

    [Fact]
    public void The_keys_of_etcds_file_enable_tracing_and_leave_the_OTEL_variables_in_force()
    {
        const string Yaml = "experimental-enable-distributed-tracing: true\nexperimental-distributed-tracing-sampling-rate: 100\n";
        Dictionary<string, string?> env = new() { [Otlp + "ENDPOINT"] = "http://v:1" };

        ExportSettings export = NodeOptionsParser.Parse(["--config-file=f.yaml"], env, readFile: _ => Yaml).Options!.Tracing.Export!;

        Assert.Equal(("http://v:1/", 0.0001), (export.Endpoint.AbsoluteUri, export.Ratio));
    }

    [Fact]
    public void A_section_in_place_of_a_value_does_not_prevent_the_start()
    {
        const string Yaml = "enable-distributed-tracing: true\ndistributed-tracing-address: {host: c, port: 4317}\n";

        NodeOptionsResult result = NodeOptionsParser.Parse(["--config-file=f.yaml"], new Dictionary<string, string?>(), readFile: _ => Yaml);

        Assert.Null(result.Options!.Tracing.Export);
        Assert.Contains("must be host:port", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    private static object ValuesOf(ExportSettings export) =>
        (export.TimeoutMs, export.IsCompressed, export.Ratio, export.FollowsCaller, export.QueueSize, export.BatchSize, export.DelayMs);

    private static ExportSettings Export(string settings)
    {
        NodeOptionsResult result = Parse(settings);
        Assert.Empty(result.Warnings);
        return result.Options!.Tracing.Export!;
    }

    private static NodeOptionsResult Parse(string settings) => Parse(settings.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>A later variable overrides an earlier one.</summary>
    internal static NodeOptionsResult Parse(string[] settings)
    {
        Dictionary<string, string?> env = [];
        foreach (string[] pair in settings.Where(word => word[0] != '-').Select(word => word.Split('=', 2)))
        {
            env[pair[0]] = pair[1];
        }

        return NodeOptionsParser.Parse([.. settings.Where(word => word[0] == '-')], env);
    }
}
