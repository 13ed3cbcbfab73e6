using System.Globalization;
using System.Text;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>The query parameters of a call. Unknown parameters are refused, because a misspelled <c>prefix</c> would change the meaning of a request.</summary>
internal sealed class QueryParameters
{
    private readonly Dictionary<string, byte[]> _values = new(StringComparer.Ordinal);

    /// <summary>The parameters of a write that have an equals sign but no value, as an unset variable of a script leaves them.</summary>
    private readonly HashSet<string> _unset = new(StringComparer.Ordinal);

    /// <exception cref="ProblemException">A parameter is repeated or badly encoded.</exception>
    public QueryParameters(string? query, bool isWrite = false)
    {
        foreach (string part in (query ?? "").TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            string name = Encoding.UTF8.GetString(PercentText.Decode(equals < 0 ? part : part.AsSpan(0, equals), isForm: true));
            byte[] value = equals < 0 ? [] : PercentText.Decode(part.AsSpan(equals + 1), isForm: true);
            if (!_values.TryAdd(name, value))
            {
                throw Invalid(name, "comes more than once");
            }

            if (isWrite && equals >= 0 && value.Length == 0)
            {
                _unset.Add(name);
            }
        }
    }

    public bool Has(string name) => _values.ContainsKey(name);

    /// <exception cref="ProblemException">The query has another parameter.</exception>
    public void AllowParameters(params string[] names)
    {
        if (_values.Keys.FirstOrDefault(name => !names.Contains(name)) is { } unknown)
        {
            string known = names.Length == 0 ? "this path takes none" : $"known are {string.Join(", ", names)}";
            throw Invalid(unknown, $"is not known here; {known}");
        }
    }

    /// <summary>Returns the decoded bytes; null if the parameter is missing.</summary>
    public byte[]? GetBytes(string name) => _values.GetValueOrDefault(name);

    public string? GetText(string name) => _values.TryGetValue(name, out byte[]? value) ? Encoding.UTF8.GetString(value) : null;

    /// <summary>Returns true if the parameter has no value, or is <c>true</c> as any common language prints it.</summary>
    /// <remarks>
    /// In a read, an empty value counts as none, because the URL classes of browsers and of Go write <c>?prefix</c> as <c>?prefix=</c>.
    /// A write accepts that only for <c>dryRun</c>, which changes nothing.
    /// </remarks>
    public bool GetFlag(string name) => GetText(name)?.ToLowerInvariant() switch
    {
        null or "false" or "0" => false,
        "" when name != "dryRun" && _unset.Contains(name) =>
            throw Invalid(name, $"has '=' but no value, as an unset variable leaves it. Write {name}=true or {name}=false"),
        "" or "true" or "1" => true,
        _ => throw Invalid(name, "is a switch: use its name alone, or with true or false as its value"),
    };

    /// <summary>Reads an integer within limits; null if the parameter is missing.</summary>
    public long? GetNumber(string name, long min, long max) => GetNumber(name, min, max, unit: "");

    /// <summary>Reads a duration in whole seconds; null if the parameter is missing.</summary>
    public long? GetSeconds(string name, long min, long max) => GetNumber(name, min, max, ": the number of seconds, without a unit");

    public static ProblemException Invalid(string name, string reason) => new(400, "bad_parameter", $"The parameter '{name}' {reason}.");

    private long? GetNumber(string name, long min, long max, string unit)
    {
        if (GetText(name) is not { } text)
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number >= min && number <= max
            ? number
            : throw Invalid(name, $"must be an integer from {min}{(max == long.MaxValue ? "" : $" to {max}")}{unit}");
    }
}

/// <summary>Decodes text with <c>%XX</c>, as in URLs, to bytes.</summary>
internal static class PercentText
{
    /// <param name="isForm">Whether a plus sign means a space, as in a query but not in a path.</param>
    /// <exception cref="ProblemException">Two hexadecimal digits are missing after a percent sign.</exception>
    public static byte[] Decode(ReadOnlySpan<char> text, bool isForm = false)
    {
        byte[] bytes = new byte[Encoding.UTF8.GetMaxByteCount(text.Length)];
        int length = 0;
        while (!text.IsEmpty)
        {
            int special = isForm ? text.IndexOfAny('%', '+') : text.IndexOf('%');
            ReadOnlySpan<char> plain = special < 0 ? text : text[..special];
            length += Encoding.UTF8.GetBytes(plain, bytes.AsSpan(length));
            text = text[plain.Length..];
            if (text.IsEmpty)
            {
                break;
            }

            if (text[0] == '+')
            {
                bytes[length++] = (byte)' ';
                text = text[1..];
                continue;
            }

            if (text.Length < 3 || !byte.TryParse(text[1..3], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte value))
            {
                throw new ProblemException(400, "bad_encoding", $"'{text[..Math.Min(3, text.Length)]}' in the URL is not an encoded byte. Write a percent sign as %25.");
            }

            bytes[length++] = value;
            text = text[3..];
        }

        return bytes[..length];
    }
}

/// <summary>Parses lease IDs in the form that etcdctl prints. The hub writes a negative ID as its two's complement.</summary>
internal static class LeaseText
{
    /// <exception cref="ProblemException">The text is not a lease ID.</exception>
    public static long Parse(string text)
    {
        bool isNegative = text.StartsWith('-');
        bool isHex = ulong.TryParse(text.AsSpan(isNegative ? 1 : 0), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id);
        long lease = unchecked(isNegative ? -(long)id : (long)id);
        return isHex && (isNegative ? lease < 0 : lease != 0)
            ? lease
            : throw new ProblemException(400, "bad_lease", $"'{text}' is not a lease ID. Use the hexadecimal form that PUT with 'ttl' returns and etcdctl prints.");
    }
}

/// <summary>Reads the parameters that take a revision or a time.</summary>
internal sealed class RevisionParameter(IChangeLogService changes, TimeProvider time)
{
    /// <summary>
    /// Reads the first revision of a stream. Returns null if the parameter is missing. Also returns null for a client that reconnects: its stream continues after its last
    /// event, and a relative time would now mean another revision.
    /// </summary>
    /// <exception cref="ProblemException">The text is neither a revision nor a time, or the revision at that time is unknown.</exception>
    public ValueTask<long?> ReadStartAsync(RestCall call, string name = "revision") => call.LastEventId is null ? ReadAsync(call, name) : ValueTask.FromResult<long?>(null);

    /// <summary>Reads a revision or the revision at a time. Returns null if the parameter is missing.</summary>
    /// <exception cref="ProblemException">The text is neither a revision nor a time, or the revision at that time is unknown.</exception>
    public async ValueTask<long?> ReadAsync(RestCall call, string name = "revision")
    {
        if (call.Query.GetText(name) is not { } text)
        {
            return null;
        }

        try
        {
            return await changes.FindRevisionAsync(text, time.GetUtcNow(), call.Context);
        }
        catch (EtcdException e) when (e.Error != EtcdErrors.UserEmpty && e.Error.Code is StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.NotFound)
        {
            throw e.Error.Code switch
            {
                StatusCode.InvalidArgument => QueryParameters.Invalid(name, $"is invalid: {e.Message.TrimEnd('.')}"),
                StatusCode.NotFound => new ProblemException(404, "unknown_time", e.Message),
                _ => new ProblemException(410, "compacted", e.Message),
            };
        }
    }
}
