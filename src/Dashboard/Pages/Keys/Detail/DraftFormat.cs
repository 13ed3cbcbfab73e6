using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>How a draft is stored, beyond its text. The browser keeps it with the draft, because the replaced value may be gone later.</summary>
/// <param name="LineEnd">The end of new lines.</param>
/// <param name="IsMixed">The replaced value has other line ends too.</param>
/// <param name="IsCompact">JSON is edited with indentation, and stored on one line.</param>
/// <param name="IsSpaced">That line has a space after each colon and comma.</param>
public sealed record DraftFormat(bool HasOrderMark, string LineEnd, bool IsMixed, bool IsCompact, bool IsSpaced)
{
    /// <summary>Describes the byte order mark and the line ends; null for LF line ends without a byte order mark.</summary>
    public string? Marks => TextMarks.Describe(HasOrderMark, IsMixed || LineEnd == "\r" ? "mixed" : LineEnd == "\n" ? null : "CRLF");

    /// <param name="text">The value without its byte order mark.</param>
    public static DraftFormat Of(string text, bool hasOrderMark)
    {
        string lineEnd = LineEnds.UsualOf(text);
        bool isMixed = text.Contains('\r', StringComparison.Ordinal) && text.Replace(lineEnd, "", StringComparison.Ordinal).ContainsAny('\r', '\n');
        bool isSpaced = IsOneLineOfJson(text, isSpaced: true);
        return new DraftFormat(hasOrderMark, lineEnd, isMixed, isSpaced || IsOneLineOfJson(text, isSpaced: false), isSpaced);
    }

    /// <summary>Reads the result of <see cref="ToString"/>; null for a draft that was kept without its format.</summary>
    public static DraftFormat? Parse(string? text) => text?.Split(' ') is [("lf" or "crlf" or "cr") and var end, .. var words]
        ? new DraftFormat(
            words.Contains("bom"),
            end switch { "crlf" => "\r\n", "cr" => "\r", _ => "\n" },
            words.Contains("mixed"),
            words.Contains("compact"),
            words.Contains("spaced"))
        : null;

    /// <summary>Whether the text is JSON on one line, with the spaces that programs write. Other spaces are formatting by hand, which is kept.</summary>
    public static bool IsOneLineOfJson(string text, bool isSpaced) =>
        text is ['{' or '[', ..] && !text.Contains('\n', StringComparison.Ordinal)
        && DraftCheck.Of(text, ValueFormat.Json) is null && JsonLayout.Compact(text, isSpaced) == text;

    public override string ToString() => LineEnd switch { "\r\n" => "crlf", "\r" => "cr", _ => "lf" }
        + (HasOrderMark ? " bom" : "") + (IsMixed ? " mixed" : "") + (IsCompact ? " compact" : "") + (IsSpaced ? " spaced" : "");
}
