using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>
/// Writes YAML like <c>kubectl get -o yaml</c>, with two differences: long lines are not wrapped, and text of several lines is always a literal block, where <c>kubectl</c>
/// uses quotes if a line contains a tab or ends with a space.
/// </summary>
internal static class YamlWriter
{
    public static string Write(JsonNode? value)
    {
        StringBuilder text = new();
        WriteValue(text, value, 0);
        return text.ToString().TrimStart('\n').TrimStart(' ');
    }

    private static void WriteValue(StringBuilder text, JsonNode? value, int indent)
    {
        switch (value)
        {
            case null: text.Append(" null\n"); break;
            case JsonObject { Count: 0 }: text.Append(" {}\n"); break;
            case JsonArray { Count: 0 }: text.Append(" []\n"); break;
            case JsonObject map:
                text.Append('\n');
                WriteEntries(text, map, indent, isFirstIndented: true);
                break;
            case JsonArray list:
                text.Append('\n');
                WriteItems(text, list, Math.Max(0, indent - 2));
                break;
            default: WriteScalar(text, value, indent); break;
        }
    }

    private static void WriteEntries(StringBuilder text, JsonObject map, int indent, bool isFirstIndented)
    {
        foreach ((string name, JsonNode? value) in map.OrderBy(entry => entry.Key, NaturalOrder.Instance))
        {
            text.Append(' ', isFirstIndented ? indent : 0).Append(YamlScalar.Of(name)).Append(':');
            WriteValue(text, value, indent + 2);
            isFirstIndented = true;
        }
    }

    private static void WriteItems(StringBuilder text, JsonArray list, int indent)
    {
        foreach (JsonNode? item in list)
        {
            text.Append(' ', indent).Append('-');
            switch (item)
            {
                case JsonObject { Count: > 0 } map:
                    text.Append(' ');
                    WriteEntries(text, map, indent + 2, isFirstIndented: false);
                    break;
                case JsonArray { Count: > 0 } inner:
                    StringBuilder nested = new();
                    WriteItems(nested, inner, indent + 2);
                    text.Append(' ').Append(nested.ToString().AsSpan(indent + 2));
                    break;
                default: WriteValue(text, item, indent + 2); break;
            }
        }
    }

    private static void WriteScalar(StringBuilder text, JsonNode value, int indent)
    {
        if (value.GetValueKind() != JsonValueKind.String)
        {
            text.Append(' ').Append(value.ToJsonString()).Append('\n');
            return;
        }

        string content = value.GetValue<string>();
        if (!YamlScalar.IsBlock(content))
        {
            text.Append(' ').Append(YamlScalar.Of(content)).Append('\n');
            return;
        }

        // Header of the literal block: the indentation if the text starts with white space, and whether it ends with a line end.
        string chomping = !content.EndsWith('\n') ? "-" : content.EndsWith("\n\n", StringComparison.Ordinal) ? "+" : "";
        text.Append(" |").Append(content[0] is ' ' or '\t' or '\n' ? "2" : "").Append(chomping).Append('\n');
        foreach (string line in (content.EndsWith('\n') ? content[..^1] : content).Split('\n'))
        {
            text.Append(' ', line.Length > 0 ? Math.Max(2, indent) : 0).Append(line).Append('\n');
        }
    }
}

/// <summary>Sorts names like <c>kubectl</c>: other characters before letters, and numbers by their value.</summary>
internal sealed class NaturalOrder : IComparer<string>
{
    public static readonly NaturalOrder Instance = new();

    public int Compare(string? x, string? y)
    {
        ReadOnlySpan<char> left = x;
        ReadOnlySpan<char> right = y;
        int commonLength = left.CommonPrefixLength(right);
        if (commonLength == left.Length || commonLength == right.Length)
        {
            return left.Length - right.Length;
        }

        (char a, char b) = (left[commonLength], right[commonLength]);
        if (char.IsLetter(a) != char.IsLetter(b))
        {
            // After a common digit, the text with the letter comes first, because its number is shorter. Elsewhere letters come last.
            bool isAfterDigit = commonLength > 0 && char.IsDigit(left[commonLength - 1]);
            return char.IsLetter(a) == isAfterDigit ? -1 : 1;
        }

        int digits = CountDigits(left[commonLength..]).CompareTo(CountDigits(right[commonLength..]));
        return char.IsDigit(a) && char.IsDigit(b) && digits != 0 ? digits : a - b;
    }

    private static int CountDigits(ReadOnlySpan<char> text)
    {
        int end = text.IndexOfAnyExceptInRange('0', '9');
        return end < 0 ? text.Length : end;
    }
}

/// <summary>Writes text as a YAML scalar: with quotes only where it would be read as something else.</summary>
internal static partial class YamlScalar
{
    private static readonly HashSet<string> ReservedWords = new(StringComparer.OrdinalIgnoreCase) { "", "~", "null", "true", "false", "y", "n", "yes", "no", "on", "off", "<<", "=", ".nan", ".inf", "-.inf", "+.inf" };

    public static string Of(string text)
    {
        if (text.Any(IsSpecial) || (IsPlain(text) && IsReadAsOtherType(text)))
        {
            return Quote(text);
        }

        return IsPlain(text) ? text : $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";
    }

    /// <summary>Whether the text can be written as a literal block.</summary>
    public static bool IsBlock(string text) => text.Contains('\n', StringComparison.Ordinal) && !text.All(character => character == '\n') && !text.Any(character => character is not ('\n' or '\t') && IsSpecial(character));

    // Whether the text needs no quotes. False if it starts with a YAML indicator, contains a colon or hash that would end it, or has leading or trailing spaces.
    private static bool IsPlain(string text) =>
        text.Length == 0 || (!StartsWithIndicator().IsMatch(text) && !text.Contains(": ", StringComparison.Ordinal) && !text.Contains(" #", StringComparison.Ordinal) && text[^1] is not (':' or ' ') && text[0] != ' ');

    // Whether YAML would read the text as a number, a time, a boolean or null.
    private static bool IsReadAsOtherType(string text) => ReservedWords.Contains(text) || NumberPattern().IsMatch(text) || TimePattern().IsMatch(text);

    private static bool IsSpecial(char character) => char.IsControl(character) || character is '\u2028' or '\u2029' or '\uFEFF' or '\uFFFE' or '\uFFFF';

    private static string Quote(string text)
    {
        StringBuilder quoted = new("\"");
        foreach (char character in text)
        {
            quoted.Append(character switch
            {
                '"' => "\\\"",
                '\\' => @"\\",
                '\n' => "\\n",
                '\r' => "\\r",
                '\t' => "\\t",
                _ when IsSpecial(character) => "\\u" + ((int)character).ToString("X4", CultureInfo.InvariantCulture),
                _ => character.ToString(),
            });
        }

        return quoted.Append('"').ToString();
    }

    [GeneratedRegex("""^([,\[\]{}#&*!|>'"%@`]|[-?:]( |$)|---|\.\.\.)""", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, 1000)]
    private static partial Regex StartsWithIndicator();

    [GeneratedRegex(@"^([-+]_*)?(\.[0-9_]+|[0-9][0-9_]*(\.[0-9_]*)?)([eE][-+]?[0-9_]+)?$|^[-+]?0([xX][0-9a-fA-F_]+|[oO][0-7_]+|[bB][01_]+)$|^[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, 1000)]
    private static partial Regex NumberPattern();

    [GeneratedRegex(@"^[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}(([Tt]| +)[0-9]{1,2}:[0-9]{1,2}:[0-9]{1,2}(\.[0-9]*)?( *(Z|[-+][0-9]{1,2}(:[0-9]{2})?))?)?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, 1000)]
    private static partial Regex TimePattern();
}
