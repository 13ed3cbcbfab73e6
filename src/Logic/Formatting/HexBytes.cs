namespace WebEtcd.Logic.Formatting;

/// <summary>Hex digits, for editing values that are not text.</summary>
internal static class HexBytes
{
    public static string Format(ReadOnlySpan<byte> bytes) => string.Join(
        '\n',
        Convert.ToHexStringLower(bytes).Chunk(32).Select(row => string.Join(' ', row.Chunk(2).Select(pair => new string(pair)))));

    /// <summary>Returns the bytes; null if the text is not made of pairs of hex digits. White space is ignored.</summary>
    public static byte[]? TryParse(string text)
    {
        string digits = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));
        return digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit) ? Convert.FromHexString(digits) : null;
    }
}
