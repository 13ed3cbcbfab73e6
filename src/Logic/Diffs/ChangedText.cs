using System.Globalization;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Diffs;

/// <summary>Makes the difference within a line visible: marks it, names its invisible characters, and cuts a long line around it.</summary>
internal static class ChangedText
{
    private const int MaxLineCharacters = 2000;
    private const int ContextCharacters = 80;

    /// <summary>A line that has no counterpart, or is the same in both texts.</summary>
    public static DiffLine Alone(DiffKind kind, string line)
    {
        string text = ShownText.Of(line);
        return new DiffLine(kind, text.Length <= MaxLineCharacters ? text : Start(text, MaxLineCharacters) + "…");
    }

    /// <summary>A line and the line that replaces it.</summary>
    public static (DiffLine Removed, DiffLine Added) Pair(string oldLine, string newLine)
    {
        string before = ShownText.Of(oldLine);
        string after = ShownText.Of(newLine);
        int head = before.AsSpan().CommonPrefixLength(after);
        head -= head > 0 && char.IsHighSurrogate(before[head - 1]) ? 1 : 0;
        int tail = 0;
        while (tail < Math.Min(before.Length, after.Length) - head && before[^(tail + 1)] == after[^(tail + 1)])
        {
            tail++;
        }

        tail -= tail > 0 && char.IsLowSurrogate(before[^tail]) ? 1 : 0;
        bool isInvisible = before[head..^tail].All(IsInvisible) && after[head..^tail].All(IsInvisible);
        bool isLong = Math.Max(before.Length, after.Length) > MaxLineCharacters;
        return (Mark(DiffKind.Removed, before), Mark(DiffKind.Added, after));

        DiffLine Mark(DiffKind kind, string text)
        {
            string start = isLong && head > ContextCharacters ? "…" + End(text[..head], ContextCharacters) : text[..head];
            string end = isLong && tail > ContextCharacters ? Start(text[^tail..], ContextCharacters) + "…" : text[^tail..];
            string changed = Shorten(text[head..^tail]);
            changed = isInvisible ? string.Concat(changed.Select(NameOf)) : changed;
            return new DiffLine(kind, start + changed + end) { Changed = head + tail == 0 ? default : start.Length..(start.Length + changed.Length) };
        }
    }

    // The first and the last difference of the line stay visible.
    private static string Shorten(string changed) => changed.Length <= MaxLineCharacters
        ? changed
        : $"{Start(changed, MaxLineCharacters / 4)} … {End(changed, MaxLineCharacters / 4)}";

    private static bool IsInvisible(char character) =>
        char.IsWhiteSpace(character) || char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format;

    private static string NameOf(char character) => character switch
    {
        ' ' => "␣",
        '\t' => "<TAB>",
        '\r' => "<CR>",
        _ when IsInvisible(character) => string.Create(CultureInfo.InvariantCulture, $"<U+{(int)character:X4}>"),
        _ => character.ToString(),
    };

    private static string Start(string text, int length) => text[..(char.IsLowSurrogate(text[length]) ? length - 1 : length)];

    private static string End(string text, int length) => text[^(char.IsLowSurrogate(text[^length]) ? length - 1 : length)..];
}
