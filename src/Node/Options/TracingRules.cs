using System.Globalization;
using WebEtcd.Cli;

namespace WebEtcd.Node.Options;

/// <summary>
/// Combines the tracing flags with the <c>OTEL_*</c> variables. The library reads those for the resource, the queue and certificates itself.
/// Messages do not repeat addresses or headers, which may contain secrets.
/// </summary>
internal sealed class TracingRules(TracingOptions flags, IReadOnlyDictionary<string, string?> env)
{
    private const int Million = 1_000_000;
    private const string ParentBased = "parentbased_";
    private const string ForAllSignals = "OTEL_EXPORTER_OTLP_";
    private const string ForTraces = "OTEL_EXPORTER_OTLP_TRACES_";

    /// <summary>Returns null if tracing is not enabled.</summary>
    /// <exception cref="FlagFormatException">Tracing is asked for, but a setting is invalid or turns it off.</exception>
    public ExportSettings? Resolve()
    {
        if (!FlagText.TryParseBoolean(flags.Enable, out bool isEnabled))
        {
            throw new FlagFormatException($"--{TracingFlags.Enable} must be true or false");
        }

        if (!isEnabled)
        {
            return null;
        }

        RequireOtlp();
        (Uri endpoint, bool usesGrpc) = FindCollector();
        (double ratio, bool followsCaller) = FindSampling();
        return new ExportSettings(endpoint, usesGrpc, ratio, followsCaller)
        {
            Headers = FindHeaders(),
            TimeoutMs = FindTimeoutMs(),
            IsCompressed = ChooseOfExporter("COMPRESSION", "none", "gzip") == "gzip",
            HasCertificateFiles = (Find(ForAllSignals + "CERTIFICATE") ?? Find(ForAllSignals + "CLIENT_CERTIFICATE")) is not null,
        };
    }

    private void RequireOtlp()
    {
        if (IsTrue(Find("OTEL_SDK_DISABLED")))
        {
            throw new FlagFormatException("OTEL_SDK_DISABLED is true");
        }

        if (Find("OTEL_TRACES_EXPORTER") is { } exporters && !FlagText.ParseList(exporters).Contains("otlp", StringComparer.OrdinalIgnoreCase))
        {
            throw new FlagFormatException("OTEL_TRACES_EXPORTER does not name otlp");
        }
    }

    private (Uri Endpoint, bool UsesGrpc) FindCollector()
    {
        const string Flag = "--" + TracingFlags.Address;
        if (flags.Address is { } hostAndPort && !HasScheme(hostAndPort))
        {
            // etcd's form has etcd's meaning, whatever protocol the variables choose for their own endpoint.
            return (ParseAddress(Flag, hostAndPort, Uri.UriSchemeHttp), true);
        }

        bool usesGrpc = ChooseOfExporter("PROTOCOL", "grpc", "http/protobuf") == "grpc";
        (string name, string? text) = flags.Address is null ? FindOfExporter("ENDPOINT") : (Flag, flags.Address);
        text ??= usesGrpc ? "http://localhost:4317" : "http://localhost:4318";
        Uri url = ParseAddress(name, text, IsTrue(FindOfExporter("INSECURE").Value) ? Uri.UriSchemeHttp : Uri.UriSchemeHttps);

        // The variable for traces has a complete URL, and the one for all signals has a base.
        bool isBase = name == Flag ? url.AbsolutePath == "/" : name == ForAllSignals + "ENDPOINT";
        return (usesGrpc || !isBase ? url : new UriBuilder(url) { Path = url.AbsolutePath.TrimEnd('/') + "/v1/traces" }.Uri, usesGrpc);
    }

    private (double Ratio, bool FollowsCaller) FindSampling()
    {
        if (flags.SamplingRate is { } text)
        {
            return FlagText.TryParseNumber(text, out long rate) && rate is >= 0 and <= Million
                ? ((double)rate / Million, true)
                : throw new FlagFormatException($"--{TracingFlags.SamplingRate} must be a whole number from 0 to 1000000");
        }

        string sampler = Find("OTEL_TRACES_SAMPLER")?.ToLowerInvariant() ?? ParentBased + "always_off";
        bool followsCaller = sampler.StartsWith(ParentBased, StringComparison.Ordinal);
        double ratio = (followsCaller ? sampler[ParentBased.Length..] : sampler) switch
        {
            "always_on" => 1,
            "always_off" => 0,
            "traceidratio" => ParseRatio(Find("OTEL_TRACES_SAMPLER_ARG") ?? "1"),
            _ => throw new FlagFormatException($"OTEL_TRACES_SAMPLER must be always_on, always_off or traceidratio, with or without {ParentBased}"),
        };
        return (ratio, followsCaller);
    }

    private string? FindHeaders()
    {
        (string name, string? text) = FindOfExporter("HEADERS");
        return text is null || text.TrimEnd(',').Split(',').All(pair => pair.IndexOf('=', StringComparison.Ordinal) > 0)
            ? text
            : throw new FlagFormatException($"{name} must be a list of name=value");
    }

    private int FindTimeoutMs()
    {
        (string name, string? text) = FindOfExporter("TIMEOUT");
        return int.TryParse(text ?? "10000", NumberStyles.None, CultureInfo.InvariantCulture, out int timeoutMs) && timeoutMs > 0
            ? timeoutMs
            : throw new FlagFormatException($"{name} must be a number of milliseconds above 0");
    }

    private string ChooseOfExporter(string suffix, string usual, string other)
    {
        (string name, string? text) = FindOfExporter(suffix);
        string choice = text?.ToLowerInvariant() ?? usual;
        return choice == usual || choice == other ? choice : throw new FlagFormatException($"{name} must be {usual} or {other}");
    }

    private (string Name, string? Value) FindOfExporter(string suffix) =>
        Find(ForTraces + suffix) is { } value ? (ForTraces + suffix, value) : (ForAllSignals + suffix, Find(ForAllSignals + suffix));

    private string? Find(string variable) => env.GetValueOrDefault(variable)?.Trim() is { Length: > 0 } value ? value : null;

    private static bool IsTrue(string? text) => string.Equals(text, "true", StringComparison.OrdinalIgnoreCase);

    private static bool HasScheme(string address) => address.Contains("://", StringComparison.Ordinal);

    private static double ParseRatio(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double ratio) && ratio is >= 0 and <= 1
            ? ratio
            : throw new FlagFormatException("OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1");

    /// <param name="scheme">For the form host:port. As in Go, an empty host is this machine.</param>
    private static Uri ParseAddress(string name, string text, string scheme)
    {
        if (text.Contains('@', StringComparison.Ordinal))
        {
            throw new FlagFormatException($"{name} must not contain a user; pass credentials in {ForAllSignals}HEADERS");
        }

        bool hasPort = text.LastIndexOf(':') is >= 0 and var colon && ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out _);
        string urlText = HasScheme(text) ? text : $"{scheme}://{(text.StartsWith(':') ? "localhost" : "")}{text}";
        if (!(HasScheme(text) || hasPort) || !Uri.TryCreate(urlText, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
        {
            throw new FlagFormatException($"{name} must be host:port, or a URL that begins with http:// or https://");
        }

        // Go connects to this machine for these addresses, and .NET refuses them.
        return url.Host is "0.0.0.0" or "[::]" ? new UriBuilder(url) { Host = "localhost" }.Uri : url;
    }
}

/// <summary>Where spans are sent, and which requests get one.</summary>
internal sealed class ExportSettings(Uri endpoint, bool usesGrpc, double ratio, bool followsCaller)
{
    public Uri Endpoint => endpoint;

    /// <summary>False for OTLP over HTTP.</summary>
    public bool UsesGrpc => usesGrpc;

    /// <summary>The sampled share of traces, from 0 to 1.</summary>
    public double Ratio => ratio;

    /// <summary>Whether the decision in a traceparent overrides <see cref="Ratio"/>.</summary>
    public bool FollowsCaller => followsCaller;

    /// <summary>May contain secrets.</summary>
    public string? Headers { get; init; }

    public int TimeoutMs { get; init; }

    public bool IsCompressed { get; init; }

    public bool HasCertificateFiles { get; init; }
}
