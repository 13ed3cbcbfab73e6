using System.Diagnostics;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Spans;

/// <summary>
/// Samples the spans of requests and sends them to a collector. A request only puts its span into a bounded queue, which drops spans when
/// it is full. The library's own thread sends them.
/// </summary>
internal sealed partial class SpanExport : IDisposable
{
    /// <summary>How long a stop waits for the last spans to be sent.</summary>
    private const int FlushMs = 800;

    private const int MaxQueuedSpans = 65_536;
    private const int MaxResponseBytes = 64 << 10;
    private const string ServiceName = "service.name";
    private const string InstanceId = "service.instance.id";

    private readonly ActivitySource _source = new(RequestSpans.SourceName);
    private readonly ExportErrors _errors = new();
    private readonly TracerProvider? _provider;

    /// <param name="tracing">Must have <see cref="TracingOptions.Export"/>.</param>
    public SpanExport(TracingOptions tracing, MemberOptions member, TimeProvider time, ILogger<SpanExport> logger)
    {
        ExportSettings settings = tracing.Export!;
        Spans = new RequestSpans(_source);
        string collector = $"{settings.Endpoint.GetLeftPart(UriPartial.Authority)} ({(settings.UsesGrpc ? "gRPC" : "HTTP")})";
        try
        {
            var exporter = new LoggingExporter(OptionsOf(settings), _errors, new ExportLog(collector, time, logger));
            _provider = Sdk.CreateTracerProviderBuilder()
                .AddSource(RequestSpans.SourceName)
                .SetResourceBuilder(ResourceOf(tracing, member))
                .SetSampler(SamplerOf(settings))
                .AddProcessor(QueueOf(exporter))
                .Build();
            string sampling = DescribeSampling(settings);
            LogStarted(logger, collector, sampling);
        }
#pragma warning disable CA1031 // The library reads further variables, and reports their mistakes with many types of exceptions.
        catch (Exception error)
#pragma warning restore CA1031
        {
            LogNotStarted(logger, error.Message);
        }
    }

    public RequestSpans Spans { get; }

    public void Dispose()
    {
        // Without the shutdown, disposing would wait five seconds.
        _provider?.Shutdown(FlushMs);
        _provider?.Dispose();
        _errors.Dispose();
        _source.Dispose();
    }

    private static OtlpExporterOptions OptionsOf(ExportSettings settings)
    {
        var options = new OtlpExporterOptions
        {
            Endpoint = settings.Endpoint,
            Protocol = settings.UsesGrpc ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf,
            Headers = settings.Headers,
            TimeoutMilliseconds = settings.TimeoutMs,
            Compression = settings.IsCompressed ? OtlpExportCompression.GZip : OtlpExportCompression.None,
            MaxResponseSizeBytes = MaxResponseBytes,
        };

        // A proxy can neither carry gRPC without TLS nor reach this machine's loopback. Only the library's client has the certificate files.
        bool isPlain = settings.Endpoint.Scheme == Uri.UriSchemeHttp;
        if ((isPlain && settings.UsesGrpc) || (settings.Endpoint.IsLoopback && (isPlain || !settings.HasCertificateFiles)))
        {
            options.HttpClientFactory = () => new HttpClient(new SocketsHttpHandler { UseProxy = false })
            {
                Timeout = TimeSpan.FromMilliseconds(settings.TimeoutMs),
                MaxResponseContentBufferSize = MaxResponseBytes,
            };
        }

        return options;
    }

    /// <summary>Later attributes override earlier ones: defaults, then variables, then flags.</summary>
    private static ResourceBuilder ResourceOf(TracingOptions tracing, MemberOptions member)
    {
        Dictionary<string, object> defaults = new() { [ServiceName] = "etcd", [InstanceId] = member.Name, ["service.version"] = ApiVersion.WebEtcd };
        Dictionary<string, object> flags = [];
        if (tracing.ServiceName is { } name)
        {
            flags[ServiceName] = name;
        }

        if (tracing.InstanceId is { } id)
        {
            flags[InstanceId] = id;
        }

        return ResourceBuilder.CreateEmpty().AddAttributes(defaults).AddTelemetrySdk().AddEnvironmentVariableDetector().AddAttributes(flags);
    }

    private static Sampler SamplerOf(ExportSettings settings)
    {
        var byRatio = new TraceIdRatioBasedSampler(settings.Ratio);
        return settings.FollowsCaller ? new ParentBasedSampler(byRatio) : byRatio;
    }

    private static BatchActivityExportProcessor QueueOf(BaseExporter<Activity> exporter)
    {
        // Reads the OTEL_BSP_* variables.
        var queue = new BatchExportActivityProcessorOptions();
        int queueSize = Math.Min(queue.MaxQueueSize, MaxQueuedSpans);
        int batchSize = Math.Min(queue.MaxExportBatchSize, queueSize);
        return new(exporter, queueSize, queue.ScheduledDelayMilliseconds, queue.ExporterTimeoutMilliseconds, batchSize);
    }

    private static string DescribeSampling(ExportSettings settings)
    {
        string share = FormattableString.Invariant($"{settings.Ratio * 1_000_000:0} per million");
        return settings.FollowsCaller ? $"the requests that their caller samples, and {share} without a traceparent" : $"{share} requests";
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Distributed tracing exports spans to {Collector} for {Sampling}")]
    private static partial void LogStarted(ILogger logger, string collector, string sampling);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Distributed tracing stays off, because an OTEL_* variable cannot be used: {Cause}")]
    private static partial void LogNotStarted(ILogger logger, string cause);

    private sealed class LoggingExporter(OtlpExporterOptions options, ExportErrors errors, ExportLog log) : OtlpTraceExporter(options)
    {
        public override ExportResult Export(in Batch<Activity> activityBatch)
        {
            // An earlier event is not the cause of this export's failure.
            errors.TakeLast();
            ExportResult result = base.Export(activityBatch);
            log.OnExported(result == ExportResult.Success, errors.TakeLast());
            return result;
        }
    }
}
