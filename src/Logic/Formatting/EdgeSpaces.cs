using System.Text;

namespace WebEtcd.Logic.Formatting;

/// <summary>Makes white space at the ends of names and values visible. It is a common mistake of pasting.</summary>
internal static class EdgeSpaces
{
    /// <summary>A longer run of white space is shown by this many signs.</summary>
    private const int MaxSigns = 8;

    /// <summary>Replaces the white space at both ends by signs.</summary>
    /// <param name="hasEnd">False for the beginning of a longer text.</param>
    public static string Show(string text, bool hasEnd = true)
    {
        ReadOnlySpan<char> rest = text.AsSpan().TrimStart();
        ReadOnlySpan<char> inner = rest.TrimEnd();
        return inner.Length == text.Length ? text
            : string.Concat(SignsOf(text.AsSpan(0, text.Length - rest.Length)), inner, hasEnd ? SignsOf(rest[inner.Length..]) : "");
    }

    /// <summary>Like <see cref="Show"/>, for each part of a name from <see cref="KeyText"/>. The result is only for display.</summary>
    public static string InName(string name) => string.Join('/', name.Split('/').Select(part => Show(part)));

    public static string InName(ReadOnlySpan<byte> key) => InName(KeyText.Format(key));

    /// <summary>Returns words such as "ends with a space"; null for a text without white space at its ends.</summary>
    public static string? Describe(ReadOnlySpan<char> text)
    {
        string? start = text is [var first, ..] && char.IsWhiteSpace(first) ? $"begins with {NameOf(first)}" : null;

        // The last line end of a file is usual, and must not hide a space before it.
        ReadOnlySpan<char> lastLine = text.TrimEnd("\r\n");
        string? space = lastLine is [.., var last] && char.IsWhiteSpace(last) ? NameOf(last) : null;
        string? end = (space, lastLine.Length < text.Length) switch
        {
            (null, false) => null,
            (null, true) => "ends with a line end",
            (_, false) => $"ends with {space}",
            _ => $"ends with {space} and a line end",
        };
        return start is null || end is null ? start ?? end : $"{start}, {end}";
    }

    /// <summary>Returns a warning about a new key; null if it has a name, and neither that nor a folder has white space at an end.</summary>
    public static string? WarningFor(ReadOnlySpan<byte> key)
    {
        string[] parts = Encoding.UTF8.GetString(key).Split('/');
        return Describe(parts[^1]) is { } ofName ? $"The name {ofName}."
            : parts.Select(part => Describe(part)).FirstOrDefault(words => words is not null) is { } ofFolder ? $"A folder {ofFolder}."
            : key.EndsWith((byte)'/') ? "The name ends with a slash, like that of a folder."
            : null;
    }

    private static string SignsOf(ReadOnlySpan<char> spaces)
    {
        string run = LineEnds.ToLineFeeds(spaces.ToString());
        return string.Concat(run.Take(MaxSigns).Select(space => space switch { '\n' => '↵', '\t' => '⇥', _ => '␣' }));
    }

    private static string NameOf(char space) => space switch { '\n' or '\r' => "a line end", '\t' => "a tab", _ => "a space" };
}
