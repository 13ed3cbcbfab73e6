using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Limits;

namespace WebEtcd.Shared.Services;

/// <summary>Limits of folders: their live bytes, and their writes a second.</summary>
public interface ILimitService
{
    /// <summary>Lists the limits of the folders that the caller may read completely, sorted by folder.</summary>
    ValueTask<IReadOnlyList<LimitStatus>> ListAsync(CallContext context);

    /// <summary>Sets or replaces the limit of a folder. Needs the role root, and that all members know limits.</summary>
    ValueTask<LimitStatus> SetAsync(FolderLimit limit, CallContext context);

    /// <summary>Removes the limit of a folder. Needs the role root. Fails with <see cref="LimitErrors.NotFound"/> if the folder has no limit.</summary>
    ValueTask RemoveAsync(ReadOnlyMemory<byte> folder, CallContext context);
}

/// <summary>The limit of a folder. At least one of its two numbers is positive.</summary>
/// <param name="Folder">The folder. The service adds a missing slash at its end.</param>
/// <param name="MaxBytes">Most bytes of the current keys and values, counted as for the quota; 0 for no limit.</param>
/// <param name="MaxWritesPerSecond">Most keys that are put in a second, through all members together; 0 for no limit.</param>
/// <param name="ReportsOnly">Writes beyond the limit are counted, but neither delayed nor refused.</param>
public sealed record FolderLimit(ReadOnlyMemory<byte> Folder, long MaxBytes, long MaxWritesPerSecond, bool ReportsOnly)
{
    /// <summary>Most limits in a cluster.</summary>
    public const int MaxCount = 1000;

    /// <summary>Longest name of a folder with a limit.</summary>
    public const int MaxFolderBytes = 1024;

    /// <summary>Highest rate that can be set.</summary>
    public const long MaxRate = 1_000_000_000;

    /// <summary>From this share of a limit on, a finding warns.</summary>
    public const double WarningShare = 0.8;

    /// <summary>Reads a number of writes a second; null if the text is not a whole number.</summary>
    public static long? ParseRate(string text)
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingWhite | NumberStyles.AllowTrailingWhite | NumberStyles.AllowDecimalPoint;
        return long.TryParse(text, Styles, CultureInfo.InvariantCulture, out long rate) ? rate : null;
    }
}

/// <summary>A limit, and how much of it is used. The counts begin when the limit is set or this member starts.</summary>
/// <param name="LiveBytes">Bytes of the current keys and values.</param>
/// <param name="WritesPerSecond">Keys that were put in a second, through all members, in the last five to ten seconds.</param>
public sealed record LimitStatus(FolderLimit Limit, long LiveBytes, double WritesPerSecond)
{
    /// <summary>Requests through all members that were refused for their bytes, or would have been.</summary>
    public long RequestsBeyondBytes { get; init; }

    /// <summary>Requests to this member that were delayed for their rate, or would have been.</summary>
    public long DelayedRequests { get; init; }

    /// <summary>Requests to this member that were refused for their rate or the folder's history, or would have been.</summary>
    public long RefusedRequests { get; init; }

    /// <summary>When this member began to count the delays and the <see cref="Refusals"/>.</summary>
    public DateTimeOffset CountedSince { get; init; }

    /// <summary>One item for each cause that has refused a request, or would have.</summary>
    public IReadOnlyList<LimitRefusals> Refusals { get; init; } = [];

    /// <summary>The used share of the bytes; 0 without such a limit.</summary>
    public double BytesShare => Limit.MaxBytes > 0 ? (double)LiveBytes / Limit.MaxBytes : 0;

    /// <summary>The used share of the rate; 0 without such a limit.</summary>
    public double RateShare => Limit.MaxWritesPerSecond > 0 ? WritesPerSecond / Limit.MaxWritesPerSecond : 0;
}

/// <summary>The part of a limit that refuses a write.</summary>
public enum LimitCause
{
    Size,
    History,
    Rate,
}

/// <param name="Count">Requests through all members for the size, and through this member otherwise.</param>
/// <param name="LastClient">User, program and address of this member's last refused client, as far as known. Only root may see it.</param>
public sealed record LimitRefusals(LimitCause Cause, long Count, string LastClient);

/// <summary>Errors of limits. Messages reach logs, so only the details name a folder.</summary>
public static class LimitErrors
{
    public static readonly EtcdError NotFound = new(StatusCode.NotFound, "etcdserver: this folder has no limit");

    public static readonly EtcdError TooMany = new(
        StatusCode.FailedPrecondition, $"etcdserver: a cluster can have at most {FolderLimit.MaxCount} limits");

    public static readonly EtcdError FolderIsFull = new(StatusCode.ResourceExhausted, "etcdserver: folder limit exceeded");

    /// <summary>Whether a write was refused for the bytes of its folder.</summary>
    public static bool IsFull(EtcdError error) => error?.Message == FolderIsFull.Message;

    /// <summary>Whether this is the error of <see cref="Full"/> for that limit.</summary>
    public static bool IsFull(EtcdError error, LimitRow limit) =>
        IsFull(error) && error.Detail?.StartsWith($"The folder {NameOf(limit)} uses ", StringComparison.Ordinal) == true;

    /// <summary>A write would grow a folder beyond its limit.</summary>
    public static EtcdError Full(LimitRow limit, long liveBytes, long growthBytes) => FolderIsFull with
    {
        Detail = string.Create(
            CultureInfo.InvariantCulture,
            $"The folder {NameOf(limit)} uses {liveBytes} of its {limit.MaxBytes} bytes, and this write adds {growthBytes}. "
                + $"Delete keys there, or raise its limit."),
    };

    /// <summary>The store is nearly full, and the older versions of this folder's keys take more than its limit.</summary>
    public static EtcdError FullOfHistory(LimitRow limit) => FolderIsFull with
    {
        Detail = $"The store is nearly full, and the history of the folder {NameOf(limit)} is larger than its limit. Compact the store.",
    };

    /// <summary>A write would have to wait too long. The message is etcd's, because clients compare it.</summary>
    public static EtcdError TooFast(LimitRow limit) => EtcdErrors.TooManyRequests with
    {
        Detail = string.Create(
            CultureInfo.InvariantCulture,
            $"The folder {NameOf(limit)} is limited to {limit.MaxWritesPerSecond} writes per second. "
                + $"Write less often, or raise its limit."),
    };

    private static string NameOf(LimitRow limit) => Encoding.UTF8.GetString((limit?.Folder ?? ByteString.Empty).Span);
}
