namespace WebEtcd.Logic.Formatting;

internal static class LineEnds
{
    /// <summary>LF for a text of one line.</summary>
    public static string UsualOf(ReadOnlySpan<char> text)
    {
        int both = text.Count("\r\n");
        (int feeds, int returns) = (text.Count('\n') - both, text.Count('\r') - both);
        return both > 0 && both >= Math.Max(feeds, returns) ? "\r\n" : returns > feeds ? "\r" : "\n";
    }

    public static string ToLineFeeds(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
}
