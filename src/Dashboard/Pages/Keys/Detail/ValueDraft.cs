using System.Globalization;
using System.Text;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>
/// A value as editable text. Text keeps its line ends and its byte order mark; other values are edited in hex. JSON on a single line is indented for editing, unless
/// that makes it too long, and saved on a single line again.
/// </summary>
public sealed class ValueDraft
{
    /// <summary>The largest text, also with its indentation.</summary>
    public const int MaxTextBytes = 2 << 20;

    /// <summary>The largest value that is edited in hex, with three characters for each byte.</summary>
    private const int MaxHexBytes = 1 << 20;

    private ValueFormat _format = ValueFormat.Text;
    private DraftSyntax? _cachedSyntax;

    // The replaced text, if it has other line ends than LF.
    private string? _textWithCarriageReturns;
    private bool _hasComments;
    private bool _hasOrderMark;
    private bool _isCompact;
    private bool _isSpaced;

    // Files such as .env and INI look like TOML, but follow other rules.
    private bool _isToml;

    public string Text
    {
        get;
        set
        {
            if (field != value)
            {
                (field, _cachedSyntax) = (value, null);
            }
        }
    } = "";

    public bool IsHex { get; private set; }

    /// <summary>The format of the replaced value. If that was plain text, the format that the draft looks like.</summary>
    public ValueFormat Format => Syntax.Format;

    /// <summary>The first syntax error of the text in its <see cref="Format"/>; null when none is known.</summary>
    public TextProblem? SyntaxError => Syntax.SyntaxError;

    /// <summary>The text is JSON that is valid only with comments or trailing commas.</summary>
    public bool IsCommentedJson => Syntax.IsCommented;

    /// <summary>Whether the text is saved on a single line, as the replaced value was.</summary>
    public bool WillBeCompact => _isCompact && Text.Contains('\n', StringComparison.Ordinal) && Format == ValueFormat.Json && SyntaxError is null;

    /// <summary>Describes the byte order mark and the line ends that the value keeps; null for LF line ends without a byte order mark.</summary>
    public string? Marks { get; private set; }

    // Cached for each text, because the page renders often.
    private DraftSyntax Syntax => _cachedSyntax ??= ReadSyntax();

    /// <summary>Whether a value is small enough to be edited.</summary>
    public static bool Fits(ReadOnlySpan<byte> value) => value.Length <= MaxHexBytes || (value.Length <= MaxTextBytes && KeyText.IsText(value));

    public static ValueDraft Of(ReadOnlyMemory<byte> value)
    {
        ValueDraft draft = new() { IsHex = !KeyText.IsText(value.Span) };
        draft.SetBase(value);
        draft.Text = draft.Show(value);
        return draft;
    }

    /// <summary>Continues a draft that was started on another node.</summary>
    public static ValueDraft Resume(string text, bool isHex) => new() { Text = text, IsHex = isHex };

    /// <summary>Sets the value that the draft replaces, which decides about format, line ends and layout.</summary>
    public void SetBase(ReadOnlyMemory<byte> value)
    {
        _cachedSyntax = null;
        _format = ValueText.Suggest(value);
        _isToml = _format == ValueFormat.Toml && DraftCheck.Of(Encoding.UTF8.GetString(TextMarks.Strip(value).Span), _format) is null;
        _hasComments = _format == ValueFormat.Json && CommentedJson.Is(TextMarks.Strip(value).Span);
        _textWithCarriageReturns = !IsHex && value.Span.Contains((byte)'\r') ? Encoding.UTF8.GetString(TextMarks.Strip(value).Span) : null;
        _hasOrderMark = !IsHex && TextMarks.HasOrderMark(value.Span);
        string text = _format == ValueFormat.Json ? Encoding.UTF8.GetString(TextMarks.Strip(value).Span) : "";
        _isSpaced = IsCompact(text, isSpaced: true);
        _isCompact = _isSpaced || IsCompact(text, isSpaced: false);
        Marks = IsHex ? null : TextMarks.Describe(value.Span);
    }

    /// <summary>Converts another version of the value to the same layout, so that both can be compared.</summary>
    public string Show(ReadOnlyMemory<byte> value)
    {
        if (IsHex)
        {
            return HexBytes.Format(value.Span);
        }

        string text = LineEnds.ToLineFeeds(Encoding.UTF8.GetString(TextMarks.Strip(value).Span));
        int maxCharacters = MaxTextBytes - (Encoding.UTF8.GetByteCount(text) - text.Length);
        return (_isCompact && IsCompact(text, _isSpaced) ? JsonLayout.Expand(text, maxCharacters) : null) ?? text;
    }

    /// <summary>The bytes to save; null when the text is invalid hex.</summary>
    public byte[]? ToBytes()
    {
        if (IsHex)
        {
            return HexBytes.TryParse(Text);
        }

        string text = WillBeCompact ? JsonLayout.Compact(Text, _isSpaced)
            : _textWithCarriageReturns is { } original ? LineEnds.Restore(original, Text)
            : Text;
        byte[] value = Encoding.UTF8.GetBytes(text);
        return _hasOrderMark ? TextMarks.Mark(value) : value;
    }

    private DraftSyntax ReadSyntax()
    {
        ValueFormat format = IsHex ? ValueFormat.Hex : _format == ValueFormat.Text ? ValueText.Suggest(Encoding.UTF8.GetBytes(Text)) : _format;

        // The readers of a value without comments may not accept them. A value that was no JSON before has no such readers.
        bool allowsComments = format == ValueFormat.Json && (_hasComments || _format != ValueFormat.Json);
        TextProblem? error = format == ValueFormat.Toml && !_isToml ? null : DraftCheck.Of(Text, format, isLenient: allowsComments);
        return new DraftSyntax(format, error, allowsComments && CommentedJson.Is(Encoding.UTF8.GetBytes(Text)));
    }

    // Whether the text is JSON on one line, with the spaces that programs write. Other spaces are formatting by hand, which is kept.
    private static bool IsCompact(string text, bool isSpaced) =>
        !text.Contains('\n', StringComparison.Ordinal) && DraftCheck.Of(text, ValueFormat.Json) is null && JsonLayout.Compact(text, isSpaced) == text;

    private sealed record DraftSyntax(ValueFormat Format, TextProblem? SyntaxError, bool IsCommented);
}

/// <summary>The data with which another node continues a draft that the browser has kept.</summary>
/// <param name="Revision">The revision that the draft is based on.</param>
internal readonly record struct DraftOrigin(long Revision, bool IsHex)
{
    public static bool TryParse(string text, out DraftOrigin origin)
    {
        string[] parts = text.Split(' ');
        bool isValid = long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long revision) && parts.Length == 2;
        origin = new DraftOrigin(revision, isValid && parts[1] == "hex");
        return isValid;
    }

    public override string ToString() => $"{Revision.ToString(CultureInfo.InvariantCulture)} {(IsHex ? "hex" : "text")}";
}
