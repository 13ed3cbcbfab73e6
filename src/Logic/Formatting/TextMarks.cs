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

        List<string> marks = [];
        if (value.Contains((byte)'\r'))
        {
            int crlfCount = value.Count("\r\n"u8);
            marks.Add(crlfCount == value.Count((byte)'\r') && crlfCount == value.Count((byte)'\n') ? "CRLF line endings" : "mixed line endings");
        }

        if (HasOrderMark(value))
        {
            marks.Add("UTF-8 with BOM");
        }

        return marks.Count == 0 ? null : string.Join(", ", marks);
    }
}
