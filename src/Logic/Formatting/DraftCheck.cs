using System.Text;
using System.Text.Json;
using YamlDotNet.Core;

namespace WebEtcd.Logic.Formatting;

/// <summary>Checks the syntax of a text while it is edited.</summary>
internal static class DraftCheck
{
    private static readonly JsonDocumentOptions Strict = new() { MaxDepth = 256 };

    /// <summary>Returns the first syntax error; null for valid text, and for formats without a check.</summary>
    public static TextProblem? Of(string text, ValueFormat format) => format switch
    {
        ValueFormat.Json => CheckJson(text),
        ValueFormat.Xml => XmlText.Check(text),
        ValueFormat.Yaml => CheckYaml(text),
        _ => null,
    };

    private static TextProblem? CheckJson(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(Encoding.UTF8.GetBytes(text), Strict);
            return null;
        }
        catch (JsonException e)
        {
            // Removes the position from the message, which counts lines from 0.
            int positionStart = e.Message.IndexOf(" LineNumber:", StringComparison.Ordinal);
            return new TextProblem((int)(e.LineNumber ?? 0) + 1, text.Length == 0 ? "The value is empty." : positionStart < 0 ? e.Message : e.Message[..positionStart]);
        }
    }

    private static TextProblem? CheckYaml(string text)
    {
        string[] lines = text.Split('\n');
        int tab = Array.FindIndex(lines, line => line.TrimStart(' ') is ['\t', ..] && !string.IsNullOrWhiteSpace(line));
        using StringReader source = new(text);
        Parser parser = new(source);
        try
        {
            while (parser.MoveNext())
            {
                // Reading to the end checks the syntax.
            }

            return null;
        }
        catch (YamlException e)
        {
            return tab >= 0 ? new TextProblem(tab + 1, "YAML does not allow tabs for indentation. Use spaces.") : new TextProblem((int)Math.Max(1, e.End.Line), e.Message);
        }
        catch (InvalidOperationException)
        {
            // The parser throws this for some unclosed lists.
            return new TextProblem((int)Math.Max(1, parser.Current?.End.Line ?? 1), "Something that starts here is not closed.");
        }
    }
}

/// <summary>A syntax error in a text that is being edited.</summary>
/// <param name="Line">Number of the line, from 1 on.</param>
public sealed record TextProblem(int Line, string Message);
