using System.Text;
using System.Text.Unicode;
using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Files;

/// <summary>The text of an imported file.</summary>
/// <param name="Original">The text without a byte order mark.</param>
internal sealed record TextFile(string Original)
{
    /// <summary>Ends the refusal of a file or a body that <see cref="ToUtf8"/> does not take.</summary>
    public const string EncodingAdvice = "is neither UTF-8, nor UTF-16 with a byte order mark; save it as UTF-8";

    private static readonly UnicodeEncoding LittleEndian = new(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true);
    private static readonly UnicodeEncoding BigEndian = new(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true);

    /// <summary>The text with LF line ends.</summary>
    public string Text { get; } = LineEnds.ToLineFeeds(Original);

    /// <exception cref="InvalidDataException">The file is not text, or has another encoding.</exception>
    public static TextFile Read(byte[] bytes) => ToUtf8(bytes) is { } text
        ? new TextFile(Encoding.UTF8.GetString(text.Span))
        : throw new InvalidDataException($"This is not a text file, or it {EncodingAdvice}.");

    /// <summary>The one decoder of imported files and of JSON bodies. Returns the text without its byte order mark, and copies no UTF-8.</summary>
    /// <returns>Null for other encodings, and for a text with a zero: UTF-16 without its mark is often valid UTF-8 with zeros.</returns>
    public static ReadOnlyMemory<byte>? ToUtf8(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            ReadOnlyMemory<byte> text = bytes.Span switch
            {
                [0xFF, 0xFE, .. var rest] => Encoding.UTF8.GetBytes(LittleEndian.GetString(rest)),
                [0xFE, 0xFF, .. var rest] => Encoding.UTF8.GetBytes(BigEndian.GetString(rest)),
                _ => TextMarks.Strip(bytes),
            };
            return Utf8.IsValid(text.Span) && !text.Span.Contains((byte)0) ? text : default(ReadOnlyMemory<byte>?);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
