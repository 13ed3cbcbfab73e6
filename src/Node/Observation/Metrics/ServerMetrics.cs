// Most help texts in this file were copied from etcd.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using System.Globalization;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of the member as a server: identity, health, consensus, requests and leases.</summary>
internal sealed class ServerMetrics(
    ResponseHeaders headers,
    EtcdStateMachine stateMachine,
    ConsensusState consensus,
    ProposalTracker proposals,
    ReadIndexCoordinator reads,
    SnapshotInstaller snapshots,
    NodeMeters meters,
    INodeHealth health,
    HealthCounts healthCounts,
    LeaseService leases)
{
    public IEnumerable<MetricFamily> Families() => [.. Identity(), .. Health(), .. Consensus(), .. Promotions(), .. Requests(), .. Leases()];

    private IEnumerable<MetricFamily> Identity()
    {
        string id = headers.MemberId.ToString("x", CultureInfo.InvariantCulture);
        yield return MetricFamily.Fact("etcd_server_id", "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.", "server_id", () => id);
        yield return MetricFamily.Fact("etcd_server_version", "Which version is running. 1 for 'server_version' label with current version.", "server_version", () => ApiVersion.EtcdServer);
        yield return MetricFamily.Gauges(
            "etcd_cluster_version", "Which version is running. 1 for 'cluster_version' label with current cluster version", (writer, name) =>
            {
                if (Version.TryParse(health.ClusterVersion, out Version? version))
                {
                    writer.Sample(name, $"cluster_version=\"{version.Major}.{version.Minor}\"", 1);
                }
            });
        yield return MetricFamily.Gauge("etcd_debugging_auth_revision", "The current revision of auth store.", () => stateMachine.Auth.State.Revision);
        yield return MetricFamily.Gauge("etcd_server_quota_backend_bytes", "Current backend storage quota size in bytes.", () => Math.Max(0, stateMachine.QuotaBytes));
    }

    private IEnumerable<MetricFamily> Health()
    {
        yield return MetricFamily.Counter("etcd_server_health_success", "The total number of successful health checks", healthCounts.Successes);
        yield return MetricFamily.Counter("etcd_server_health_failures", "The total number of failed health checks", healthCounts.Failures);
    }

    private IEnumerable<MetricFamily> Consensus()
    {
        // A member that waits for its disk does not learn of an election.
        int IfCurrent(bool holds) => holds && !consensus.DiskHold.IsSilent ? 1 : 0;
        yield return MetricFamily.Gauge(
            "etcd_server_has_leader", "Whether or not a leader exists. 1 is existence, 0 is not.", () => IfCurrent(consensus.LeaderId != 0));
        yield return MetricFamily.Gauge(
            "etcd_server_is_leader", "Whether or not this member is a leader. 1 if is, 0 otherwise.", () => IfCurrent(consensus.Role == RaftRole.Leader));
        yield return MetricFamily.Gauge("etcd_server_is_learner", "Whether or not this member is a learner. 1 if is, 0 otherwise.", () => health.IsLearner ? 1 : 0);
        yield return MetricFamily.Counter("etcd_server_leader_changes_seen_total", "The number of leader changes seen.", () => consensus.LeaderChanges);
        yield return MetricFamily.Counter(
            "etcd_server_heartbeat_send_failures_total", "The total number of leader heartbeat send failures (likely overloaded from slow disk).", () => consensus.LateHeartbeats);
        yield return MetricFamily.Gauge("etcd_server_proposals_committed_total", "The total number of consensus proposals committed.", () => consensus.CommitIndex);
        yield return MetricFamily.Gauge("etcd_server_proposals_applied_total", "The total number of consensus proposals applied.", () => consensus.AppliedIndex);
        yield return MetricFamily.Gauge("etcd_server_proposals_pending", "The current number of pending proposals to commit.", () => proposals.Pending);
        yield return MetricFamily.Counter("etcd_server_proposals_failed_total", "The total number of failed proposals seen.", () => proposals.Failed);
    }

    private IEnumerable<MetricFamily> Promotions()
    {
        yield return MetricFamily.Counter(
            "etcd_server_learner_promote_successes", "The total number of successful learner promotions while this member is leader.", meters.Promotions.Successes);
        yield return MetricFamily.Counters(
            "etcd_server_learner_promote_failures", "The total number of failed learner promotions (likely learner not ready) while this member is leader.", (writer, name) =>
            {
                foreach ((string reason, long count) in meters.Promotions.Failures)
                {
                    writer.Sample(name, $"Reason=\"{MetricWriter.Escape(reason)}\"", count);
                }
            });
    }

    private IEnumerable<MetricFamily> Requests()
    {
        yield return MetricFamily.Counter("etcd_server_read_indexes_failed_total", "The total number of failed read indexes seen.", () => reads.TimedOut);
        yield return MetricFamily.Counter(
            "etcd_server_slow_read_indexes_total", "The total number of pending read indexes not in sync with leader's or timed out read index requests.", () => reads.Repeated);
        yield return MetricFamily.Histograms("etcd_server_apply_duration_seconds", "The latency distributions of v2 apply called by backend.", meters.Apply.Write);
        yield return MetricFamily.Counter(
            "etcd_server_slow_apply_total", "The total number of slow apply requests (likely overloaded from slow disk).", meters.Apply.SlowApplies);
        yield return MetricFamily.Gauge(
            "etcd_server_snapshot_apply_in_progress_total", "1 if the server is applying the incoming snapshot. 0 if none.", () => snapshots.IsInstalling ? 1 : 0);
        yield return MetricFamily.Gauges("etcd_debugging_server_alarms", "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type' label with type of this alarm", (writer, name) =>
        {
            foreach (AlarmMember alarm in stateMachine.Alarms.Get(AlarmType.None))
            {
                writer.Sample(name, $"alarm_type=\"{alarm.Alarm.ToString().ToUpperInvariant()}\",server_id=\"{alarm.MemberID.ToString("x", CultureInfo.InvariantCulture)}\"", 1);
            }
        });
    }

    private IEnumerable<MetricFamily> Leases()
    {
        yield return MetricFamily.Counter("etcd_debugging_lease_granted_total", "The total number of granted leases.", () => meters.LeaseTtl.Cumulated()[^1]);
        yield return MetricFamily.Counter("etcd_debugging_lease_revoked_total", "The total number of revoked leases.", meters.LeasesRevoked);
        yield return MetricFamily.Counter("etcd_debugging_lease_renewed_total", "The number of renewed leases seen by the leader.", leases.Renewals);
        yield return MetricFamily.Counter("etcd_debugging_server_lease_expired_total", "The total number of expired leases.", meters.LeasesExpired);
        yield return MetricFamily.OfHistogram("etcd_debugging_lease_ttl_total", "Bucketed histogram of lease TTLs.", meters.LeaseTtl);
    }
}

/// <summary>Metrics of the audit log, which etcd does not have.</summary>
internal static class AuditMetrics
{
    public static IEnumerable<MetricFamily> Families(AuditLog log)
    {
        yield return MetricFamily.Counter("webetcd_audit_lines_total", "The total number of lines written to the audit log.", log.Written);
        yield return MetricFamily.Counter("webetcd_audit_dropped_total", "The total number of lines that the audit log has lost.", log.Dropped);
    }
}

/// <summary>Metrics of scheduled backups. An alert on the age of the last backup detects every kind of failure.</summary>
internal static class BackupMetrics
{
    public static IEnumerable<MetricFamily> Families(BackupJobs backups)
    {
        yield return MetricFamily.Gauge(
            "webetcd_backup_last_success_timestamp_seconds",
            "Time of the newest scheduled backup that this member knows, in seconds since 1970; 0 for none.",
            () => backups.State?.LastAt?.ToUnixTimeSeconds() ?? 0);
        yield return MetricFamily.Counter(
            "webetcd_backup_failures_total",
            "How often this process failed to take a scheduled backup or to delete old ones.",
            () => backups.Full.Failures);
        if (backups.Continuous is null)
        {
            yield break;
        }

        yield return MetricFamily.Gauge(
            "webetcd_backup_unsaved_seconds",
            "Age of the oldest change that a disaster would lose now; 0 for none. Members that do not save the changes check each minute.",
            () => backups.State?.Continuous?.UnsavedTime.TotalSeconds ?? 0);
        yield return MetricFamily.Gauge(
            "webetcd_backup_unsaved_revisions",
            "Revisions that were not saved at this member's last check.",
            () => backups.State?.Continuous?.UnsavedRevisions ?? 0);
        yield return MetricFamily.Counter(
            "webetcd_backup_gaps_total", "How often changes were compacted before they were saved.", () => backups.State?.Continuous?.Gaps ?? 0);
    }
}
