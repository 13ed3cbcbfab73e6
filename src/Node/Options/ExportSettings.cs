namespace WebEtcd.Node.Options;

/// <summary>Where spans are sent, and which requests get one.</summary>
internal sealed class ExportSettings(Uri endpoint, bool usesGrpc, double ratio, bool followsCaller)
{
    public Uri Endpoint => endpoint;

    public bool UsesTls => endpoint.Scheme == Uri.UriSchemeHttps;

    /// <summary>False for OTLP over HTTP.</summary>
    public bool UsesGrpc => usesGrpc;

    /// <summary>The sampled share of traces, from 0 to 1.</summary>
    public double Ratio => ratio;

    /// <summary>Whether the decision in a traceparent overrides <see cref="Ratio"/>.</summary>
    public bool FollowsCaller => followsCaller;

    public required CollectorFiles Files { get; init; }

    /// <summary>May contain secrets.</summary>
    public required string? Headers { get; init; }

    /// <summary>Limits each attempt of an export, and the time in which further attempts begin.</summary>
    public required int TimeoutMs { get; init; }

    public required bool IsCompressed { get; init; }

    public required int QueueSize { get; init; }

    public required int BatchSize { get; init; }

    /// <summary>How long spans wait for a batch to fill.</summary>
    public required int DelayMs { get; init; }

    /// <exception cref="FormatException">The text is no list of name=value.</exception>
    public static IEnumerable<(string Name, string Value)> ParseHeaders(string text) =>
        text.TrimEnd(',').Split(',').Select(pair => pair.Split('=', 2) is [var name, var value]
            ? (Uri.UnescapeDataString(name).Trim(), Uri.UnescapeDataString(value).Trim())
            : throw new FormatException());
}

/// <summary>The variables that name files for TLS with the collector; null where none is set.</summary>
internal sealed record CollectorFiles(OtelVariable? Authorities, OtelVariable? ClientCertificate, OtelVariable? ClientKey)
{
    public bool AsksForTls => (Authorities ?? ClientCertificate ?? ClientKey) is not null;
}
