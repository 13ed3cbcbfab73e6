using System.Buffers;
using System.Text;

namespace WebEtcd.Node.Security;

/// <summary>
/// Carries a password of any bytes in a string. A byte that is no part of a UTF-8 character becomes a lone low surrogate, which no valid
/// text has. So always use <see cref="Encode"/> for a password: plain UTF-8 would make all such bytes equal.
/// </summary>
internal static class PasswordText
{
    private const int ByteEscape = 0xDC00;

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        Span<char> character = stackalloc char[2];
        while (!bytes.IsEmpty)
        {
            bool isText = Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) == OperationStatus.Done;
            _ = isText ? text.Append(character[..rune.EncodeToUtf16(character)]) : text.Append((char)(ByteEscape + bytes[0]));
            bytes = bytes[(isText ? length : 1)..];
        }

        return text.ToString();
    }

    public static byte[] Encode(ReadOnlySpan<char> text)
    {
        byte[] bytes = new byte[Encoding.UTF8.GetByteCount(text)];
        int count = 0;
        while (!text.IsEmpty)
        {
            // For a lone surrogate, this returns the replacement character.
            Rune.DecodeFromUtf16(text, out Rune rune, out int length);
            if (text[0] - ByteEscape is >= 0x80 and <= 0xFF)
            {
                bytes[count++] = (byte)text[0];
            }
            else
            {
                count += rune.EncodeToUtf8(bytes.AsSpan(count));
            }

            text = text[length..];
        }

        return bytes[..count];
    }
}
