using System.Globalization;

namespace WebEtcd.Shared.Values;

/// <summary>Reads a size: a number of bytes, or a number with a unit.</summary>
public static class SizeText
{
    /// <summary>Larger sizes are read as this one.</summary>
    public const long MaxBytes = 1L << 50;

    /// <summary>The letters of the powers of 1024, from the first on.</summary>
    internal const string Prefixes = "KMGT";

    /// <summary>All units are powers of 1024, as for Docker and systemd: 512M, 512Mi, 512MB and 512MiB are the same.</summary>
    /// <returns>The bytes, rounded up; null if the text is not a size.</returns>
    public static long? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        string trimmed = text.Trim().ToUpperInvariant();
        string number = string.Concat(trimmed.TakeWhile(static letter => char.IsAsciiDigit(letter) || letter == '.'));
        long unit = BytesOf(trimmed[number.Length..].TrimStart());
        if (unit == 0 || !decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal count))
        {
            return null;
        }

        return count > (decimal)MaxBytes / unit ? MaxBytes : (long)Math.Ceiling(count * unit);
    }

    /// <summary>Returns 0 for an unknown unit.</summary>
    private static long BytesOf(string unit)
    {
        if (unit is "" or "B")
        {
            return 1;
        }

        int power = Prefixes.IndexOf(unit[0], StringComparison.Ordinal) + 1;
        return power > 0 && unit[1..] is "" or "B" or "I" or "IB" ? 1L << (10 * power) : 0;
    }
}
