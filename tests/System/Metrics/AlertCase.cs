namespace WebEtcd.SystemTests.Metrics;

/// <summary>An hour in the life of a member, and the alerts of the chart that fire at its end.</summary>
/// <param name="Changes">
/// The series that differ from an idle member's: the beginning of their text, and values for each minute in promtool's notation.
/// </param>
internal sealed record AlertCase(string Name, string[] Alerts, params (string Series, string Values)[] Changes)
{
    public const int MaxBackupAgeSeconds = 26 * 3600;

    private const string Zero = "0x60";
    private const string Rising = "0+60x60";
    private const string HasLeader = "etcd_server_has_leader";
    private const string InUse = "etcd_mvcc_db_total_size_in_use_in_bytes";
    private const string Quota = "etcd_server_quota_backend_bytes";
    private const string Syncs = "etcd_disk_wal_fsync_duration_seconds";
    private const string Batches = "etcd_disk_backend_commit_duration_seconds";
    private const string Pings = "etcd_network_peer_round_trip_time_seconds";
    private const string Pending = "etcd_server_proposals_pending";
    private const string Failed = "etcd_server_proposals_failed_total";
    private const string Committed = "etcd_server_proposals_committed_total";
    private const string Applied = "etcd_server_proposals_applied_total";
    private const string Leaders = "etcd_server_leader_changes_seen_total";
    private const string Started = "process_start_time_seconds";
    private const string Links = "etcd_network_active_peers";
    private const string LastBackup = "webetcd_backup_last_success_timestamp_seconds";
    private const string Unsaved = "webetcd_backup_unsaved_seconds";

    public static IReadOnlyList<AlertCase> All =>
    [
        new("idle", []),
        new("busy", [], (Pending, "9x60"), (Syncs, Rising), (Batches, Rising), (Pings, Rising), (Committed, "5+60x60"), (Applied, Rising)),
        new("full in 229 minutes", ["EtcdExcessiveDatabaseGrowth"], (Quota, "289x60"), (InUse, "0+1x60")),
        new("full in 250 minutes", [], (Quota, "310x60"), (InUse, "0+1x60")),
        new("shrinking", [], (Quota, "100x60"), (InUse, "90-1x60")),
        new("nearly full", ["EtcdDatabaseQuotaLowSpace"], (Quota, "100x60"), (InUse, "96x60")),
        new("larger on disk than the quota", [], (Quota, "100x60"), (InUse, "94x60")),
        new("no quota", [], (Quota, Zero), (InUse, Rising)),
        new("hanging sync", ["EtcdHighFsyncDurations"], (Pending, "1x60")),
        new("slow syncs", ["EtcdHighFsyncDurations"], (Syncs, Rising)) { LatencySeconds = 0.6 },
        new("hanging apply", ["EtcdHighCommitDurations"], (Committed, Rising), (Applied, Zero)),
        new("slow apply", ["EtcdHighCommitDurations"], (Batches, Rising)) { LatencySeconds = 0.3 },
        new("cut link", ["EtcdMemberCommunicationSlow"], (Links, Zero)),
        new("slow link", ["EtcdMemberCommunicationSlow"], (Pings, Rising)) { LatencySeconds = 0.2 },
        new("cut off", ["EtcdNoLeader", "EtcdMembersDown"], (HasLeader, Zero), (Links, Zero), (Pending, "9x60"), (Failed, "0+600x60")),
        new("leader lost a minute ago", ["EtcdNoLeader"], (HasLeader, "1x58 0 0")),
        new("leader found only at times", ["EtcdNoLeader"], (HasLeader, "1x51 0 0 1 0 0 1 0 0 1")),
        new("leader found for good", [], (HasLeader, "1x54 0 0 0 0 1 1")),
        new("one election", [], (HasLeader, "1x58 0 1")),
        new("many elections", ["EtcdHighNumberOfLeaderChanges"], (Leaders, "0+1x60"), (Started, Zero)),
        new("rolling update", [], (Leaders, "0x48 1 2 3 4 5x7"), (Started, "0x48 2900x11")),
        new("learner", ["EtcdLearnerNotPromoted"], ("etcd_server_is_learner", "1x60")),
        new("pod deleted", ["EtcdMembersDown", "EtcdInsufficientMembers"], ("up", "1 stale"), (HasLeader, "1 stale")),
        new("overload", ["EtcdHighNumberOfFailedProposals"], (Failed, "0+360x60")),
        new("6% refused", ["EtcdHighNumberOfFailedGRPCRequests"], (Calls("OK"), "0+94x60"), (Calls("ResourceExhausted"), "0+6x60")),
        new("4% refused", [], (Calls("OK"), "0+96x60"), (Calls("Unavailable"), "0+4x60")),
        new("mistakes of clients", [], (Calls("Canceled"), Rising), (Calls("OutOfRange"), Rising), (Calls("PermissionDenied"), Rising)),

        // The clock of promtool starts at 0, so earlier backups have negative times.
        new("backup overdue for 61 minutes", ["EtcdBackupTooOld"], (LastBackup, $"-{MaxBackupAgeSeconds + 60}x60")),
        new("backup overdue for 50 minutes", [], (LastBackup, $"-{MaxBackupAgeSeconds - 600}x60")),
        new("overdue backup taken", [], (LastBackup, $"-{MaxBackupAgeSeconds + 60}x58 3500 3500")),
        new("changes not saved", ["EtcdContinuousBackupBehind"], (Unsaved, Rising)),
        new("changes saved within a minute", [], (Unsaved, "60x60")),
        new("changes unsaved for three minutes", [], (Unsaved, "0x57 61 121 181")),
        new("changes saved again", [], (Unsaved, "0+60x58 0 0")),
    ];

    /// <summary>The time of each operation in the changed histograms.</summary>
    public double LatencySeconds { get; init; } = 0.1;

    public string ValuesOf(MetricSample sample)
    {
        bool isFasterBucket = double.TryParse(sample.Labels.GetValueOrDefault("le"), out double bound) && bound < LatencySeconds;
        return ChangeOf(sample) is { } changed && !isFasterBucket ? changed : $"{sample.Value}x60";
    }

    public string? ChangeOf(MetricSample sample) =>
        Changes.FirstOrDefault(change => sample.Series.StartsWith(change.Series, StringComparison.Ordinal)).Values;

    private static string Calls(string code) => $"grpc_server_handled_total{{grpc_code=\"{code}\"";
}
