using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Checks the syntax of a text while it is edited.</summary>
internal static class DraftCheck
{
    private const int YamlStepsPerCharacter = 8;

    private static readonly JsonReaderOptions Strict = new() { MaxDepth = CommentedJson.MaxDepth };
    private static readonly JsonReaderOptions Lenient = Strict with { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>Returns the first syntax error; null for valid text, and for formats without a check.</summary>
    /// <param name="isLenient">Allows what only some readers accept: comments and trailing commas in JSON, repeated names in YAML.</param>
    /// <remarks>No check counts against the budget. A text that was not checked is never valid.</remarks>
    public static TextProblem? Of(string text, ValueFormat format, bool isLenient = false) => Interpretation.Run(
        () => format switch
        {
            ValueFormat.Toml => TomlText.Check(text),
            ValueFormat.Pem => PemText.Check(text),
            ValueFormat.Json => CheckJson(text, isLenient ? Lenient : Strict),
            ValueFormat.Xml => XmlText.Check(text),
            ValueFormat.Yaml => CheckYaml(text, isLenient),
            _ => null,
        },
        static _ => new TextProblem(1, "The syntax could not be checked.") { IsUnchecked = true });

    private static TextProblem? CheckYaml(string text, bool isLenient)
    {
        ValueBudget.Work((long)text.Length * YamlStepsPerCharacter);
        return YamlReader.Check(text, allowsRepeats: isLenient);
    }

    private static TextProblem? CheckJson(string text, JsonReaderOptions options)
    {
        try
        {
            Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(text), options);
            while (reader.Read())
            {
                // Reading to the end checks the syntax.
            }

            return null;
        }
        catch (JsonException e)
        {
            // Removes the position from the message, which counts lines from 0.
            int positionStart = e.Message.IndexOf(" LineNumber:", StringComparison.Ordinal);
            return new TextProblem((int)(e.LineNumber ?? 0) + 1, text.Length == 0 ? "The value is empty." : positionStart < 0 ? e.Message : e.Message[..positionStart]);
        }
    }
}

/// <summary>A syntax error in a text that is being edited.</summary>
/// <param name="Line">Number of the line, from 1 on.</param>
public sealed record TextProblem(int Line, string Message)
{
    public static TextProblem TooLong { get; } = new(1, "The syntax was not checked, because the text is too long.") { IsUnchecked = true };

    /// <summary>The text may be valid or not.</summary>
    public bool IsUnchecked { get; init; }

    /// <summary>The parser refuses such a text even where it is valid. The message says how to write it instead.</summary>
    public bool MayBeValid { get; init; }
}
