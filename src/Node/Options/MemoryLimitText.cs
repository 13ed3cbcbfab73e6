using System.Globalization;
using WebEtcd.Cli;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Options;

/// <summary>Reads the value of --memory-limit: a number of bytes, or a number with a unit.</summary>
internal static class MemoryLimitText
{
    private const string Units = "KMGT";
    private const long MaxBytes = 1L << 50;

    /// <summary>All units are powers of 1024, as for Docker and systemd: 512M, 512Mi, 512MB and 512MiB are the same.</summary>
    public static long Parse(string text)
    {
        string trimmed = text.Trim().ToUpperInvariant();
        string number = string.Concat(trimmed.TakeWhile(static letter => char.IsAsciiDigit(letter) || letter == '.'));
        long unit = BytesOf(trimmed[number.Length..].TrimStart());
        if (unit == 0 || !decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal count))
        {
            throw new FlagFormatException("must be a size like 512MiB or 2G, or a number of bytes");
        }

        long bytes = count > (decimal)MaxBytes / unit ? MaxBytes : (long)(count * unit);
        return count == 0 || bytes >= MemoryBudget.MinLimitBytes
            ? bytes
            : throw new FlagFormatException($"must be 0 or at least {MemoryBudget.MinLimitBytes >> 20}MiB; a number without a unit is bytes");
    }

    /// <summary>Returns 0 for an unknown unit.</summary>
    private static long BytesOf(string unit)
    {
        if (unit is "" or "B")
        {
            return 1;
        }

        int power = Units.IndexOf(unit[0], StringComparison.Ordinal) + 1;
        return power > 0 && unit[1..] is "" or "B" or "I" or "IB" ? 1L << (10 * power) : 0;
    }
}
