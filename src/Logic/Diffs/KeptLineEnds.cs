using System.Text;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>Gives an edited text the line ends of its original, because text fields of browsers have only LF.</summary>
internal static class KeptLineEnds
{
    /// <summary>
    /// Each line that a comparison shows as unchanged keeps its own end, and so does a line that was changed in place. New lines get the
    /// most frequent one.
    /// </summary>
    /// <param name="edited">The new text, with LF line ends.</param>
    /// <param name="keepsAll">False if a line had to get another end.</param>
    public static string Restore(string original, string edited, out bool keepsAll)
    {
        var old = TextLines.Of(LineEnds.ToLineFeeds(original));
        var lines = TextLines.Of(edited);
        string[] oldEnds = EndsOf(original, old.Count);
        int[] matches = Interpretation.Run(() => LineMatches.Of(old, lines, out _), failure => LineMatches.OfCommonEnds(old, lines, out _, out _));
        int[] sources = SourcesOf(lines, old, matches);
        string usualEnd = LineEnds.UsualOf(original);
        StringBuilder text = new(edited.Length);
        string lastEnd = "";
        keepsAll = true;
        for (int i = 0; i < lines.Count - 1; i++)
        {
            string? ownEnd = sources[i] >= 0 ? oldEnds[sources[i]] : null;
            string end = string.IsNullOrEmpty(ownEnd) ? usualEnd : ownEnd;

            // A CR and the LF of an empty line would become one line end.
            bool wouldJoin = lastEnd == "\r" && lines[i].Length == 0 && end == "\n";
            lastEnd = wouldJoin ? "\r\n" : end;
            keepsAll &= !wouldJoin;
            text.Append(lines[i]).Append(lastEnd);
        }

        return text.Append(lines[^1]).ToString();
    }

    /// <summary>Returns the text with LF line ends, and with signs for the ends that were others.</summary>
    public static string WithSigns(string text) =>
        text.Replace("\r\n", "␍␊\n", StringComparison.Ordinal).Replace("\r", "␍\n", StringComparison.Ordinal);

    /// <summary>Returns for each new line the old line whose end it takes, or -1.</summary>
    private static int[] SourcesOf(TextLines lines, TextLines old, int[] matches)
    {
        int[] sources = new int[lines.Count];
        Array.Fill(sources, -1);
        foreach ((int source, int line) in matches.Index().Where(static match => match.Item >= 0))
        {
            sources[line] = source;
        }

        for (int line = 0; line < lines.Count; line++)
        {
            int next = line == 0 ? 0 : sources[line - 1] >= 0 ? sources[line - 1] + 1 : old.Count;
            sources[line] = sources[line] < 0 && next < old.Count && matches[next] < 0 ? next : sources[line];
        }

        return sources;
    }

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
