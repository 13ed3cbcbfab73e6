using System.Globalization;
using System.Text;
using WebEtcd.Cli;
using static WebEtcd.Node.Options.OtelVariables;

namespace WebEtcd.Node.Options;

/// <summary>
/// Combines the tracing flags with the <c>OTEL_*</c> variables. The library reads those for the resource itself. A mistake in a setting
/// that decides who gets the spans turns tracing off; other settings fall back. Messages do not repeat values, which may be secret.
/// </summary>
internal sealed class TracingRules(TracingOptions flags, OtelVariables variables)
{
    private const int Million = 1_000_000;
    private const int MaxQueuedSpans = 65_536;
    private const string ParentBased = "parentbased_";

    /// <summary>gRPC's name for an address that the system's resolver looks up.</summary>
    private const string DnsPrefix = "dns:///";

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
        CollectorFiles files = FindFiles();
        (Uri endpoint, bool usesGrpc) = FindCollector(files.AsksForTls);
        (double ratio, bool followsCaller) = FindSampling();
        int queueSize = Math.Min(FindPositive("OTEL_BSP_MAX_QUEUE_SIZE") ?? 2048, MaxQueuedSpans);
        return new ExportSettings(endpoint, usesGrpc, ratio, followsCaller)
        {
            Files = files,
            Headers = FindHeaders(),
            TimeoutMs = FindTimeoutMs(),
            IsCompressed = variables.FindValid(NamesOfExporter("COMPRESSION"), ParseCompression, "none or gzip") ?? false,
            QueueSize = queueSize,
            BatchSize = Math.Min(FindPositive("OTEL_BSP_MAX_EXPORT_BATCH_SIZE") ?? 512, queueSize),
            DelayMs = FindPositive("OTEL_BSP_SCHEDULE_DELAY") ?? 5000,
        };
    }

    private void RequireOtlp()
    {
        if (variables.Find("OTEL_SDK_DISABLED")?.Is("true") == true)
        {
            throw new FlagFormatException("OTEL_SDK_DISABLED is true");
        }

        if (variables.Find("OTEL_TRACES_EXPORTER") is { } exporters
            && !FlagText.ParseList(exporters.Value).Contains("otlp", StringComparer.OrdinalIgnoreCase))
        {
            throw new FlagFormatException("OTEL_TRACES_EXPORTER does not name otlp");
        }
    }

    private CollectorFiles FindFiles()
    {
        CollectorFiles files = new(
            variables.FindOfExporter("CERTIFICATE"), variables.FindOfExporter("CLIENT_CERTIFICATE"), variables.FindOfExporter("CLIENT_KEY"));
        if (files is { ClientCertificate: null, ClientKey: { } key })
        {
            variables.Warn($"sends no client certificate, because {key.Name} is set without {ForAllSignals}CLIENT_CERTIFICATE");
        }

        return files;
    }

    /// <param name="asksForTls">As in etcd, a certificate overrides the variable INSECURE. Only a URL's scheme overrides a certificate.</param>
    private (Uri Endpoint, bool UsesGrpc) FindCollector(bool asksForTls)
    {
        const string Flag = "--" + TracingFlags.Address;
        if (flags.Address is { } target && (!HasScheme(target) || HasDnsPrefix(target)))
        {
            // etcd's forms have etcd's meaning, whatever protocol the variables choose for their own endpoint.
            return (ParseAddress(Flag, target, asksForTls, usesGrpc: true), true);
        }

        bool usesGrpc = FindUsesGrpc();
        OtelVariable? address = flags.Address is null ? variables.FindOfExporter("ENDPOINT") : new(Flag, flags.Address);
        bool isInsecure = address is null || variables.FindOfExporter("INSECURE")?.Is("true") == true;
        address ??= new(ForAllSignals + "ENDPOINT", usesGrpc ? "localhost:4317" : "localhost:4318");
        Uri url = ParseAddress(address.Name, address.Value, asksForTls || !isInsecure, usesGrpc);

        // The variable for traces has a complete URL, and the one for all signals has a base.
        bool isBase = address.Name == Flag ? url.AbsolutePath == "/" : address.Name == ForAllSignals + "ENDPOINT";
        return (usesGrpc || !isBase ? url : new UriBuilder(url) { Path = url.AbsolutePath.TrimEnd('/') + "/v1/traces" }.Uri, usesGrpc);
    }

    private bool FindUsesGrpc() => variables.FindOfExporter("PROTOCOL") switch
    {
        null => true,
        { } protocol when protocol.Is("grpc") => true,
        { } protocol when protocol.Is("http/protobuf") => false,
        { } protocol => throw new FlagFormatException($"{protocol.Name} must be grpc or http/protobuf"),
    };

    private (double Ratio, bool FollowsCaller) FindSampling()
    {
        if (flags.SamplingRate is { } text)
        {
            bool isValid = FlagText.TryParseNumber(text, out long rate) && rate is >= 0 and <= Million;
            return (isValid ? (double)rate / Million : UseZero($"--{TracingFlags.SamplingRate}", "a whole number from 0 to 1000000"), true);
        }

        string sampler = variables.Find("OTEL_TRACES_SAMPLER")?.Value.ToLowerInvariant() ?? ParentBased + "always_off";
        bool followsCaller = sampler.StartsWith(ParentBased, StringComparison.Ordinal);
        switch (followsCaller ? sampler[ParentBased.Length..] : sampler)
        {
            case "always_on":
                return (1, followsCaller);
            case "always_off":
                return (0, followsCaller);
            case "traceidratio":
                return (FindRatio(), followsCaller);
            default:
                variables.Warn($"uses {ParentBased}always_off, because OTEL_TRACES_SAMPLER must be always_on, always_off or traceidratio, "
                    + $"with or without {ParentBased}");
                return (0, true);
        }
    }

    private double FindRatio()
    {
        const string Name = "OTEL_TRACES_SAMPLER_ARG";
        string text = variables.Find(Name)?.Value ?? "1";
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double ratio) && ratio is >= 0 and <= 1
            ? ratio
            : UseZero(Name, "a number from 0 to 1");
    }

    /// <summary>The specification's default ratio is 1, with which a typo would trace every request.</summary>
    private double UseZero(string name, string form)
    {
        variables.Warn($"uses 0 for {name}, which must be {form}");
        return 0;
    }

    private string? FindHeaders()
    {
        if (variables.FindOfExporter("HEADERS") is not { } headers)
        {
            return null;
        }

        // The library would find an invalid header only in each export, and repeat that export.
        using var request = new HttpRequestMessage();
        try
        {
            foreach ((string name, string value) in ExportSettings.ParseHeaders(headers.Value))
            {
                request.Headers.Add(name, Ascii.IsValid(value) ? value : throw new FormatException());
            }
        }
        catch (Exception error) when (error is FormatException or InvalidOperationException or ArgumentException)
        {
            throw new FlagFormatException($"{headers.Name} must be a list of name=value, each a valid HTTP request header");
        }

        return headers.Value;
    }

    /// <summary>0 means no limit. The longest timeout of an HTTP client, 24 days, stands in for that.</summary>
    private int FindTimeoutMs() =>
        variables.FindValid(NamesOfExporter("TIMEOUT"), ParseCount, "a whole number of milliseconds") switch
        {
            null => 10_000,
            0 => int.MaxValue,
            { } timeoutMs => timeoutMs,
        };

    private int? FindPositive(string name) =>
        variables.FindValid<int>([name], text => ParseCount(text) is > 0 and var count ? count : null, "a whole number above 0");

    /// <summary>A number that is too large becomes the largest one.</summary>
    private static int? ParseCount(string digits) =>
        !digits.All(char.IsAsciiDigit) ? null : int.TryParse(digits, CultureInfo.InvariantCulture, out int count) ? count : int.MaxValue;

    private static bool? ParseCompression(string text) => text.ToUpperInvariant() switch
    {
        "GZIP" => true,
        "NONE" => false,
        _ => null,
    };

    private static bool HasScheme(string address) => address.Contains("://", StringComparison.Ordinal);

    private static bool HasDnsPrefix(string address) => address.StartsWith(DnsPrefix, StringComparison.OrdinalIgnoreCase);

    /// <param name="usesTls">Applies unless the text is a URL.</param>
    private static Uri ParseAddress(string name, string text, bool usesTls, bool usesGrpc)
    {
        if (text.Contains('@', StringComparison.Ordinal))
        {
            throw new FlagFormatException($"{name} must not contain a user; pass credentials in {ForAllSignals}HEADERS");
        }

        string? urlText = usesGrpc && HasDnsPrefix(text) ? UrlOf(text[DnsPrefix.Length..], usesTls) : HasScheme(text) ? text : UrlOf(text, usesTls);
        if (!Uri.TryCreate(urlText, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
        {
            throw new FlagFormatException($"{name} must be host:port, or a URL that begins with http:// or https://");
        }

        // Go connects to this machine for these addresses, and .NET refuses them.
        return url.Host is "0.0.0.0" or "[::]" ? new UriBuilder(url) { Host = "localhost" }.Uri : url;
    }

    /// <summary>Returns null unless the text is host:port. As in Go, an empty host is this machine.</summary>
    private static string? UrlOf(string text, bool usesTls)
    {
        bool hasPort = text.LastIndexOf(':') is >= 0 and var colon && ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out _);
        return hasPort && !HasScheme(text) ? $"{(usesTls ? "https" : "http")}://{(text.StartsWith(':') ? "localhost" : "")}{text}" : null;
    }
}
