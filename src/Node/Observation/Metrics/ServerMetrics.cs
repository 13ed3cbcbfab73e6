using System.Globalization;
using WebEtcd.Node.Api.Operations;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Members;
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
        yield return MetricFamily.Fact(
            "etcd_server_id",
            "Always 1. The label has this member's ID, as etcdctl prints it.",
            "server_id", () => id);
        yield return MetricFamily.Fact(
            "etcd_server_version",
            "Always 1. The label has the etcd version that this member reports to clients, which is not WebEtcd's release.",
            "server_version", () => ApiVersion.EtcdServer);
        yield return MetricFamily.Gauges(
            "etcd_cluster_version",
            "Always 1. The label has the etcd version on which the members have agreed.",
            (writer, name) =>
            {
                if (Version.TryParse(health.ClusterVersion, out Version? version))
                {
                    writer.Sample(name, $"cluster_version=\"{version.Major}.{version.Minor}\"", 1);
                }
            });
        yield return MetricFamily.Gauge(
            "etcd_debugging_auth_revision",
            "Auth revision on this member. Each change of a user, role or permission raises it.",
            () => stateMachine.Auth.State.Revision);
        yield return MetricFamily.Gauge(
            "etcd_server_quota_backend_bytes",
            "Limit for the bytes in use, from --quota-backend-bytes; 0 without a limit.",
            () => Math.Max(0, stateMachine.QuotaBytes));
    }

    private IEnumerable<MetricFamily> Health()
    {
        yield return MetricFamily.Counter(
            "etcd_server_health_success",
            "Requests for /health that this member has answered with status 200.",
            healthCounts.Successes);
        yield return MetricFamily.Counter(
            "etcd_server_health_failures",
            "Requests for /health that this member has answered with status 503.",
            healthCounts.Failures);
    }

    private IEnumerable<MetricFamily> Consensus()
    {
        // A member that waits for its disk does not learn of an election.
        int IfCurrent(bool holds) => holds && !consensus.DiskHold.IsSilent ? 1 : 0;
        yield return MetricFamily.Gauge(
            "etcd_server_has_leader",
            "1 while this member knows a leader. It is 0 after the member has waited an election timeout for its disk.",
            () => IfCurrent(consensus.LeaderId != 0));
        yield return MetricFamily.Gauge(
            "etcd_server_is_leader",
            "1 while this member leads. It is 0 after the member has waited an election timeout for its disk.",
            () => IfCurrent(consensus.Role == RaftRole.Leader));
        yield return MetricFamily.Gauge(
            "etcd_server_is_learner",
            "1 while this member receives the log without having a vote.",
            () => health.IsLearner ? 1 : 0);
        yield return MetricFamily.Counter(
            "etcd_server_leader_changes_seen_total",
            "How often this process has learned of another leader, or has found one after having none.",
            () => consensus.LeaderChanges);
        yield return MetricFamily.Counter(
            "etcd_server_heartbeat_send_failures_total",
            "How often the raft thread of this member, as the leader, ran so late that it skipped a heartbeat.",
            () => consensus.LateHeartbeats);
        yield return MetricFamily.Gauge(
            "etcd_server_proposals_committed_total",
            "Commit index of this member's Raft log.",
            () => consensus.CommitIndex);
        yield return MetricFamily.Gauge(
            "etcd_server_proposals_applied_total",
            "Index of the last log entry that this member has applied.",
            () => consensus.AppliedIndex);
        yield return MetricFamily.Gauge(
            "etcd_server_proposals_pending",
            "Requests that this member has proposed, and whose callers still wait for the result.",
            () => proposals.Pending);
        yield return MetricFamily.Counter(
            "etcd_server_proposals_failed_total",
            "Proposals of this member that were dropped, cancelled or not applied in time.",
            () => proposals.Failed);
        yield return MetricFamily.Counter(
            "webetcd_apply_backlog_refused_total",
            "Requests that this member refused because too many committed entries were not applied yet.",
            consensus.BacklogRefusals);
    }

    private IEnumerable<MetricFamily> Promotions()
    {
        yield return MetricFamily.Counter(
            "etcd_server_learner_promote_successes",
            "Learners that this member, as the leader, has made voters.",
            meters.Promotions.Successes);
        yield return MetricFamily.Counters(
            "etcd_server_learner_promote_failures",
            "Requests to make a learner a voter that have failed at this leader, by error.",
            (writer, name) =>
            {
                foreach ((string reason, long count) in meters.Promotions.Failures)
                {
                    writer.Sample(name, $"Reason=\"{MetricWriter.Escape(reason)}\"", count);
                }
            });
    }

    private IEnumerable<MetricFamily> Requests()
    {
        yield return MetricFamily.Counter(
            "etcd_server_read_indexes_failed_total",
            "Linearizable reads that no leader has confirmed within the request timeout.",
            () => reads.TimedOut);
        yield return MetricFamily.Counter(
            "etcd_server_slow_read_indexes_total",
            "Read-index requests that this member has sent again because the answer was late.",
            () => reads.Repeated);
        yield return MetricFamily.Histograms(
            "etcd_server_apply_duration_seconds",
            "Time that the state machine takes for one request, by kind and outcome.",
            meters.Apply.Write);
        yield return MetricFamily.Counter(
            "etcd_server_slow_apply_total",
            "Requests for which the state machine has exceeded the warning time, 100 ms by default.",
            meters.Apply.SlowApplies);
        yield return MetricFamily.Gauge(
            "etcd_server_snapshot_apply_in_progress_total",
            "1 while this member replaces its store with the leader's snapshot.",
            () => snapshots.IsInstalling ? 1 : 0);
        yield return MetricFamily.Gauges(
            "etcd_debugging_server_alarms",
            "One series with the value 1 for each active alarm, with its type and the member that it names.",
            (writer, name) =>
            {
                foreach (AlarmMember alarm in stateMachine.Alarms.Get(AlarmType.None))
                {
                    writer.Sample(name, $"alarm_type=\"{alarm.Alarm.ToString().ToUpperInvariant()}\",server_id=\"{alarm.MemberID.ToString("x", CultureInfo.InvariantCulture)}\"", 1);
                }
            });
    }

    private IEnumerable<MetricFamily> Leases()
    {
        yield return MetricFamily.Counter(
            "etcd_debugging_lease_granted_total",
            "Lease grants that this process has applied.",
            () => meters.LeaseTtl.Cumulated()[^1]);
        yield return MetricFamily.Counter(
            "etcd_debugging_lease_revoked_total",
            "Lease revocations that this process has applied, including those after an expiry.",
            meters.LeasesRevoked);
        yield return MetricFamily.Counter(
            "etcd_debugging_lease_renewed_total",
            "Keep-alive requests for which this member, as the leader, has restarted a lease's time.",
            leases.Renewals);
        yield return MetricFamily.Counter(
            "etcd_debugging_server_lease_expired_total",
            "Leases that this member, as the leader, has revoked because their time had run out.",
            meters.LeasesExpired);
        yield return MetricFamily.OfHistogram(
            "etcd_debugging_lease_ttl_total",
            "Time to live of each lease grant that this process has applied, in seconds.",
            meters.LeaseTtl);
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
            "Unix time of the newest scheduled backup known to this member; 0 for none.",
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
