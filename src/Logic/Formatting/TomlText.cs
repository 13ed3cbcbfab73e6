using System.Text;
using System.Text.RegularExpressions;
using Tomlyn;
using Tomlyn.Syntax;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Recognizes TOML by its lines, and checks it with a parser.</summary>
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
        string text = Encoding.UTF8.GetString(value);
        foreach (string line in text.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0 && line[0] != '#'))
        {
            bool isTable = TableHeader().IsMatch(line);
            if (!isTable && !KeyAndValue().IsMatch(line))
            {
                // After an entry, such a line can belong to a multi-line value. If it looks like YAML, the parser decides.
                if (entries == 0 || line.Contains(": ", StringComparison.Ordinal))
                {
                    return entries > 0 && Check(text) is null;
                }

                continue;
            }

            entries += isTable ? 2 : 1;
        }

        return entries >= 2;
    }

    /// <summary>Whether the first of several lines is the header of a table. The value may have any size.</summary>
    public static bool StartsWithTable(ReadOnlySpan<byte> value) =>
        value.IndexOf((byte)'\n') is > 0 and <= MaxBytes and var end && TableHeader().IsMatch(Encoding.UTF8.GetString(value[..end]).TrimEnd());

    /// <summary>Returns the first syntax error; null for valid TOML.</summary>
    public static TextProblem? Check(string text)
    {
        if (text.Length > 2 * MaxBytes)
        {
            return TextProblem.TooLong;
        }

        try
        {
            DocumentSyntax document = ValueTrees.Toml(text);
            DiagnosticMessage? error = document.Diagnostics.FirstOrDefault(message => message.Kind == DiagnosticMessageKind.Error);
            return error is null ? TomlNames.FindRepeated(document) : new TextProblem(error.Span.Start.Line + 1, error.Message);
        }
        catch (TomlException error)
        {
            return new TextProblem(1, error.Message);
        }
        catch (ArgumentOutOfRangeException)
        {
            // The parser reads beyond the text if that ends within an escape.
            return new TextProblem(text.AsSpan().Count('\n') + 1, "The text ends within an escape. Write \\\\ for a backslash.");
        }
    }

    [GeneratedRegex(
        @"^\[{1,2}(?>([\w.\t -]|""([^""\\]|\\.)*""|'[^']*')+)\]{1,2}(\s*#.*)?$", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex TableHeader();

    // TOML values are quoted, or numbers, times, lists or booleans. In other formats with equals signs, values are plain text.
    [GeneratedRegex(@"^[\w.""'-]+\s*=\s*([""'\[{]|[+-]?\d|(true|false|inf|nan)\b)", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex KeyAndValue();
}
