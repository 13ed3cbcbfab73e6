using WebEtcd.Logic.Formatting;
using WebEtcd.Node.Fairness;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Busiest;

/// <summary>Finds a key or a folder that makes most of the growth, and names the client or key behind findings of the cluster.</summary>
/// <param name="quotaBytes">0 for no quota.</param>
internal sealed class LoadFindings(WriteHistory history, long quotaBytes, TimeProvider time) : IFindingSource
{
    /// <summary>Five a second. Heartbeats, such as those of Kubernetes' leases, are far below that.</summary>
    private const int MinRewritesPerMinute = 300;

    /// <summary>Of these, so many must be older than ten seconds, and so many newer: a single burst is no finding.</summary>
    private const int MinLastingRewrites = 25;

    /// <summary>Growth within ten minutes that fills the quota in less than two hours.</summary>
    private const double MinGrowthShareOfQuota = 0.1;

    private const double MinLeaseShareOfQuota = 0.1;

    /// <summary>Below this, a NOSPACE alarm comes from the disk or the memory.</summary>
    private const double MinUsedShareOfQuota = 0.8;

    private readonly Lock _gate = new();
    private readonly Dictionary<(BusiestPeriod, BusiestOrder), (long BuiltAt, BusiestReport Report)> _reports = [];

    public IEnumerable<Finding> FindProblems() => new[] { FindRewrittenKey(), FindGrowingFolder() }.OfType<Finding>();

    public Finding Explain(Finding finding) => finding.Blames switch
    {
        Blame.Writers => finding with { Names = NameWriter() },
        Blame.Growth => BlameLeases(finding) ?? finding with { Names = NameGrowth() },
        _ => finding,
    };

    private static bool IsMost(long part, long whole) => part > 0 && part * 2 > whole;

    private static double ShareOfFirstClient(BusiestReport report, BusiestOrder order) =>
        report.Clients is [var first, ..] ? (double)first.Load.By(order) / Math.Max(1, report.Total.By(order)) : 0;

    /// <summary>The key, or else the folder, that has most of a report; null if neither has most of it.</summary>
    private static string? PlaceOf(BusiestReport report, BusiestOrder order)
    {
        long total = report.Total.By(order);
        return report.Keys is [var key, ..] && IsMost(key.Load.By(order), total) ? $"the key {LoadText.Key(key.Key.Span)}"
            : report.Folders is [var folder, ..] && IsMost(folder.Load.By(order), total) ? $"the folder {LoadText.Key(folder.Folder.Span)}"
            : null;
    }

    private static string? Describe(BusiestReport report, BusiestOrder order)
    {
        if (report.Clients is not [var client, ..])
        {
            return null;
        }

        string share = LoadText.Share(client.Load.By(order), report.Total.By(order));
        string place = PlaceOf(report, order) is { } name ? $" Most went to {name}." : "";
        return $"In the last {Units.ReportPeriod(report.Duration)}, the cluster stored {LoadText.Rates(report.Total, report.Duration)}. "
            + $"{share} of the {BusiestWords.Of(order)} came from {LoadText.Client(client.Client)}.{place}";
    }

    /// <summary>A flood consists of large writes or of many, so the order in which one client stands out more decides.</summary>
    private string? NameWriter()
    {
        BusiestReport byBytes = ReportOf(BusiestPeriod.TenSeconds, BusiestOrder.Bytes);
        BusiestReport byWrites = ReportOf(BusiestPeriod.TenSeconds, BusiestOrder.Writes);
        bool hasLargeWrites = byBytes.Total.Bytes >= byBytes.Total.Writes * WriteAdmission.MinWriteBytes;
        return hasLargeWrites || ShareOfFirstClient(byBytes, BusiestOrder.Bytes) >= ShareOfFirstClient(byWrites, BusiestOrder.Writes)
            ? Describe(byBytes, BusiestOrder.Bytes)
            : Describe(byWrites, BusiestOrder.Writes);
    }

    /// <summary>Null unless leases take more of a nearly full quota than the keys that were written lately.</summary>
    private Finding? BlameLeases(Finding finding)
    {
        if (history.Leases is not { } leases || quotaBytes == 0)
        {
            return null;
        }

        (long leaseBytes, long keyBytes) = leases.QuotaBytes;
        if (leaseBytes < quotaBytes * MinLeaseShareOfQuota
            || leaseBytes + keyBytes < quotaBytes * MinUsedShareOfQuota
            || leaseBytes <= Math.Min(keyBytes, ReportOf(BusiestPeriod.Hour, BusiestOrder.Bytes).Total.Bytes))
        {
            return null;
        }

        string disarm = finding.Code == FindingCodes.NoSpace ? $" {SpaceAdvice.Disarm}" : "";
        return finding with
        {
            Cause = $"{finding.Cause} {Units.Count(leases.Count)} leases take {LoadText.Share(leaseBytes, quotaBytes)} of the quota.",
            NextStep = "Fix the client that grants so many leases, and revoke them or let them expire. "
                + $"If you need them all, restart the members with a larger --quota-backend-bytes.{disarm}",
            Blames = Blame.None,
            Names = leases.Names,
        };
    }

    private string? NameGrowth() => Describe(ReportOf(BusiestPeriod.Hour, BusiestOrder.Bytes), BusiestOrder.Bytes);

    private Finding? FindRewrittenKey()
    {
        BusiestReport minute = ReportOf(BusiestPeriod.Minute, BusiestOrder.Bytes);
        if (minute.Keys is not [{ Load.Writes: >= MinRewritesPerMinute } key, ..] || !IsMost(key.Load.Bytes, minute.Total.Bytes))
        {
            return null;
        }

        IReadOnlyList<BusyKey> recentKeys = ReportOf(BusiestPeriod.TenSeconds, BusiestOrder.Bytes).Keys;
        long recentWrites = recentKeys.FirstOrDefault(recent => recent.Key.Span.SequenceEqual(key.Key.Span))?.Load.Writes ?? 0;
        if (recentWrites < MinLastingRewrites || key.Load.Writes - recentWrites < MinLastingRewrites)
        {
            return null;
        }

        return new Finding(
            FindingLevel.Advice,
            FindingCodes.KeyRewritten,
            "One key makes most of the history",
            $"It was written {Units.Count(key.Load.Writes)} times in the last {Units.ReportPeriod(minute.Duration)}, which is "
                + $"{LoadText.Share(key.Load.Bytes, minute.Total.Bytes)} of all written bytes. Each version stays until a compaction.",
            "The Busiest page shows what changes in it. Make its client write less often, or limit the writes of its folder.")
        {
            Names = $"The key is {LoadText.Key(key.Key.Span)}, written by {LoadText.Client(key.Client)}.",
        };
    }

    private Finding? FindGrowingFolder()
    {
        BusiestReport report = ReportOf(BusiestPeriod.TenMinutes, BusiestOrder.Growth);
        long growth = report.Total.GrowthBytes;
        bool isFast = quotaBytes > 0 && growth >= quotaBytes * MinGrowthShareOfQuota;
        if (!isFast || report.Folders is not [var folder, ..] || !IsMost(folder.Load.GrowthBytes, growth))
        {
            return null;
        }

        return new Finding(
            FindingLevel.Advice,
            FindingCodes.FolderGrows,
            "One folder makes most of the growth",
            $"In the last {Units.ReportPeriod(report.Duration)}, the current keys and values grew by {Units.Bytes(growth)}, which is "
                + $"{LoadText.Share(growth, quotaBytes)} of the quota. A compaction does not free that.",
            "If this is not intended, stop the client, or limit the bytes of the folder on the Busiest page.")
        {
            Names = $"The folder {LoadText.Key(folder.Folder.Span)} grew by {Units.Bytes(folder.Load.GrowthBytes)}. "
                + $"The client that added most is {LoadText.Client(report.Clients[0].Client)}.",
        };
    }

    /// <summary>Every open page asks for findings each second, so reports are reused for a thirtieth of their time, or a second.</summary>
    private BusiestReport ReportOf(BusiestPeriod period, BusiestOrder order)
    {
        lock (_gate)
        {
            if (!_reports.TryGetValue((period, order), out (long BuiltAt, BusiestReport Report) cached)
                || time.GetElapsedTime(cached.BuiltAt).TotalSeconds >= Math.Max(1, cached.Report.Duration.TotalSeconds / 30))
            {
                var query = new BusiestQuery(period, order);
                cached = (time.GetTimestamp(), ReportBuilder.Build(history.Read(period), query, kubernetesRoot: null, static (_, _) => true));
                _reports[(period, order)] = cached;
            }

            return cached.Report;
        }
    }
}
