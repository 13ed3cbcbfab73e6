namespace WebEtcd.Dashboard.Pages.Metrics;

/// <summary>Charts that the Metrics page shows together.</summary>
/// <param name="Name">Its name in the address.</param>
public sealed record MetricGroup(string Name, string Title)
{
    public static readonly MetricGroup Requests = new("requests", "Requests and clients");
    public static readonly MetricGroup Latency = new("latency", "Request latency");
    public static readonly MetricGroup Wal = new("wal", "WAL and snapshots");
    public static readonly MetricGroup Consensus = new("consensus", "Consensus");
    public static readonly MetricGroup Store = new("database", "Database and process");
    public static readonly MetricGroup Everything = new("all", "All");

    public static readonly IReadOnlyList<MetricGroup> Tabs = [Requests, Latency, Wal, Consensus, Store, Everything];

    public static MetricGroup Default => Requests;

    public static MetricGroup Parse(string? name) => Tabs.FirstOrDefault(group => group.Name == name) ?? Default;

    public bool Shows(Metric metric) => metric.HasChart && (this == Everything || this == metric.Group);
}
