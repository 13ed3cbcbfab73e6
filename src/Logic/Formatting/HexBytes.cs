namespace WebEtcd.Logic.Formatting;

/// <summary>Hex digits, for editing values that are not text.</summary>
internal static class HexBytes
{
    private const int BytesPerRow = 16;

    public static string Format(ReadOnlySpan<byte> bytes) => string.Create(Math.Max(0, (3 * bytes.Length) - 1), bytes, static (text, bytes) =>
    {
        text.Fill(' ');
        for (int i = 0; i < bytes.Length; i++)
        {
            Convert.TryToHexStringLower(bytes.Slice(i, 1), text[(3 * i)..], out _);
            if (i > 0 && i % BytesPerRow == 0)
            {
                text[(3 * i) - 1] = '\n';
            }
        }
    });

    /// <summary>Returns the bytes; null if the text is not made of pairs of hex digits. White space is ignored.</summary>
    public static byte[]? TryParse(string text)
    {
        string digits = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));
        return digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit) ? Convert.FromHexString(digits) : null;
    }
}
