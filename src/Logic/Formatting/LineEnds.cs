using System.Text;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Gives an edited text the line ends of its original, because text fields of browsers have only LF.</summary>
internal static class LineEnds
{
    /// <summary>Each line that is still there keeps its own end. New lines get the most frequent one.</summary>
    /// <param name="edited">The new text, with LF line ends.</param>
    public static string Restore(string original, string edited)
    {
        var old = TextLines.Of(ToLineFeeds(original));
        var lines = TextLines.Of(edited);
        string[] oldEnds = EndsOf(original, old.Count);
        KeyValuePair<string, int>[] counts = [.. oldEnds.SkipLast(1).CountBy(end => end)];
        string usualEnd = counts.Length == 0 ? "\n" : counts.MaxBy(count => count.Value).Key;
        (TextLines removed, TextLines added) = TextLines.WithoutCommonEnds(old, lines);
        Dictionary<string, string> endsByText = new(StringComparer.Ordinal);
        for (int i = 0; i < removed.Count && counts.Length > 1; i++)
        {
            endsByText.TryAdd(removed[i].ToString(), oldEnds[removed.Offset + i]);
        }

        StringBuilder text = new(edited.Length);
        for (int i = 0; i < lines.Count - 1; i++)
        {
            string? end = i < added.Offset || old.Count == lines.Count ? oldEnds[i]
                : i >= added.Offset + added.Count ? oldEnds[^(lines.Count - i)]
                : endsByText.GetValueOrDefault(lines[i].ToString());
            end = string.IsNullOrEmpty(end) ? usualEnd : end;

            // A CR and the LF of an empty line would become one line end.
            bool wouldJoin = end == "\n" && lines[i].Length == 0 && text.Length > 0 && text[^1] == '\r';
            text.Append(lines[i]).Append(wouldJoin ? "\r\n" : end);
        }

        return text.Append(lines[^1]).ToString();
    }

    public static string ToLineFeeds(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>The last line has an empty end.</summary>
    private static string[] EndsOf(ReadOnlySpan<char> text, int lines)
    {
        string[] ends = new string[lines];
        for (int i = 0; i < lines - 1; i++)
        {
            text = text[text.IndexOfAny('\r', '\n')..];
            ends[i] = text switch { ['\r', '\n', ..] => "\r\n", ['\r', ..] => "\r", _ => "\n" };
            text = text[ends[i].Length..];
        }

        ends[^1] = "";
        return ends;
    }
}
