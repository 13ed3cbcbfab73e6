using System.Globalization;

namespace WebEtcd.Shared.Copies;

/// <summary>How far one copy of a cluster's data has come: a member's store and log, or a backup.</summary>
/// <param name="LastWriteMs">The leader's time of <paramref name="Revision"/>, in milliseconds since 1970; 0 if unknown.</param>
/// <param name="KeyCount">Negative if unknown.</param>
/// <param name="Term">Term of the last entry of the log; 0 for a backup.</param>
/// <param name="LastIndex">Index of the last entry of the log. Entries after the applied ones are not part of the revision.</param>
public sealed record CopySummary(long Revision, long LastWriteMs, long KeyCount, ulong Term, ulong LastIndex)
{
    /// <summary>The revision of a store that never had a write.</summary>
    public const long EmptyRevision = 1;

    /// <summary>For example "revision 812, last write at 2030-01-31 14:05:40.518 UTC, 79 keys, term 4, last index 830".</summary>
    public string Describe()
    {
        string write = Revision <= EmptyRevision ? "no write yet"
            : LastWriteMs <= 0 ? "last write at an unknown time"
            : $"last write at {TimeOf(LastWriteMs)}";
        string keys = KeyCount < 0 ? "" : $", {KeyCount} {(KeyCount == 1 ? "key" : "keys")}";
        string log = Term == 0 ? "" : $", term {Term}, last index {LastIndex}";
        return $"revision {Revision}, {write}{keys}{log}";
    }

    private static string TimeOf(long timeMs) => timeMs > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? "an invalid time"
        : DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-dd HH:mm:ss.fff 'UTC'", CultureInfo.InvariantCulture);
}
