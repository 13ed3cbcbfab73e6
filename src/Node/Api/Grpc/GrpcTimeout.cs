using System.Globalization;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// The <c>grpc-timeout</c> header. In gRPC's grammar (PROTOCOL-HTTP2.md), it is a TimeoutValue of up to eight ASCII digits, and then a
/// TimeoutUnit. The grammar has no value 0, but etcd accepts it as a deadline that has passed.
/// </summary>
internal static class GrpcTimeout
{
    private const int MaxDigits = 8;
    private const long Microsecond = 1000;
    private const long Millisecond = 1000 * Microsecond;
    private const long Second = 1000 * Millisecond;
    private const long Minute = 60 * Second;
    private const long Hour = 60 * Minute;

    /// <summary>24 days, slightly below the longest time that a timer accepts.</summary>
    private const long MaxNanoseconds = 24 * 24 * Hour;

    /// <summary>Returns null if the text does not match the grammar.</summary>
    public static TimeSpan? Parse(ReadOnlySpan<char> text)
    {
        int digits = text.IndexOfAnyExceptInRange('0', '9');
        if (digits is < 1 or > MaxDigits || NanosecondsOf(text[digits..]) is not { } unit)
        {
            return null;
        }

        long value = long.Parse(text[..digits], CultureInfo.InvariantCulture);
        long nanoseconds = Math.Min(value, MaxNanoseconds / unit) * unit;

        // Rounds up, so that a timeout below one tick does not become zero.
        return TimeSpan.FromTicks((nanoseconds + TimeSpan.NanosecondsPerTick - 1) / TimeSpan.NanosecondsPerTick);
    }

    private static long? NanosecondsOf(ReadOnlySpan<char> unit) => unit switch
    {
        "H" => Hour,
        "M" => Minute,
        "S" => Second,
        "m" => Millisecond,
        "u" => Microsecond,
        "n" => 1,
        _ => null,
    };
}
