namespace WebEtcd.Shared.Values;

/// <summary>Decodes base64 as etcd does, which ignores the unused bits of the last digit. The runtime refuses them unless they are zero.</summary>
public static class Base64Text
{
    private const string Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    private const string Filler = "= \t\r\n";

    /// <summary>Returns null for a text that is not base64 with padding. White space is ignored.</summary>
    public static byte[]? Decode(ReadOnlySpan<char> text)
    {
        char[] digits = text.ToArray();
        int last = text.LastIndexOfAnyExcept(Filler);
        if (last >= 0 && Digits.IndexOf(text[last], StringComparison.Ordinal) is >= 0 and int value)
        {
            int unusedBits = 2 * text[last..].Count('=');
            digits[last] = Digits[value >> unusedBits << unusedBits];
        }

        byte[] bytes = new byte[text.Length / 4 * 3];
        return Convert.TryFromBase64Chars(digits, bytes, out int length) ? bytes[..length] : null;
    }
}
