using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>Recognizes TOML by its lines, without a parser.</summary>
internal static partial class TomlText
{
    private const int MaxBytes = 64 * 1024;

    /// <summary>Whether the value contains a table or two entries, with no other text before the first of them.</summary>
    public static bool IsToml(ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty || value.Length > MaxBytes || value.IndexOf((byte)'=') < 0 || !KeyText.IsText(value))
        {
            return false;
        }

        int entries = 0;
        foreach (string line in Encoding.UTF8.GetString(value).Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0 && line[0] != '#'))
        {
            bool isTable = TableHeader().IsMatch(line);
            if (!isTable && !KeyAndValue().IsMatch(line))
            {
                // After an entry, such a line can belong to a multi-line value.
                if (entries == 0 || line.Contains(": ", StringComparison.Ordinal))
                {
                    return false;
                }

                continue;
            }

            entries += isTable ? 2 : 1;
        }

        return entries >= 2;
    }

    [GeneratedRegex(@"^\[{1,2}[\w."" -]+\]{1,2}(\s*#.*)?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, 1000)]
    private static partial Regex TableHeader();

    // TOML values are quoted, or numbers, times, lists or booleans. In other formats with equals signs, values are plain text.
    [GeneratedRegex(@"^[\w.""'-]+\s*=\s*([""'\[{]|[+-]?\d|(true|false|inf|nan)\b)", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, 1000)]
    private static partial Regex KeyAndValue();
}
