using System.Globalization;
using System.Text;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>
/// A value as editable text. Text keeps its line ends and its byte order mark; other values are edited in hex. JSON on a single line is indented for editing, unless
/// that makes it too long, and saved on a single line again.
/// It is immutable. <see cref="ReadSyntax"/>, <see cref="BreakOf"/> and <see cref="ComparedWith"/> need a grant, and so does
/// <see cref="ToBytes"/> for mixed line ends.
/// </summary>
public sealed class ValueDraft
{
    /// <summary>The largest text, also with its indentation.</summary>
    public const int MaxTextBytes = 2 << 20;

    /// <summary>The largest value that is edited in hex, with three characters for each byte.</summary>
    private const int MaxHexBytes = 1 << 20;

    private readonly ReadOnlyMemory<byte> _key;
    private readonly ReadOnlyMemory<byte> _replaced;

    // All texts that replace one value share it. Its work may be interrupted, so it must not keep an exception.
    private readonly Lazy<BaseSyntax> _baseSyntax;

    /// <param name="replaced">The value that the draft replaces, which decides about format, line ends and layout.</param>
    /// <param name="text">Null for the text of that value.</param>
    /// <param name="key">Its extension can name the format. Empty while the key has no name.</param>
    /// <param name="format">The format of a kept draft, whose own base may be gone; null for that of the replaced value.</param>
    public ValueDraft(ReadOnlyMemory<byte> replaced, string? text, bool isHex, ReadOnlyMemory<byte> key, DraftFormat? format = null)
    {
        (_key, _replaced) = (key, replaced);
        _baseSyntax = new(() => BaseSyntax.Of(key.Span, replaced), LazyThreadSafetyMode.PublicationOnly);
        Format = format ?? DraftFormat.Of(isHex ? "" : TextOf(replaced), !isHex && TextMarks.HasOrderMark(replaced.Span));
        IsHex = isHex;
        BaseText = Show(replaced);
        Text = text ?? BaseText;
    }

    public string Text { get; private set; }

    /// <summary>The replaced value, as <see cref="Show"/> gives it.</summary>
    public string BaseText { get; }

    public bool IsHex { get; }

    /// <summary>Plain for hex.</summary>
    public DraftFormat Format { get; }

    /// <summary>Whether the text is saved on a single line, as the replaced value was.</summary>
    private bool WillBeCompact => Format.IsCompact && Text.Contains('\n', StringComparison.Ordinal) && DraftCheck.Of(Text, ValueFormat.Json) is null;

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

        string text = LineEnds.ToLineFeeds(TextOf(value));
        int maxCharacters = MaxTextBytes - (Encoding.UTF8.GetByteCount(text) - text.Length);
        bool isIndented = Format.IsCompact && DraftFormat.IsOneLineOfJson(text, Format.IsSpaced);
        return (isIndented ? JsonLayout.Expand(text, maxCharacters) : null) ?? text;
    }

    /// <summary>Returns two texts that differ in each line whose stored bytes differ. JSON that returns to one line is compared indented.</summary>
    /// <param name="version">Null for the replaced value.</param>
    public (string Before, string After) ComparedWith(ReadOnlyMemory<byte>? version = null)
    {
        ReadOnlyMemory<byte> value = version ?? _replaced;
        if (Format.IsMixed && KeptLineEnds.Restore(TextOf(_replaced), Text, out bool keepsAll) is var saved && !keepsAll)
        {
            return (KeptLineEnds.WithSigns(TextOf(value)), KeptLineEnds.WithSigns(saved));
        }

        return (Format.IsCompact && !WillBeCompact ? LineEnds.ToLineFeeds(TextOf(value)) : version is null ? BaseText : Show(value), Text);
    }

    /// <summary>The bytes to save; null when the text is invalid hex.</summary>
    public byte[]? ToBytes()
    {
        if (IsHex)
        {
            return HexBytes.TryParse(Text);
        }

        string text = WillBeCompact ? JsonLayout.Compact(Text, Format.IsSpaced)
            : Format.IsMixed && !_replaced.IsEmpty ? KeptLineEnds.Restore(TextOf(_replaced), Text, out _)
            : Text.Replace("\n", Format.LineEnd, StringComparison.Ordinal);
        byte[] value = Encoding.UTF8.GetBytes(text);
        return Format.HasOrderMark ? TextMarks.Mark(value) : value;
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

    private static string TextOf(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(TextMarks.Strip(value).Span);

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
