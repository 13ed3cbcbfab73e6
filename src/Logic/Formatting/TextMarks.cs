namespace WebEtcd.Logic.Formatting;

/// <summary>The byte order mark and the line endings of a text. They are invisible, but some programs need them, so edits keep them.</summary>
internal static class TextMarks
{
    private static ReadOnlySpan<byte> ByteOrderMark => [0xef, 0xbb, 0xbf];

    public static bool HasOrderMark(ReadOnlySpan<byte> value) => value.StartsWith(ByteOrderMark);

    public static ReadOnlyMemory<byte> Strip(ReadOnlyMemory<byte> value) => HasOrderMark(value.Span) ? value[ByteOrderMark.Length..] : value;

    public static byte[] Mark(byte[] value) => [.. ByteOrderMark, .. value];

    /// <summary>Describes the byte order mark and unusual line endings; null for a text with LF line endings and no byte order mark.</summary>
    public static string? Describe(ReadOnlySpan<byte> value)
    {
        if (!KeyText.IsText(value))
        {
            return null;
        }

        int crlfCount = value.Count("\r\n"u8);
        bool isCrlf = crlfCount == value.Count((byte)'\r') && crlfCount == value.Count((byte)'\n');
        return Describe(HasOrderMark(value), !value.Contains((byte)'\r') ? null : isCrlf ? "CRLF" : "mixed");
    }

    /// <param name="lineEnds">The word for the line endings; null for LF.</param>
    public static string? Describe(bool hasOrderMark, string? lineEnds) => (lineEnds, hasOrderMark) switch
    {
        (null, false) => null,
        (null, true) => "UTF-8 with BOM",
        (_, false) => $"{lineEnds} line endings",
        _ => $"{lineEnds} line endings, UTF-8 with BOM",
    };
}
