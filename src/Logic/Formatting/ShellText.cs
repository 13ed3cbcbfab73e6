using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>Quotes bytes as one argument of a command line, for bash, zsh and other shells with <c>$'…'</c>.</summary>
internal static partial class ShellText
{
    /// <summary>Returns the quoted bytes; null if they contain a zero byte, which no argument can contain.</summary>
    public static string? Quote(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Contains((byte)0))
        {
            return null;
        }

        // Bytes that pages show as an escape, such as a line break, are escaped for the shell too.
        string text = Encoding.UTF8.GetString(bytes);
        return SafeCharacters().IsMatch(text) ? text
            : KeyText.Whole(bytes) == text.Replace(@"\", @"\\", StringComparison.Ordinal) ? $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'"
            : Escape(bytes);
    }

    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text)) ?? "''";

    private static string Escape(ReadOnlySpan<byte> bytes)
    {
        StringBuilder word = new("$'");
        foreach (byte value in bytes)
        {
            // Always three digits, because a following digit would be read as part of the escape.
            word.Append(value is >= 0x20 and < 0x7f and not ((byte)'\'' or (byte)'\\') ? ((char)value).ToString() : "\\" + Convert.ToString(value, 8).PadLeft(3, '0'));
        }

        return word.Append('\'').ToString();
    }

    [GeneratedRegex(@"^[A-Za-z0-9_./:@%+,-]+\z", RegexOptions.CultureInvariant, 1000)]
    private static partial Regex SafeCharacters();
}
