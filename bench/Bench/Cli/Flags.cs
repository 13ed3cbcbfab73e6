using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Bench.Sockets;

namespace WebEtcd.Bench.Cli;

/// <summary>Flags of the command line: <c>--name value</c>, <c>--name=value</c>, or <c>--name</c> alone for switches. Flags that the command does not read are reported as unknown.</summary>
internal sealed class Flags
{
    private readonly Dictionary<string, string> _values = [];
    private readonly HashSet<string> _known = [];

    /// <exception cref="UsageException">An argument is not a flag, or a flag has no value.</exception>
    public Flags(IReadOnlyList<string> arguments, params string[] switches)
    {
        for (int i = 0; i < arguments.Count; i++)
        {
            if (!arguments[i].StartsWith("--", StringComparison.Ordinal))
            {
                throw new UsageException($"'{arguments[i]}' is no flag");
            }
            string[] parts = arguments[i][2..].Split('=', 2);
            if (parts.Length == 2)
            {
                _values[parts[0]] = parts[1];
            }
            else if (switches.Contains(parts[0]))
            {
                _values[parts[0]] = "true";
            }
            else if (++i < arguments.Count)
            {
                _values[parts[0]] = arguments[i];
            }
            else
            {
                throw new UsageException($"--{parts[0]} needs a value");
            }
        }
    }

    public string? Text(string name)
    {
        _known.Add(name);
        return _values.GetValueOrDefault(name);
    }

    public bool Switch(string name) => Text(name) switch
    {
        null or "false" => false,
        "true" => true,
        var other => throw new UsageException($"--{name} is true or false, not '{other}'"),
    };

    /// <summary>Returns an integer flag, which must be between two limits.</summary>
    public int Number(string name, int defaultValue, int minimum, int maximum)
    {
        if (Text(name) is not { } text)
        {
            return defaultValue;
        }
        return int.TryParse(text, CultureInfo.InvariantCulture, out int value) && value >= minimum && value <= maximum
            ? value
            : throw new UsageException($"--{name} is a number from {minimum} to {maximum}, not '{text}'");
    }

    /// <summary>Returns a flag with a number of seconds or a rate, at least 0.</summary>
    public double Quantity(string name, double defaultValue)
    {
        if (Text(name) is not { } text)
        {
            return defaultValue;
        }
        return double.TryParse(text, CultureInfo.InvariantCulture, out double value) && value >= 0 && value <= 1e9
            ? value
            : throw new UsageException($"--{name} is a number that is not negative, not '{text}'");
    }

    /// <exception cref="UsageException">A flag was given that the command does not have.</exception>
    public void RejectUnknown()
    {
        string[] unknown = _values.Keys.Where(name => !_known.Contains(name)).Select(name => "--" + name).Order(StringComparer.Ordinal).ToArray();
        if (unknown.Length > 0)
        {
            throw new UsageException($"unknown flag {string.Join(", ", unknown)}; known are --{string.Join(" --", _known.Order(StringComparer.Ordinal))}");
        }
    }
}

/// <summary>Parses <c>--endpoint</c>, <c>--cacert</c>, <c>--cert</c> and <c>--key</c>.</summary>
internal static class EndpointFlags
{
    private const int DefaultPort = 2379;

    public static DnsEndPoint Parse(Flags flags)
    {
        Uri uri = ParseAddress(flags);
        string? authorities = flags.Text("cacert");
        SslStreamCertificateContext? own = ReadOwnCertificate(flags.Text("cert"), flags.Text("key"));
        if (uri.Scheme == Uri.UriSchemeHttps)
        {
            return new TlsEndPoint(uri.Host, PortOf(uri), authorities is null ? null : ReadCertificates(authorities)) { ClientCertificate = own };
        }
        return authorities is null && own is null
            ? new DnsEndPoint(uri.Host, PortOf(uri))
            : throw new UsageException("--cacert, --cert and --key are for an --endpoint that begins with https://");
    }

    public static DnsEndPoint ParseClearText(Flags flags)
    {
        Uri uri = ParseAddress(flags);
        return uri.Scheme == Uri.UriSchemeHttp
            ? new DnsEndPoint(uri.Host, PortOf(uri))
            : throw new UsageException($"--endpoint is a clear-text address here, like http://127.0.0.1:{DefaultPort}, not '{uri.OriginalString}'");
    }

    private static Uri ParseAddress(Flags flags)
    {
        string text = flags.Text("endpoint") ?? $"127.0.0.1:{DefaultPort}";
        return Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out Uri? uri)
            && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
            ? uri
            : throw new UsageException($"--endpoint is an address like http://127.0.0.1:{DefaultPort} or https://127.0.0.1:{DefaultPort}, not '{text}'");
    }

    private static int PortOf(Uri uri)
        => uri.IsDefaultPort && !uri.OriginalString.TrimEnd('/').EndsWith($":{uri.Port}", StringComparison.Ordinal) ? DefaultPort : uri.Port;

    private static SslStreamCertificateContext? ReadOwnCertificate(string? certificateFile, string? keyFile)
    {
        if (certificateFile is null || keyFile is null)
        {
            return certificateFile == keyFile ? null : throw new UsageException("--cert and --key are given together");
        }
        try
        {
            return TlsEndPoint.ReadClientCertificate(certificateFile, keyFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new UsageException($"--cert and --key: {e.Message}");
        }
    }

    private static X509Certificate2Collection ReadCertificates(string file)
    {
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UsageException($"--cacert: {e.Message}");
        }
        return authorities.Count > 0 ? authorities : throw new UsageException($"--cacert: {file} holds no certificate in PEM");
    }
}

/// <summary>The command line is not valid.</summary>
internal sealed class UsageException(string message) : Exception(message);
