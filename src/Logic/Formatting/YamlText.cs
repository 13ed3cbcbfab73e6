using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Recognizes YAML in block style (mappings and lists, as in configuration files) by its lines, without a parser.
/// </summary>
internal static partial class YamlText
{
    /// <summary>Longer values count as text.</summary>
    public const int MostBytes = 64 * 1024;

    private const int MinEntries = 2;

    /// <summary>Whether the value contains two entries, and no other text on the outer level: a sentence with a colon is not YAML.</summary>
    public static bool IsYaml(ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty || value.Length > MostBytes || !KeyText.IsText(value))
        {
            return false;
        }

        int entries = 0;
        foreach (ReadOnlySpan<char> line in Encoding.UTF8.GetString(value).AsSpan().EnumerateLines())
        {
            ReadOnlySpan<char> text = line.TrimStart(' ');
            bool isOuter = text.Length == line.Length;
            if (text.IsWhiteSpace() || text[0] == '#' || (isOuter && IsMarker(text)))
            {
                continue;
            }

            bool isEntry = IsEntry(text);
            if (text[0] == '\t' || (!isEntry && (isOuter || entries == 0)))
            {
                return false;
            }

            entries += isEntry ? 1 : 0;
        }

        return entries >= MinEntries;
    }

    /// <summary>Whether YAML in block style can begin with this line.</summary>
    public static bool IsStart(ReadOnlySpan<char> line) => IsMarker(line) || IsEntry(line);

    private static bool IsMarker(ReadOnlySpan<char> line) => line.TrimEnd() is "---" or "..." || line.StartsWith("--- ", StringComparison.Ordinal) || line.StartsWith("%YAML", StringComparison.Ordinal);

    private static bool IsDash(ReadOnlySpan<char> text) => text is ['-'] or ['-', ' ' or '\r' or '\n', ..];

    private static bool IsEntry(ReadOnlySpan<char> text) => IsDash(text) || KeyPattern().IsMatch(text);

    // A plain key does not start with an indicator of YAML, and a space follows its colon. Avoids backtracking, because clients can store any text.
    [GeneratedRegex("""^(?<key>"[^"\n]*"|'[^'\n]*'|[^\s"'#:,\[\]{}&*!|>%@`?-][^:#\n]*):(?=[ \r\n]|$) ?""", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex KeyPattern();
}
