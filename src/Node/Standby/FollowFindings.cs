using System.Globalization;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Standby;

/// <summary>Finds problems between this cluster and the cluster that it follows.</summary>
internal sealed class FollowFindings(IFollowService follow, NodeOptions options) : IFindingSource
{
    /// <summary>A copy that lacks fewer revisions catches up within a moment.</summary>
    private const long MaxLag = 10_000;

    public IEnumerable<Finding> FindProblems()
    {
        FollowStatus status = follow.Current;
        if (FindOpenPort(options, status) is { } openPort)
        {
            yield return openPort;
        }

        if (status.Phase == FollowPhase.Independent)
        {
            if (status.SourceWritesPerSecond > 0)
            {
                yield return new Finding(
                    FindingLevel.Warning,
                    FindingCodes.SourceStillChanges,
                    "The old cluster still changes",
                    string.Create(CultureInfo.InvariantCulture, $"This cluster has taken over from {status.Source}, "
                        + $"which still creates {status.SourceWritesPerSecond:0.#} new revisions per second. "
                        + $"What clients write there is missing from this cluster."),
                    "Point those clients to this cluster. To make the old cluster reject their writes, run `webetcd take-over --fence`.");
            }

            if (status.PutAfterRevision is > 0 and long takenOver)
            {
                yield return new Finding(
                    FindingLevel.Warning,
                    FindingCodes.SourceHasLateKeys,
                    "The old cluster has writes that this one lacks",
                    FormattableString.Invariant(
                        $"Keys were put or deleted on {status.Source} after revision {takenOver}, at which this cluster took over."),
                    FormattableString.Invariant($"Keep the old cluster's data. Run `etcdctl watch --prefix '' --rev={takenOver + 1}` against it ")
                        + "to list those writes, and repeat the needed ones here. This warning stays until the --follow flags are removed.");
            }
            else if (status.SourceRefusal is { } refusal)
            {
                yield return new Finding(
                    FindingLevel.Warning,
                    FindingCodes.SourceUnreachable,
                    "This cluster cannot check the old cluster",
                    $"The old cluster runs, but refuses the check for writes that it got after the takeover: {refusal}",
                    "Correct the login or the certificate in the --follow flags. Until then, keep the old cluster's data.");
            }

            yield break;
        }

        if (status.LastComparison is { AreEqual: false } comparison)
        {
            yield return new Finding(
                FindingLevel.Error,
                FindingCodes.CopyDiffers,
                "This cluster differs from the one that it follows",
                string.Create(CultureInfo.InvariantCulture, $"At revision {comparison.Revision}, the hash of {status.Source} is "
                    + $"{comparison.SourceHash}, but the hash of this cluster is {comparison.OwnHash}."),
                "Do not take over. Save a backup of this standby cluster, and restart its members with empty data directories. "
                    + "Please report this as a bug.");
        }

        if (status.HasOtherHistory)
        {
            yield return new Finding(
                FindingLevel.Error,
                FindingCodes.SourceOtherHistory,
                "The source has another history",
                $"{status.Problem} It may hold the only record of the last writes.",
                "First save a backup: run `etcdctl snapshot save` against this cluster. "
                    + "To keep its history, stop the source and run `webetcd take-over --without-source`. "
                    + "To replicate the source as it is now instead, start this cluster with empty data directories.");
        }
        else if (status.Problem is { } problem)
        {
            (string cause, string? nextStep) = StandbyRefusal.Split(problem);
            string reads = status.HasKeys
                ? string.Create(CultureInfo.InvariantCulture, $"Reads here return the state of revision {status.Revision}.")
                : "Reads here fail until the first copy has ended.";
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.SourceUnreachable,
                "This cluster cannot follow its source",
                $"{cause.TrimEnd('.')}. {reads}",
                nextStep ?? problem switch
                {
                    RevisionCopier.MemoryProblem =>
                        $"Restart the members of this cluster with a larger memory limit, or first try compacting {status.Source}.",
                    LargeValuePause.Problem =>
                        "Restart the members of this cluster with a larger memory limit. "
                            + $"Or delete the value at {status.Source}, and compact that cluster.",
                    _ => $"Check that {status.Source} is running and reachable from this cluster, and that it accepts the user, "
                        + "password and certificates in the --follow flags. The connection is retried automatically.",
                });
        }
        else if (status.Lag > MaxLag && status.Phase != FollowPhase.Copying)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.CopyBehind,
                "This cluster is behind the one that it follows",
                string.Create(CultureInfo.InvariantCulture, $"{status.Lag} revisions of {status.Source} have not been replicated yet."),
                "Wait until it has caught up. If the number grows, the disks of this cluster or the network to the source are too slow.");
        }
    }

    /// <summary>This member reaches the source with a client certificate or with TLS, but lets its own clients in without.</summary>
    internal static Finding? FindOpenPort(NodeOptions options, FollowStatus status)
    {
        bool hasPlainPort = options.Member.ListenClientUrls.Any(static url => url.Scheme == Uri.UriSchemeHttp);
        bool usesTls = options.Follow.Endpoints.Any(static url => url.Scheme == Uri.UriSchemeHttps);
        bool lacksCertificate = options.Follow.CertFile is not null && (hasPlainPort || !options.ClientTls.RequiresCertificate);
        if (!usesTls || !(lacksCertificate || hasPlainPort))
        {
            return null;
        }

        string missing = lacksCertificate ? "a client certificate" : "TLS";
        string power = status.IsReadOnly || status.Phase == FollowPhase.Independent ? "" : ", and a takeover through it can block the "
            + "source's writes";
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.CopyPortOpen,
            "This copy demands less of clients than its source",
            $"Connections to {status.Source} use {missing}, but the client port of {options.Member.Name} accepts clients without that. "
                + $"It serves the same keys{power}.",
            "Use only https in --listen-client-urls, with --cert-file, --key-file, --trusted-ca-file and --client-cert-auth. "
                + "If the standby is only a read-only replica, also set --follow-read-only.");
    }
}

/// <summary>Metrics of a node that was started with --follow.</summary>
internal static class FollowMetrics
{
    public static IEnumerable<MetricFamily> Families(IFollowService follow)
    {
        yield return MetricFamily.Gauge(
            "webetcd_follow_is_copy",
            "Whether this cluster is a standby (1), or has taken over (0).",
            () => follow.Current.Phase == FollowPhase.Independent ? 0 : 1);
        yield return MetricFamily.Gauge(
            "webetcd_follow_lag_revisions",
            "Known revisions of the source cluster that this member lacks; 0 after a takeover.",
            () => LagOf(follow.Current));
        yield return MetricFamily.Gauge(
            "webetcd_follow_source_revision",
            "Last known revision of the source cluster.",
            () => follow.Current.SourceRevision);
        yield return MetricFamily.Gauge(
            "webetcd_follow_source_seen_timestamp_seconds",
            "Unix time of the source cluster's last response; 0 if unknown.",
            () => follow.Current.SourceSeenAt?.ToUnixTimeSeconds() ?? 0);
        yield return MetricFamily.Gauge(
            "webetcd_follow_source_writes_per_second",
            "The source cluster's recent write rate, in revisions per second; 0 if unknown.",
            () => follow.Current.SourceWritesPerSecond);
        yield return MetricFamily.Gauge(
            "webetcd_follow_differs",
            "Whether the last comparison found a difference (1) or not (0).",
            () => follow.Current.LastComparison is { AreEqual: false } ? 1 : 0);
        yield return MetricFamily.Gauge(
            "webetcd_follow_other_history",
            "Whether replication has stopped because the source cluster has a different history (1) or not (0).",
            () => follow.Current.HasOtherHistory ? 1 : 0);
        yield return MetricFamily.Gauge(
            "webetcd_follow_last_comparison_timestamp_seconds",
            "Unix time of the last comparison with the source cluster; 0 if unknown.",
            () => follow.Current.LastComparison?.At.ToUnixTimeSeconds() ?? 0);
    }

    /// <summary>After a takeover, the revisions of both clusters have nothing to do with each other.</summary>
    private static long LagOf(FollowStatus status) => status.Phase == FollowPhase.Independent ? 0 : status.Lag;
}

/// <summary>Tells clients of a copy with each response how many revisions it lacks.</summary>
internal static class LagHeader
{
    public const string Name = "webetcd-lag";

    public static void Add(IHeaderDictionary headers, IFollowService follow)
    {
        FollowStatus status = follow.Current;
        if (status.Phase != FollowPhase.Independent)
        {
            headers[Name] = status.Lag.ToString(CultureInfo.InvariantCulture);
        }
    }
}
