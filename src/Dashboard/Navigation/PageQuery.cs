using System.Buffers.Text;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Navigation;

/// <summary>
/// Reads and writes the query of a page's address. Each address type lists its parameters once, in a method that passes each property with its name. To read an
/// address, the method gets the values of the query back. To write a link, it gets the same values back, and they are added to the link.
/// </summary>
internal sealed class PageQuery
{
    private readonly Dictionary<string, StringValues>? _parsedParameters;
    private readonly List<(string Name, string? Value)> _linkParameters = [];

    private PageQuery(Dictionary<string, StringValues>? parsedParameters) => _parsedParameters = parsedParameters;

    /// <summary>The first value of each parameter of an address that was read.</summary>
    public IEnumerable<string> Values => _parsedParameters?.Values.Select(static values => values[0] ?? "") ?? [];

    /// <param name="address">Absolute or relative, with or without a query.</param>
    public static PageQuery Of(string address)
    {
        int query = address.IndexOf('?', StringComparison.Ordinal);
        return new PageQuery(query < 0 ? [] : QueryHelpers.ParseQuery(address[query..].Split('#', 2)[0]));
    }

    /// <summary>The link to a page. Parameters without a value are left out.</summary>
    public static string Link(string page, Action<PageQuery> bind)
    {
        PageQuery query = new(null);
        bind(query);
        return PageLinks.With(page, CollectionsMarshal.AsSpan(query._linkParameters));
    }

    /// <summary>Reads or writes a parameter that has its own format.</summary>
    /// <param name="parse">Gets null when the parameter is missing.</param>
    /// <param name="format">Returns null or an empty text for a value that the link leaves out.</param>
    public T Value<T>(string name, T value, Func<string?, T> parse, Func<T, string?> format)
    {
        if (_parsedParameters is not null)
        {
            return parse(_parsedParameters.TryGetValue(name, out StringValues values) ? values[0] : null);
        }

        _linkParameters.Add((name, format(value)));
        return value;
    }

    public string Text(string name, string value) => Value(name, value, text => text ?? "", text => text);

    /// <summary>Reads or writes a text. It is null if the parameter is missing or empty.</summary>
    public string? OptionalText(string name, string? value) => Value(name, value, text => string.IsNullOrEmpty(text) ? null : text, text => text);

    /// <summary>Reads or writes a parameter that may occur several times.</summary>
    public IEnumerable<string> Texts(string name, IEnumerable<string> values)
    {
        if (_parsedParameters is not null)
        {
            return _parsedParameters.TryGetValue(name, out StringValues read) ? read.OfType<string>() : [];
        }

        _linkParameters.AddRange(values.Select(value => (name, (string?)value)));
        return values;
    }

    /// <summary>Reads or writes a key or a prefix in the format of <see cref="KeyText"/>.</summary>
    public byte[] Key(string name, byte[] value) => Value(name, value, text => KeyText.Parse(text), key => KeyText.Format(key));

    /// <summary>Reads or writes a key. It is null if the parameter is missing or empty.</summary>
    public byte[]? OptionalKey(string name, byte[]? value) =>
        Value(name, value, text => string.IsNullOrEmpty(text) ? null : KeyText.Parse(text), key => key is null ? null : KeyText.Format(key));

    /// <summary>Reads or writes a revision or another positive number. It is 0 if the parameter is missing or invalid.</summary>
    public long Number(string name, long value) => Value(
        name,
        value,
        text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0,
        number => number > 0 ? number.ToString(CultureInfo.InvariantCulture) : null);

    /// <summary>Reads or writes a parameter that is only present or missing. Its value does not matter.</summary>
    public bool Flag(string name, bool value) => Value(name, value, text => text is not null, isSet => isSet ? "1" : null);

    /// <summary>Reads or writes an enum value by its name in lower case. It is null if the parameter is missing or unknown.</summary>
    public T? Choice<T>(string name, T? value)
        where T : struct, Enum => Value<T?>(
            name,
            value,
            text => Enum.TryParse(text, ignoreCase: true, out T choice) && Enum.IsDefined(choice) ? choice : null,
            choice => choice?.ToString().ToLowerInvariant());
}

/// <summary>Cursors of lists in addresses.</summary>
internal static class PageCursor
{
    /// <summary>Converts a cursor to text; null if there is no next page.</summary>
    public static string? Encode(byte[]? cursor) => cursor is null ? null : Base64Url.EncodeToString(cursor);

    /// <summary>Shortens a long cursor like a key. It differs from a key only in its last byte, so the mark can be resolved.</summary>
    public static string? ToLink(string? cursor) =>
        Decode(cursor) is { Length: > LongKeys.MaxWholeBytes } bytes ? KeyText.Format(bytes.AsSpan()) : cursor;

    public static string? FromLink(string? text) => string.IsNullOrEmpty(text) ? null : LongKeys.HasMark(text) ? Encode(KeyText.Parse(text)) : text;

    /// <summary>Converts text to a cursor; null if the text is missing or invalid.</summary>
    public static byte[]? Decode(string? cursor)
    {
        try
        {
            return cursor is null ? null : Base64Url.DecodeFromChars(cursor);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
