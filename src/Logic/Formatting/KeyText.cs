using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Converts keys, which are bytes, to text for pages and addresses, and back. UTF-8 text stays as it is; backslashes, control characters and bytes that are not
/// UTF-8 are escaped. Every key has exactly one text, and every valid text exactly one key. The text of a long key is cut: see <see cref="LongKeys"/>.
/// </summary>
internal static class KeyText
{
    /// <summary>Only an address can lead back from the text of a long key. For a field or a script, pass the key as an array.</summary>
    public static string Format(ReadOnlySpan<byte> key) =>
        !LongKeys.IsLong(key) ? Whole(key) : Around(key, LongKeys.MarkOf(key[LongKeys.MiddleOf(key)]));

    /// <summary>The text of a long key can be parsed as long as the caller keeps this array.</summary>
    public static string Format(byte[]? key) =>
        key is null || !LongKeys.IsLong(key) ? Whole(key) : Around(key, LongKeys.Remember(key));

    /// <summary>For keys of the index, which lists share with it. A long one is hashed once, not for each row and render.</summary>
    public static string FormatShared(ReadOnlyMemory<byte> key) =>
        MemoryMarshal.TryGetArray(key, out ArraySegment<byte> part) && part.Count == part.Array!.Length ? Format(part.Array) : Format(key.Span);

    /// <summary>The text after the last slash that has one, for the name of a file.</summary>
    public static string LastPart(ReadOnlySpan<byte> key)
    {
        key = key.TrimEnd((byte)'/');
        return Format(key[(key.LastIndexOf((byte)'/') + 1)..]);
    }

    /// <summary>Returns a text without a mark, for files and the clipboard.</summary>
    public static string Whole(ReadOnlySpan<byte> key)
    {
        if (!key.ContainsAnyExceptInRange((byte)' ', (byte)'~') && !key.Contains((byte)'\\'))
        {
            return Encoding.ASCII.GetString(key);
        }

        StringBuilder text = new(key.Length);
        while (!key.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(key, out Rune rune, out int consumed) == System.Buffers.OperationStatus.Done)
            {
                Append(text, rune, key[..consumed]);
            }
            else
            {
                consumed = 1;
                AppendHex(text, key[..1]);
            }

            key = key[consumed..];
        }

        return text.ToString();
    }

    /// <summary>Returns the key. If an escape is invalid, returns null and a message for the user.</summary>
    public static byte[]? TryParse(string text, out string? problem)
    {
        problem = null;
        using MemoryStream bytes = new(text.Length);

        // A second mark is refused, because each one can stand for a megabyte.
        bool hasMark = false;
        for (int i = 0; i < text.Length;)
        {
            if (text[i] != '\\')
            {
                int end = text.IndexOf('\\', i);
                end = end < 0 ? text.Length : end;
                bytes.Write(Encoding.UTF8.GetBytes(text[i..end]));
                i = end;
                continue;
            }

            if (text.AsSpan(i) is [_, '…', ..])
            {
                if (hasMark || LongKeys.MarkAt(text, i) is not { } mark || LongKeys.Recall(mark) is not { } middle)
                {
                    problem = $"The shortened name at position {i + 1} is not known. Leave its mark unchanged, or open its key again.";
                    return null;
                }

                bytes.Write(middle.Span);
                hasMark = true;
                i += mark.Length;
                continue;
            }

            int escapeLength = ReadEscape(text.AsSpan(i), out byte value);
            if (escapeLength == 0)
            {
                problem = $"The escape at position {i + 1} is not one of \\\\ \\n \\r \\t \\xNN. Write \\\\ for a backslash.";
                return null;
            }

            bytes.WriteByte(value);
            i += escapeLength;
        }

        return bytes.ToArray();
    }

    /// <summary>Like <see cref="TryParse"/>, for a field that asks for a folder: adds a missing slash at the end.</summary>
    public static byte[]? TryParseFolder(string text, out string? problem) => TryParse(text, out problem) is { } name ? KeyFolder.Of(name) : null;

    /// <summary>
    /// Like <see cref="TryParse"/>, but takes a text with an invalid escape literally. Use it for addresses of pages, which the dashboard itself writes.
    /// </summary>
    public static byte[] Parse(string? text) =>
        string.IsNullOrEmpty(text) ? [] : TryParse(text, out _) ?? Encoding.UTF8.GetBytes(text);

    public static bool IsText(ReadOnlySpan<byte> bytes)
    {
        if (!Utf8.IsValid(bytes))
        {
            return false;
        }

        foreach (byte value in bytes)
        {
            if (value < 0x20 && value is not ((byte)'\n' or (byte)'\r' or (byte)'\t'))
            {
                return false;
            }
        }

        return true;
    }

    private static string Around(ReadOnlySpan<byte> key, string mark)
    {
        Range middle = LongKeys.MiddleOf(key);
        return Whole(key[..middle.Start]) + mark + Whole(key[middle.End..]);
    }

    private static void Append(StringBuilder text, Rune rune, ReadOnlySpan<byte> bytes)
    {
        switch (rune.Value)
        {
            case '\\': text.Append(@"\\"); break;
            case '\n': text.Append(@"\n"); break;
            case '\r': text.Append(@"\r"); break;
            case '\t': text.Append(@"\t"); break;
            default:
                if (IsInvisible(rune))
                {
                    AppendHex(text, bytes);
                }
                else
                {
                    text.Append(rune);
                }

                break;
        }
    }

    // Format characters, such as those that change the text direction, could make one key look like another.
    private static bool IsInvisible(Rune rune) => Rune.GetUnicodeCategory(rune)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
        or UnicodeCategory.OtherNotAssigned or UnicodeCategory.PrivateUse;

    private static void AppendHex(StringBuilder text, ReadOnlySpan<byte> bytes)
    {
        foreach (byte value in bytes)
        {
            text.Append("\\x").Append(value.ToString("x2", CultureInfo.InvariantCulture));
        }
    }

    private static int ReadEscape(ReadOnlySpan<char> text, out byte value)
    {
        value = 0;
        if (text.Length < 2)
        {
            return 0;
        }

        switch (text[1])
        {
            case '\\': value = (byte)'\\'; return 2;
            case 'n': value = (byte)'\n'; return 2;
            case 'r': value = (byte)'\r'; return 2;
            case 't': value = (byte)'\t'; return 2;
            case 'x':
                return text.Length >= 4 && byte.TryParse(text[2..4], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value) ? 4 : 0;
            default: return 0;
        }
    }
}
