using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>
/// Writes YAML like <c>kubectl get -o yaml</c>, with two differences: long lines are not wrapped, and text of several lines is always a literal block, where <c>kubectl</c>
/// uses quotes if a line contains a tab or ends with a space.
/// </summary>
internal sealed class YamlWriter
{
    private const string Spaces = "                                                                ";

    private static readonly YamlStyle Kubectl = new((name, _) => YamlScalar.Of(name), YamlScalar.IsBlock);

    private readonly Action<ReadOnlySpan<char>> _output;
    private readonly YamlStyle _style;

    private YamlWriter(Action<ReadOnlySpan<char>> output, YamlStyle style) => (_output, _style) = (output, style);

    /// <exception cref="OutputLimitException">The text would have more than <paramref name="maxCharacters"/>.</exception>
    public static string Write(JsonNode? value, int maxCharacters = int.MaxValue)
    {
        StringBuilder text = new();
        Write(value, piece => text.Append(piece.Length <= maxCharacters - text.Length ? piece : throw new OutputLimitException()), Kubectl);
        return text.ToString();
    }

    /// <param name="output">Gets the text piece by piece.</param>
    public static void Write(JsonNode? value, Action<ReadOnlySpan<char>> output, YamlStyle style) => new YamlWriter(output, style).WriteInLine(value, 0);

    /// <summary>Writes a value whose first line is already indented.</summary>
    private void WriteInLine(JsonNode? value, int indent)
    {
        switch (value)
        {
            case null: Append("null\n"); break;
            case JsonObject { Count: 0 }: Append("{}\n"); break;
            case JsonArray { Count: 0 }: Append("[]\n"); break;
            case JsonObject map: WriteEntries(map, indent); break;
            case JsonArray list: WriteItems(list, indent); break;
            default: WriteScalar(value, indent); break;
        }
    }

    private void WriteEntries(JsonObject map, int indent)
    {
        bool isFirst = true;
        foreach ((string name, JsonNode? value) in map.OrderBy(entry => entry.Key, NaturalOrder.Instance))
        {
            Append(_style.FormatName(name, isFirst), isFirst ? 0 : indent);
            isFirst = false;

            // A list is not indented below its name.
            int inner = value is JsonArray ? indent : indent + 2;
            bool isBelow = value is JsonObject { Count: > 0 } or JsonArray { Count: > 0 };
            Append(isBelow ? ":\n" : ": ");
            Append("", isBelow ? inner : 0);
            WriteInLine(value, inner);
        }
    }

    private void WriteItems(JsonArray list, int indent)
    {
        int spaces = 0;
        foreach (JsonNode? item in list)
        {
            Append("- ", spaces);
            spaces = indent;
            WriteInLine(item, indent + 2);
        }
    }

    private void WriteScalar(JsonNode value, int indent)
    {
        string? content = value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;
        if (content is null || !_style.IsBlock(content))
        {
            Append(content is null ? value.ToJsonString() : YamlScalar.Of(content));
            Append("\n");
            return;
        }

        // Header of the literal block: the indentation if the text starts with white space, and whether it ends with a line end.
        Append(content[0] is ' ' or '\t' or '\n' ? "|2" : "|");
        Append(!content.EndsWith('\n') ? "-\n" : content.EndsWith("\n\n", StringComparison.Ordinal) ? "+\n" : "\n");
        ReadOnlySpan<char> lines = content.EndsWith('\n') ? content.AsSpan(..^1) : content;
        foreach (Range line in lines.Split('\n'))
        {
            Append(lines[line], lines[line].IsEmpty ? 0 : Math.Max(2, indent));
            Append("\n");
        }
    }

    private void Append(ReadOnlySpan<char> text, int spacesBefore = 0)
    {
        for (int left = spacesBefore; left > 0; left -= Spaces.Length)
        {
            _output(Spaces.AsSpan(0, Math.Min(left, Spaces.Length)));
        }

        _output(text);
    }
}

/// <summary>Where a <see cref="YamlWriter"/> uses quotes.</summary>
/// <param name="FormatName">Gets a name, and whether it is the first of its mapping.</param>
/// <param name="IsBlock">Whether to write a text as a literal block.</param>
internal sealed record YamlStyle(Func<string, bool, string> FormatName, Func<string, bool> IsBlock);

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
        bool isAfterDigit = commonLength > 0 && char.IsDigit(left[commonLength - 1]);
        if (char.IsLetter(a) != char.IsLetter(b))
        {
            // After a common digit, the text with the letter comes first, because its number is shorter. Elsewhere letters come last.
            return char.IsLetter(a) == isAfterDigit ? -1 : 1;
        }

        // A number that ends here is the smaller one. Otherwise x1_, x9 and x10 would form a cycle, which makes a sort throw.
        int digits = CountDigits(left[commonLength..]).CompareTo(CountDigits(right[commonLength..]));
        return (isAfterDigit || (char.IsAsciiDigit(a) && char.IsAsciiDigit(b))) && digits != 0 ? digits : a - b;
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

    /// <param name="isQuoted">Use quotes even where YAML needs none.</param>
    public static string Of(string text, bool isQuoted = false)
    {
        if (text.Any(IsSpecial) || (IsPlain(text) && IsReadAsOtherType(text)))
        {
            return Quote(text);
        }

        return IsPlain(text) && !isQuoted ? text : $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";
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
            string? escape = character switch
            {
                '"' => "\\\"",
                '\\' => @"\\",
                '\n' => "\\n",
                '\r' => "\\r",
                '\t' => "\\t",
                _ when IsSpecial(character) => "\\u" + ((int)character).ToString("X4", CultureInfo.InvariantCulture),
                _ => null,
            };
            _ = escape is null ? quoted.Append(character) : quoted.Append(escape);
        }

        return quoted.Append('"').ToString();
    }

    [GeneratedRegex("""^([,\[\]{}#&*!|>'"%@`]|[-?:]( |$)|---|\.\.\.)""", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex StartsWithIndicator();

    [GeneratedRegex(@"^([-+]_*)?(\.[0-9_]+|[0-9][0-9_]*(\.[0-9_]*)?)([eE][-+]?[0-9_]+)?$|^[-+]?0([xX][0-9a-fA-F_]+|[oO][0-7_]+|[bB][01_]+)$|^[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex NumberPattern();

    [GeneratedRegex(@"^[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}(([Tt]| +)[0-9]{1,2}:[0-9]{1,2}:[0-9]{1,2}(\.[0-9]*)?( *(Z|[-+][0-9]{1,2}(:[0-9]{2})?))?)?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex TimePattern();
}
