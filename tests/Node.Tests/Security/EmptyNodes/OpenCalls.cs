namespace WebEtcd.Node.Tests.Security.EmptyNodes;

/// <summary>
/// The calls that a node answers before it has the cluster's state. They show names and numbers, but no key and no backup, and change nothing
/// in the cluster. Every other call must wait or be refused.
/// </summary>
internal static class OpenCalls
{
    private static readonly string[] OnEveryNode =
    [
        "Maintenance.Status",

        "GET cluster",
        "GET elections",
        "GET copies",
        "GET copies?backups",
        "GET findings",
        "GET slow-requests",

        "hub ClusterEvents",
        "hub Metrics",

        "/",
        "/version",
        "/health",
        "/livez",
        "/livez/{check}",
        "/readyz",
        "/readyz/{check}",
        "/metrics",
        "ui/metrics.csv",

        // A sign-in calls Authenticate, and the pages call the services below.
        "page",
        "ui/login",
        "ui/logout",
        "ui/move",

        "IBackupSchedule",
        "ICallerService",
        "IClusterArchive",
        "IClusterObserver",
        "IFindingSource",
        "IPageTicketService",
        "ISignOutService",
        "ISlowRequestReader",
        "IMaintenanceService.StatusAsync",

        // A page asks only for the revisions of keys that it has read.
        "IChangeLogService.OriginOf",
        "IChangeLogService.get_CompactRevision",

        // These only size the steps of a bulk operation, which are transactions.
        "IRunLog.AdmitStep",
        "IRunLog.get_Limits",
    ];

    /// <summary>It knows the other founders from its flags.</summary>
    private static readonly string[] OnFounder = ["Cluster.MemberList", "IClusterService.MemberListAsync"];

    /// <summary>They explain a copy that does not start.</summary>
    private static readonly string[] OnStandby =
    [
        "GET follow",
        "POST follow/compare",
        "POST follow/take-over?dryRun&fence",
        "POST follow/return",
        "GET support",
        "/debug/log-level",
        "ui/logs.txt",
        "IClusterLogService",
        "IFollowService",
        "INodeLogService",
        "INodeSettingsService",
    ];

    public static IReadOnlyList<string> Of(EmptyKind kind) => kind switch
    {
        EmptyKind.Founder => [.. OnEveryNode, .. OnFounder],
        EmptyKind.Standby => [.. OnEveryNode, .. OnStandby],
        _ => OnEveryNode,
    };
}

public enum EmptyKind
{
    /// <summary>A member that was added, and that its cluster cannot reach.</summary>
    Added,

    /// <summary>A founder that has not reached the other founders.</summary>
    Founder,

    /// <summary>A standby that forwards writes, during its first copy.</summary>
    Standby,
}
