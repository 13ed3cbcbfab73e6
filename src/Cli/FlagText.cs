using System.Buffers;
using System.Globalization;
using System.Net;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>Parses values of flags, in the forms that command lines, variables and YAML files have.</summary>
internal static class FlagText
{
    // The limit of macOS; Linux allows a few bytes more.
    private const int MaxSocketPathBytes = 103;

    private static readonly SearchValues<char> NumberCharacters = SearchValues.Create("0123456789.");

    /// <summary>Parses a boolean in any form that flags or YAML allow, such as <c>true</c>, <c>1</c> or <c>on</c>.</summary>
    public static bool ParseBoolean(string text) => TryParseBoolean(text, out bool value) ? value : throw new FlagFormatException("must be true or false");

    public static bool TryParseBoolean(string text, out bool value)
    {
        value = text.ToUpperInvariant() is "1" or "T" or "TRUE" or "Y" or "YES" or "ON";
        return value || text.ToUpperInvariant() is "0" or "F" or "FALSE" or "N" or "NO" or "OFF";
    }

    public static long ParseNumber(string text, long min = long.MinValue, long max = long.MaxValue)
    {
        if (!TryParseNumber(text, out long value))
        {
            throw new FlagFormatException("must be a whole number");
        }

        return value >= min && value <= max ? value : throw new FlagFormatException($"must be from {min} to {max}");
    }

    /// <summary>Parses a whole number in any form that flags or YAML allow: <c>8000000000</c>, <c>8_000_000_000</c>, <c>8e9</c>, <c>0x1DCD65000</c>.</summary>
    public static bool TryParseNumber(string text, out long value)
    {
        value = 0;
        string digits = text.StartsWith('_') || text.EndsWith('_') ? text : text.Replace("_", "", StringComparison.Ordinal);
        if (digits.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
        {
            return long.TryParse(digits.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value) && value >= 0;
        }

        const NumberStyles Forms = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        if (!decimal.TryParse(digits, Forms, CultureInfo.InvariantCulture, out decimal number) || number != decimal.Truncate(number) || number is < long.MinValue or > long.MaxValue)
        {
            return false;
        }

        value = (long)number;
        return true;
    }

    public static string RequireText(string text) => text.Length > 0 ? text : throw new FlagFormatException("must not be empty");

    public static string ParseChoice(string text, params IEnumerable<string> choices) =>
        choices.Contains(text, StringComparer.Ordinal) ? text : throw new FlagFormatException("must be " + string.Join(" or ", choices));

    public static int ParseCount(string text, int min = 0, int max = int.MaxValue) => (int)ParseNumber(text, min, max);

    /// <summary>Parses a duration such as <c>1h30m</c> or <c>100ms</c>.</summary>
    public static TimeSpan ParseDuration(string text) => TryParseDuration(text, out TimeSpan value) ? value : throw new FlagFormatException("must be a duration like 10m or 1h30m");

    public static bool TryParseDuration(string text, out TimeSpan value)
    {
        value = TimeSpan.Zero;
        if (text is "0" or "0s")
        {
            return true;
        }

        double ticks = 0;
        ReadOnlySpan<char> remaining = text;
        while (remaining.Length > 0)
        {
            int numberLength = remaining.IndexOfAnyExcept(NumberCharacters);
            if (numberLength <= 0 || !double.TryParse(remaining[..numberLength], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double amount))
            {
                return false;
            }

            remaining = remaining[numberLength..];
            int unitLength = remaining.IndexOfAny(NumberCharacters);
            ReadOnlySpan<char> unit = unitLength < 0 ? remaining : remaining[..unitLength];
            ticks += amount * UnitTicks(unit);
            remaining = remaining[unit.Length..];
        }

        if (!(ticks is > 0 and < long.MaxValue))
        {
            return false;
        }

        value = TimeSpan.FromTicks((long)ticks);
        return true;
    }

    public static IReadOnlyList<string> ParseList(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public static IReadOnlyList<Uri> ParseUrls(string text) => ParseUrls(text, ParseUrl);

    /// <summary>Parses client URLs, which may be unix sockets.</summary>
    public static IReadOnlyList<Uri> ParseClientUrls(string text) => ParseUrls(text, ParseClientUrl);

    private static Uri[] ParseUrls(string text, Func<string, Uri> parse)
    {
        IReadOnlyList<string> parts = ParseList(text);
        return parts.Count > 0 ? [.. parts.Select(parse)] : throw new FlagFormatException("must have at least one URL");
    }

    /// <summary>Parses URLs to listen on. Their hosts must be IP addresses or localhost, since other names may have several addresses.</summary>
    public static IReadOnlyList<Uri> ParseListenUrls(string text) => RequireBindable(ParseUrls(text));

    /// <summary>Parses URLs to listen on like <see cref="ParseListenUrls"/>, but also accepts unix sockets.</summary>
    public static IReadOnlyList<Uri> ParseListenClientUrls(string text) => RequireBindable(ParseClientUrls(text));

    private static IReadOnlyList<Uri> RequireBindable(IReadOnlyList<Uri> urls)
    {
        foreach (Uri url in urls.Where(url => !UrlText.IsSocket(url)))
        {
            if (url.Host != "localhost" && !IPAddress.TryParse(url.Host.Trim('[', ']'), out _))
            {
                throw new FlagFormatException($"must name an IP address or localhost to listen on, not {url.Host}");
            }
        }

        return urls;
    }

    public static Uri ParseClientUrl(string text)
    {
        if (!IsSocket(text))
        {
            return ParseUrl(text);
        }

        return Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && Encoding.UTF8.GetByteCount(UrlText.SocketPath(url)) is > 0 and <= MaxSocketPathBytes
            ? url
            : throw new FlagFormatException($"must be a unix socket path of at most {MaxSocketPathBytes} bytes, like unix:///run/webetcd.sock, not {text}");
    }

    public static bool IsSocket(string text) =>
        text.StartsWith("unix://", StringComparison.OrdinalIgnoreCase) || text.StartsWith("unixs://", StringComparison.OrdinalIgnoreCase);

    public static Uri ParseUrl(string text)
    {
        if (IsSocket(text))
        {
            throw new FlagFormatException($"must not be a unix socket, because only client URLs may be one: {text}");
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https") || url.Host.Length == 0)
        {
            throw new FlagFormatException($"must be URLs like http://10.0.0.1:2379, not {text}");
        }

        if (!UrlText.HasPort(text))
        {
            throw new FlagFormatException($"must have a port in each URL: {text}");
        }

        return url.AbsolutePath is "/" or "" && url.Query.Length == 0 && url.UserInfo.Length == 0 && !text.EndsWith('/')
            ? url
            : throw new FlagFormatException($"must end after the port, like http://10.0.0.1:2379, not {text}");
    }

    private static double UnitTicks(ReadOnlySpan<char> unit) => unit switch
    {
        "d" => TimeSpan.TicksPerDay,
        "h" => TimeSpan.TicksPerHour,
        "m" => TimeSpan.TicksPerMinute,
        "s" => TimeSpan.TicksPerSecond,
        "ms" => TimeSpan.TicksPerMillisecond,
        "us" or "µs" => TimeSpan.TicksPerMicrosecond,
        "ns" => TimeSpan.TicksPerMicrosecond / 1000.0,
        _ => double.NaN,
    };
}

/// <summary>The value of a flag is not valid. The message continues a sentence that begins with flag and value, such as "must be true or false".</summary>
internal sealed class FlagFormatException(string message) : Exception(message);
