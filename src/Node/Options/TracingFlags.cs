using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>etcd's flags for distributed tracing. They accept any text; <see cref="TracingRules"/> checks it.</summary>
internal static class TracingFlags
{
    public const string Enable = "enable-distributed-tracing";
    public const string Address = "distributed-tracing-address";
    public const string SamplingRate = "distributed-tracing-sampling-rate";

    public static IEnumerable<Flag> All()
    {
        Flag enable = Create(
            Enable,
            "Export a span of each sampled request to an OpenTelemetry collector. The standard OTEL_* variables then apply.",
            (o, v) => o.Tracing.Enable = v);
        yield return enable with { Default = "false", IsSwitch = true };
        yield return Create(
            Address,
            "The collector: a URL, or host:port for OTLP over gRPC, with TLS if a certificate variable is set. "
                + "Default: OTEL_EXPORTER_OTLP_ENDPOINT, else localhost:4317.",
            (o, v) => o.Tracing.Address = NullIfEmpty(v));
        yield return Create(
            "distributed-tracing-service-name",
            "Service name of the spans. Give all members the same value. Default: OTEL_SERVICE_NAME, else etcd.",
            (o, v) => o.Tracing.ServiceName = NullIfEmpty(v));
        yield return Create(
            "distributed-tracing-instance-id",
            "Service instance ID of the spans. Default: service.instance.id in OTEL_RESOURCE_ATTRIBUTES, else the member's name.",
            (o, v) => o.Tracing.InstanceId = NullIfEmpty(v));
        yield return Create(
            SamplingRate,
            "Sampled requests per million. A request with a traceparent follows its caller's decision. Default: OTEL_TRACES_SAMPLER, else 0.",
            (o, v) => o.Tracing.SamplingRate = NullIfEmpty(v));
    }

    public static bool Has(string name) => All().Any(flag => flag.Names.Contains(name));

    /// <summary>Sets <see cref="TracingOptions.Export"/>. No mistake prevents the start, because a node must not fail for its tracing.</summary>
    public static void Complete(
        TracingOptions tracing, IReadOnlyDictionary<string, string?> env, List<EffectiveOption> effective, List<string> warnings)
    {
        // A password or token in the address must not reach the log or the Settings page.
        int address = effective.FindIndex(option => option.Name == Address && option.Value.AsSpan().ContainsAny('@', '?'));
        if (address >= 0)
        {
            effective[address] = effective[address] with { Value = Flag.Mask };
        }

        try
        {
            var variables = new OtelVariables(env);
            tracing.Export = new TracingRules(tracing, variables).Resolve();
            warnings.AddRange(variables.Warnings);
        }
        catch (FlagFormatException mistake)
        {
            warnings.Add($"Distributed tracing stays off: {mistake.Message}.");
        }
    }

    private static Flag Create(string name, string help, Action<NodeOptions, string> set) =>
        new("Distributed tracing", FlagKind.Ordinary, name, "", help, set) { Aliases = ["experimental-" + name] };

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}

/// <summary>The texts of the tracing flags; null where a flag is not set.</summary>
internal sealed class TracingOptions
{
    public string Enable { get; set; } = "false";

    public string? Address { get; set; }

    public string? ServiceName { get; set; }

    public string? InstanceId { get; set; }

    public string? SamplingRate { get; set; }

    /// <summary>Null while tracing is off.</summary>
    public ExportSettings? Export { get; set; }
}
