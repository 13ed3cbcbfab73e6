using System.Globalization;
using WebEtcd.Bench.Compare;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>The longest waits of any member during a measurement, as upper bounds from its metrics. Null if unknown.</summary>
/// <param name="SyncMs">The longest sync of the log.</param>
/// <param name="PauseMs">The longest pause of the garbage collector.</param>
internal sealed record Stalls(double? SyncMs, double? PauseMs)
{
    private const string SyncHistogram = "etcd_disk_wal_fsync_duration_seconds";
    private const string PauseHistogram = "webetcd_gc_pause_seconds";

    /// <summary>etcd has no histogram of pauses, only the longest of its last 256.</summary>
    private const string LongestGoPause = "go_gc_duration_seconds{quantile=\"1\"} ";

    /// <summary>Returns the metrics of each member; an empty text for a member that does not answer.</summary>
    public static Task<string[]> ReadMetricsAsync(ServerGroup server) => Task.WhenAll(server.Members.Select(async member =>
    {
        try
        {
            return await member.ReadMetricsAsync();
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return "";
        }
    }));

    /// <summary>Compares the metrics of each member before and after a measurement.</summary>
    public static Stalls Between(string[] before, string[] after)
    {
        double? sync = before.Zip(after, (old, now) => HighestBucket(SyncHistogram, old, now)).Max();
        double? pause = before.Zip(after, (old, now) => HighestBucket(PauseHistogram, old, now) ?? GoPause(now)).Max();
        return new Stalls(sync * 1000, pause * 1000);
    }

    private static double? GoPause(string metrics) => LinesAfter(LongestGoPause, metrics).Select(text => (double?)Number(text)).Max();

    /// <summary>The bound of the first bucket that contains all new values; null if there are no new values.</summary>
    private static double? HighestBucket(string histogram, string before, string after)
    {
        (double Bound, double Count)[] added =
        [
            .. Buckets(histogram, before).Zip(Buckets(histogram, after), (old, now) => (now.Bound, now.Count - old.Count)),
        ];
        return added is [.., { Count: > 0 } all] ? added.First(bucket => bucket.Count >= all.Count).Bound : null;
    }

    /// <summary>JSON has no infinity, so the last bucket gets twice the bound of the bucket before it.</summary>
    private static IEnumerable<(double Bound, double Count)> Buckets(string histogram, string metrics)
    {
        double bound = 0;
        foreach (string line in LinesAfter($"{histogram}_bucket{{le=\"", metrics))
        {
            string[] parts = line.Split("\"} ");
            bound = parts[0] == "+Inf" ? 2 * bound : Number(parts[0]);
            yield return (bound, Number(parts[1]));
        }
    }

    private static IEnumerable<string> LinesAfter(string prefix, string metrics)
        => metrics.Split('\n').Where(line => line.StartsWith(prefix, StringComparison.Ordinal)).Select(line => line[prefix.Length..]);

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
