using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>A line of the comparison.</summary>
/// <param name="Id">The name for <c>--rows</c>.</param>
/// <param name="HigherIsBetter">True for rates, false for times and sizes.</param>
/// <param name="Measure">Measures once, with a new directory.</param>
internal sealed record Row(string Id, string Title, string Unit, bool HigherIsBetter, Func<Measurement, Task<Sample>> Measure);

/// <summary>The samples of both systems for one row. Ratios are WebEtcd to etcd.</summary>
internal sealed record RowResult(string Id, string Title, string Unit, bool HigherIsBetter, IReadOnlyList<Sample> Etcd, IReadOnlyList<Sample> WebEtcd)
{
    public double EtcdMedian => Spread.MedianOf(Etcd.Select(sample => sample.Value));

    public double WebEtcdMedian => Spread.MedianOf(WebEtcd.Select(sample => sample.Value));

    /// <summary>WebEtcd's median divided by etcd's median; null if etcd's median is 0.</summary>
    public double? Ratio => EtcdMedian > 0 ? WebEtcdMedian / EtcdMedian : null;

    public double? EtcdP99Ms => MedianP99(Etcd);

    public double? WebEtcdP99Ms => MedianP99(WebEtcd);

    public double? P99Ratio => EtcdP99Ms > 0 ? WebEtcdP99Ms / EtcdP99Ms : null;

    public (long Etcd, long WebEtcd) Errors => (Etcd.Sum(sample => sample.Errors), WebEtcd.Sum(sample => sample.Errors));

    private static double? MedianP99(IReadOnlyList<Sample> samples)
        => samples.All(sample => sample.P99Ms is null) ? null : Spread.MedianOf(samples.Select(sample => sample.P99Ms ?? 0));
}

/// <summary>One measurement of one row for one system.</summary>
/// <param name="P99Ms">The 99th percentile of the latency in milliseconds; null if the row measures no latency.</param>
/// <param name="ServerCpuPercent">CPU time of the server in percent of a core, if measured.</param>
/// <param name="ClientCpuPercent">CPU time of the client in percent of a core, if measured.</param>
/// <param name="ServerPeakMiB">Peak of the server's resident memory, if measured.</param>
internal sealed record Sample(double Value, double? P99Ms = null, long Errors = 0, double? ServerCpuPercent = null, double? ClientCpuPercent = null, double? ServerPeakMiB = null);
