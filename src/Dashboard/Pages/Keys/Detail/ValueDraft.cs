using System.Globalization;
using System.Text;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>
/// A value as editable text. Text keeps its line ends and its byte order mark; other values are edited in hex. JSON on a single line is indented for editing, unless
/// that makes it too long, and saved on a single line again.
/// It is immutable. Only <see cref="ReadSyntax"/> and <see cref="BreakOf"/> interpret values, so only they need the admission.
/// </summary>
public sealed class ValueDraft
{
    /// <summary>The largest text, also with its indentation.</summary>
    public const int MaxTextBytes = 2 << 20;

    /// <summary>The largest value that is edited in hex, with three characters for each byte.</summary>
    private const int MaxHexBytes = 1 << 20;

    private readonly ReadOnlyMemory<byte> _key;

    // The replaced text, if it has other line ends than LF.
    private readonly string? _textWithCarriageReturns;
    private readonly bool _hasOrderMark;
    private readonly bool _isCompact;
    private readonly bool _isSpaced;

    // All texts that replace one value share it. Its work may be interrupted, so it must not keep an exception.
    private readonly Lazy<BaseSyntax> _baseSyntax;

    /// <param name="replaced">The value that the draft replaces, which decides about format, line ends and layout.</param>
    /// <param name="text">Null for the text of that value.</param>
    /// <param name="key">Its extension can name the format. Empty while the key has no name.</param>
    public ValueDraft(ReadOnlyMemory<byte> replaced, string? text, bool isHex, ReadOnlyMemory<byte> key)
    {
        _key = key;
        string stored = isHex ? "" : Encoding.UTF8.GetString(TextMarks.Strip(replaced).Span);
        _baseSyntax = new(() => BaseSyntax.Of(key.Span, replaced), LazyThreadSafetyMode.PublicationOnly);
        _textWithCarriageReturns = stored.Contains('\r', StringComparison.Ordinal) ? stored : null;
        _hasOrderMark = TextMarks.HasOrderMark(replaced.Span);
        _isSpaced = IsCompact(stored, isSpaced: true);
        _isCompact = _isSpaced || IsCompact(stored, isSpaced: false);
        IsHex = isHex;
        Marks = isHex ? null : TextMarks.Describe(replaced.Span);
        BaseText = Show(replaced);
        Text = text ?? BaseText;
    }

    public string Text { get; private set; }

    /// <summary>The replaced value, as <see cref="Show"/> gives it.</summary>
    public string BaseText { get; }

    public bool IsHex { get; }

    /// <summary>Describes the byte order mark and the line ends that the value keeps; null for LF line ends without a byte order mark.</summary>
    public string? Marks { get; }

    /// <summary>Whether the text is saved on a single line, as the replaced value was.</summary>
    private bool WillBeCompact => _isCompact && Text.Contains('\n', StringComparison.Ordinal) && DraftCheck.Of(Text, ValueFormat.Json) is null;

    /// <summary>Whether a value is small enough to be edited.</summary>
    public static bool Fits(ReadOnlySpan<byte> value) => value.Length <= MaxHexBytes || (value.Length <= MaxTextBytes && KeyText.IsText(value));

    public static ValueDraft Of(ReadOnlyMemory<byte> value, ReadOnlyMemory<byte> key = default) =>
        new(value, text: null, isHex: !KeyText.IsText(value.Span), key);

    /// <summary>Returns this instance if the text is the same.</summary>
    public ValueDraft WithText(string text) => text == Text ? this : Copy(text);

    /// <summary>Returns a draft that replaces another version of the value. It takes that version's line ends and layout, which belong to its change.</summary>
    public ValueDraft MergedWith(ReadOnlyMemory<byte> version, string text) => new(version, text, IsHex, _key);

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

    public DraftSyntax ReadSyntax()
    {
        BaseSyntax old = _baseSyntax.Value;
        ValueFormat format = IsHex ? ValueFormat.Hex
            : old.Format == ValueFormat.Text ? SyntaxBreak.FormatOf(_key.Span, Encoding.UTF8.GetBytes(Text))
            : old.Format;

        // The readers of a value without comments may not accept them. A value that was no JSON before has no such readers.
        bool allowsComments = format == ValueFormat.Json && (old.HasComments || old.Format != ValueFormat.Json);
        TextProblem? error = format == ValueFormat.Toml && !old.IsToml ? null : DraftCheck.Of(Text, format, isLenient: allowsComments);
        return new DraftSyntax(format, error, allowsComments && CommentedJson.Is(Encoding.UTF8.GetBytes(Text)), WillBeCompact);
    }

    /// <summary>Returns the format in which the value is valid and the text is not; null for none.</summary>
    public FormatBreak? BreakOf(ReadOnlyMemory<byte> value) => ToBytes() is { } saved ? SyntaxBreak.Of(_key.Span, value, saved) : null;

    private ValueDraft Copy(string text)
    {
        var copy = (ValueDraft)MemberwiseClone();
        copy.Text = text;
        return copy;
    }

    // Whether the text is JSON on one line, with the spaces that programs write. Other spaces are formatting by hand, which is kept.
    private static bool IsCompact(string text, bool isSpaced) =>
        text is ['{' or '[', ..] && !text.Contains('\n', StringComparison.Ordinal)
        && DraftCheck.Of(text, ValueFormat.Json) is null && JsonLayout.Compact(text, isSpaced) == text;

    /// <param name="IsToml">Files such as .env and INI look like TOML, but follow other rules.</param>
    private sealed record BaseSyntax(ValueFormat Format, bool IsToml, bool HasComments)
    {
        public static BaseSyntax Of(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
        {
            ValueFormat format = SyntaxBreak.FormatOf(key, value);
            ReadOnlySpan<byte> text = TextMarks.Strip(value).Span;
            bool isToml = format == ValueFormat.Toml && DraftCheck.Of(Encoding.UTF8.GetString(text), format) is null;
            return new BaseSyntax(format, isToml, format == ValueFormat.Json && CommentedJson.Is(text));
        }
    }
}

/// <param name="Format">The format of the replaced value. If that was plain text, the format that the draft looks like.</param>
/// <param name="Error">The first syntax error; null when none is known. It does not prevent saving.</param>
/// <param name="IsCommentedJson">The text is JSON that is valid only with comments or trailing commas.</param>
/// <param name="WillBeCompact">The text is indented for editing, and saved on a single line as before.</param>
public sealed record DraftSyntax(ValueFormat Format, TextProblem? Error, bool IsCommentedJson, bool WillBeCompact);

/// <summary>The data with which another node continues a draft that the browser has kept.</summary>
/// <param name="Revision">The revision that the draft is based on.</param>
internal readonly record struct DraftOrigin(long Revision, bool IsHex)
{
    public static bool TryParse(string text, out DraftOrigin origin)
    {
        string[] parts = text.Split(' ', 3);
        bool isValid = long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out long revision) && parts.Length == 2;
        origin = new DraftOrigin(revision, isValid && parts[1] == "hex");
        return isValid;
    }

    public override string ToString() => $"{Revision.ToString(CultureInfo.InvariantCulture)} {(IsHex ? "hex" : "text")}";
}
