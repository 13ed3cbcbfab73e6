using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Limits;

/// <summary>Warns of folders that use most of a limit. One finding covers all such folders.</summary>
internal sealed class LimitFindings(FolderGuard guard) : IFindingSource
{
    private const int MaxNamedFolders = 5;

    public IEnumerable<Finding> FindProblems()
    {
        LimitStatus[] limits = [.. guard.Statuses];
        if (NearLimit(limits, static status => status.BytesShare) is [_, ..] full)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.FolderBytesLimit,
                "A folder is near or at its limit of bytes",
                $"{Subject(full)} 80 % of the allowed bytes or more. {Consequence(full, "writes that add bytes are refused")}",
                "Delete keys in the folder, or raise its limit on the Busiest page.")
            {
                Folders = [.. full.Select(static status => status.Limit.Folder)],
                Names = NamesOf(full, static status => $"{Units.Bytes(status.LiveBytes)} of {Units.Bytes(status.Limit.MaxBytes)}"),
            };
        }

        if (NearLimit(limits, static status => status.RateShare) is [_, ..] fast)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.FolderWritesLimit,
                "A folder is near or at its limit of writes",
                $"{Subject(fast)} 80 % of the allowed writes per second or more. {Consequence(fast, "writes are delayed, then refused")}",
                "Reduce the write rate of the folder's clients, or raise its limit on the Busiest page.")
            {
                Folders = [.. fast.Select(static status => status.Limit.Folder)],
                Names = NamesOf(fast, static status =>
                    $"{Units.Count((long)Math.Round(status.WritesPerSecond))} of {Units.Count(status.Limit.MaxWritesPerSecond)} writes per "
                        + "second"),
            };
        }
    }

    private static LimitStatus[] NearLimit(LimitStatus[] limits, Func<LimitStatus, double> shareOf) =>
        [.. limits.Where(status => shareOf(status) >= FolderLimit.WarningShare).OrderByDescending(shareOf)];

    private static string Subject(LimitStatus[] limits) => limits.Length == 1 ? "It uses" : $"{Units.Count(limits.Length)} folders use";

    private static string Consequence(LimitStatus[] limits, string consequence) =>
        limits.All(static status => status.Limit.ReportsOnly) ? "The limit is only reported, "
            + "not enforced." : $"At the limit, {consequence}.";

    private static string NamesOf(LimitStatus[] limits, Func<LimitStatus, string> useOf) => string.Join(
        ' ', limits.Take(MaxNamedFolders).Select(status => $"The folder {LoadText.Key(status.Limit.Folder.Span)} uses {useOf(status)}."));
}
