namespace WebEtcd.Node.Tests.Options;

/// <summary>
/// For each server flag, the tests that fail if the flag is ignored where it takes effect. Each gives a value other than the default to a
/// node that is assembled from its command line. <see cref="FlagMatrixTests"/> checks this table.
/// </summary>
internal static class FlagMatrix
{
    private const string Member = "System/FlagEffects/MemberFlagTests.";
    private const string Raft = "System/FlagEffects/RaftFlagTests.";
    private const string Storage = "System/FlagEffects/StorageFlagTests.";
    private const string Limits = "System/FlagEffects/LimitFlagTests.";
    private const string Http2 = "System/FlagEffects/Http2FlagTests.";
    private const string Logs = "System/FlagEffects/LogFlagTests.";
    private const string Access = "System/FlagEffects/AccessFlagTests.";
    private const string ClientTls = "System/FlagEffects/ClientTlsFlagTests.";
    private const string PeerTls = "System/FlagEffects/PeerTlsFlagTests.";
    private const string SharedTls = "System/FlagEffects/SharedTlsFlagTests.";
    private const string Monitoring = "System/FlagEffects/MonitoringFlagTests.";
    private const string Dashboard = "System/FlagEffects/DashboardFlagTests.";
    private const string Follow = "System/FlagEffects/FollowFlagTests.";
    private const string InProcess = "Node.Tests/Options/FlagEffectTests.";

    public static readonly FlagRow[] Rows =
    [
        // Member
        new("name", Member + "A_member_has_its_name_directory_and_URLs"),
        new("listen-client-urls", Member + "A_member_has_its_name_directory_and_URLs"),
        new(
            "listen-client-http-urls",
            Member + "A_member_has_its_name_directory_and_URLs",
            "System/Tls/HealthOnlyPortTests.It_serves_keys_only_while_authentication_protects_them"),
        new("advertise-client-urls", Member + "A_member_has_its_name_directory_and_URLs"),
        new("listen-peer-urls", Member + "A_member_has_its_name_directory_and_URLs"),
        new("initial-advertise-peer-urls", Member + "A_member_has_its_name_directory_and_URLs"),
        new(
            "enable-grpc-gateway",
            Member + "Without_the_gateway_the_other_APIs_still_serve",
            "System/Tls/HealthOnlyPortTests.It_serves_keys_only_while_authentication_protects_them"),

        // Cluster
        new(
            "cluster-name",
            Monitoring + "A_notification_has_the_given_format_and_the_name_of_the_cluster",
            Dashboard + "Pages_the_sign_in_form_and_the_view_have_the_name_and_colour_of_the_cluster"),
        new("cluster-color", Dashboard + "Pages_the_sign_in_form_and_the_view_have_the_name_and_colour_of_the_cluster"),
        new("initial-cluster", Member + "Two_members_bootstrap_and_one_forces_a_cluster_of_its_own"),
        new(
            "initial-cluster-state",
            Member + "An_added_member_joins_the_existing_cluster_and_learners_have_their_limit",
            Member + "A_member_that_may_only_join_bootstraps_no_cluster"),
        new(
            "initial-cluster-token",
            Member + "The_token_decides_the_cluster_ID",
            Member + "Members_with_different_tokens_do_not_join_each_other"),
        new("strict-reconfig-check", Member + "Only_the_strict_check_refuses_changes_that_endanger_the_quorum"),
        new("force-new-cluster", Member + "Two_members_bootstrap_and_one_forces_a_cluster_of_its_own"),
        new("max-learners", Member + "An_added_member_joins_the_existing_cluster_and_learners_have_their_limit"),
        new("feature-gates", Member + "A_feature_gate_with_another_value_gets_a_warning"),
        new("join", Member + "Members_find_each_other_and_reach_the_given_size"),
        new("cluster-size", Member + "Members_find_each_other_and_reach_the_given_size"),

        // Consensus
        new("heartbeat-interval", Raft + "A_sole_voter_waits_for_its_election_timeout_in_ticks_and_campaigns_without_a_poll"),
        new("election-timeout", Raft + "A_sole_voter_waits_for_its_election_timeout_in_ticks_and_campaigns_without_a_poll"),
        new("pre-vote", Raft + "A_sole_voter_waits_for_its_election_timeout_in_ticks_and_campaigns_without_a_poll"),
        new("initial-election-tick-advance", Raft + "A_sole_voter_waits_for_its_election_timeout_in_ticks_and_campaigns_without_a_poll"),
        new("slow-disk-handover", Raft + "A_distant_leader_stays_because_handovers_are_off"),
        new(
            "auto-leader-moves",
            Raft + "A_distant_leader_stays_because_handovers_are_off",
            "System/Faults/LeaderMoveTests.Without_automatic_moves_that_leader_stays_and_doctor_names_it"),

        // Storage
        new("data-dir", Member + "A_member_has_its_name_directory_and_URLs"),
        new("wal-dir", Storage + "The_WAL_has_its_own_directory_and_the_data_a_marker_against_etcd"),
        new("verify-every", Storage + "Scrubs_repeat_at_their_interval"),
        new("snapshot-count", Storage + "Snapshots_follow_the_count_of_entries_and_keep_some_for_followers"),
        new("snapshot-catchup-entries", Storage + "Snapshots_follow_the_count_of_entries_and_keep_some_for_followers"),
        new("quota-backend-bytes", Storage + "The_quota_refuses_writes"),
        new("auto-compaction-mode", InProcess + "Compaction_by_revision_keeps_the_given_number"),
        new(
            "auto-compaction-retention",
            Storage + "The_history_is_compacted_after_its_retention",
            InProcess + "Compaction_by_revision_keeps_the_given_number"),

        // Backups
        new(
            "backup-schedule",
            Storage + "A_scheduled_backup_goes_encrypted_to_the_bucket_in_its_region",
            "System/Backups/ScheduledBackupTests.Each_start_finds_the_next_backup_from_the_existing_files"),
        new("backup-continuous", "System/Backups/ContinuousBackupTests.A_member_that_does_not_lead_fills_a_directory_of_its_own"),
        new(
            "backup-dir",
            Storage + "A_scheduled_backup_goes_encrypted_to_the_bucket_in_its_region",
            "System/Backups/ScheduledBackupTests.Each_start_finds_the_next_backup_from_the_existing_files"),
        new("backup-keep", "System/Backups/ScheduledBackupTests.Each_start_finds_the_next_backup_from_the_existing_files"),
        new("backup-key-file", Storage + "A_scheduled_backup_goes_encrypted_to_the_bucket_in_its_region"),
        new("backup-s3-endpoint", Storage + "A_scheduled_backup_goes_encrypted_to_the_bucket_in_its_region"),
        new("backup-s3-region", Storage + "A_scheduled_backup_goes_encrypted_to_the_bucket_in_its_region"),

        // Limits
        new(
            "max-txn-ops",
            Limits + "Each_API_takes_a_transaction_up_to_the_limit_of_operations",
            Follow + "A_read_only_standby_refuses_a_takeover_and_names_its_lower_limits"),
        new(
            "max-request-bytes",
            Limits + "Each_API_takes_a_request_up_to_a_raised_limit",
            Limits + "Each_API_refuses_a_request_above_a_lowered_limit_and_bulk_operations_take_smaller_steps",
            Follow + "A_read_only_standby_refuses_a_takeover_and_names_its_lower_limits"),
        new("memory-limit", Limits + "The_heap_and_its_shares_fit_into_the_memory_limit"),
        new("max-concurrent-streams", Http2 + "A_connection_gets_the_limit_of_streams"),
        new("grpc-keepalive-interval", Http2 + "A_silent_client_is_pinged_after_the_interval"),
        new("grpc-keepalive-timeout", Http2 + "A_client_that_answers_no_ping_is_closed_after_the_timeout"),
        new("watch-progress-notify-interval", Limits + "An_idle_watcher_gets_progress_notifications"),

        // Logging
        new("log-level", Logs + "The_log_has_its_level_and_format_in_each_output"),
        new("log-format", Logs + "The_log_has_its_level_and_format_in_each_output"),
        new("log-outputs", Logs + "The_log_has_its_level_and_format_in_each_output"),

        // Audit log
        new("audit-log", Logs + "The_audit_log_has_writes_and_reads_through_each_API"),
        new("audit-log-reads", Logs + "The_audit_log_has_writes_and_reads_through_each_API"),
        new("audit-log-max-size", Logs + "The_audit_log_is_rotated_at_its_size_and_keeps_its_number_of_files"),
        new("audit-log-max-files", Logs + "The_audit_log_is_rotated_at_its_size_and_keeps_its_number_of_files"),

        // Security
        new("origin-addresses", Logs + "No_address_is_kept_with_a_change_a_token_or_a_line_of_the_audit_log"),
        new(
            "cors",
            Access + "Only_pages_of_a_listed_origin_may_call_the_APIs_and_the_hub",
            Access + "A_member_that_waits_to_join_has_the_same_rules"),
        new(
            "host-whitelist",
            Access + "Only_listed_hosts_are_served",
            Access + "A_member_that_waits_to_join_has_the_same_rules"),
        new("root-password-file", Access + "Root_gets_its_password_with_the_given_cost_and_a_signed_token"),
        new("auth-token", Access + "Root_gets_its_password_with_the_given_cost_and_a_signed_token"),
        new("auth-token-ttl", InProcess + "An_unused_login_expires_after_the_given_time"),
        new("bcrypt-cost", Access + "Root_gets_its_password_with_the_given_cost_and_a_signed_token"),
        new("allow-insecure-listen", Access + "Open_ports_are_refused_unless_they_are_allowed"),

        // TLS
        new(
            "tls-secret-file",
            SharedTls + "The_secret_file_issues_certificates_with_the_given_names_and_lifetime",
            "System/Tls/SecretAuthenticationTests.A_node_serves_other_machines_only_with_authentication"),
        new("tls-extra-names", SharedTls + "The_secret_file_issues_certificates_with_the_given_names_and_lifetime"),
        new("tls-certificate-lifetime", SharedTls + "The_secret_file_issues_certificates_with_the_given_names_and_lifetime"),
        new("cert-file", ClientTls + "The_ports_show_their_certificate_and_accept_only_unrevoked_ones_of_the_CA"),
        new("key-file", ClientTls + "The_ports_show_their_certificate_and_accept_only_unrevoked_ones_of_the_CA"),
        new("trusted-ca-file", ClientTls + "The_ports_show_their_certificate_and_accept_only_unrevoked_ones_of_the_CA"),
        new(
            "client-cert-auth",
            ClientTls + "Certificates_from_a_secret_file_can_be_required",
            ClientTls + "A_required_certificate_names_the_user"),
        new("auto-tls", SharedTls + "Each_place_shows_a_generated_certificate_with_the_given_validity"),
        new(
            "client-crl-file",
            ClientTls + "The_ports_show_their_certificate_and_accept_only_unrevoked_ones_of_the_CA",
            "System/Tls/WithdrawalTests.A_revocation_list_closes_the_open_connections_of_its_certificates"),
        new(
            "peer-cert-file",
            PeerTls + "Both_directions_show_the_certificate_and_accept_only_unrevoked_ones_of_the_CA_for_their_address",
            PeerTls + "A_cluster_grows_to_three_members_with_the_certificates_and_flags_of_kubeadm"),
        new(
            "peer-key-file",
            PeerTls + "Both_directions_show_the_certificate_and_accept_only_unrevoked_ones_of_the_CA_for_their_address",
            PeerTls + "A_cluster_grows_to_three_members_with_the_certificates_and_flags_of_kubeadm"),
        new(
            "peer-trusted-ca-file",
            PeerTls + "Both_directions_show_the_certificate_and_accept_only_unrevoked_ones_of_the_CA_for_their_address",
            PeerTls + "A_cluster_grows_to_three_members_with_the_certificates_and_flags_of_kubeadm"),
        new("peer-client-cert-auth", ClientTls + "Certificates_from_a_secret_file_can_be_required"),
        new("peer-auto-tls", SharedTls + "Each_place_shows_a_generated_certificate_with_the_given_validity"),
        new("peer-crl-file", PeerTls + "Both_directions_show_the_certificate_and_accept_only_unrevoked_ones_of_the_CA_for_their_address"),
        new("client-cert-allowed-cn", ClientTls + "The_ports_accept_only_listed_names"),
        new("client-cert-allowed-hostname", ClientTls + "The_ports_accept_only_listed_names"),
        new("client-cert-file", ClientTls + "The_certificate_of_the_gateway_must_match_its_key"),
        new("client-key-file", ClientTls + "The_certificate_of_the_gateway_must_match_its_key"),
        new("peer-cert-allowed-cn", PeerTls + "The_port_accepts_only_listed_names"),
        new("peer-cert-allowed-hostname", PeerTls + "The_port_accepts_only_listed_names"),
        new("peer-client-cert-file", PeerTls + "Connections_to_other_members_show_a_certificate_of_their_own"),
        new("peer-client-key-file", PeerTls + "Connections_to_other_members_show_a_certificate_of_their_own"),
        new("experimental-peer-skip-client-san-verification", PeerTls + "The_port_can_accept_a_certificate_for_another_address"),
        new("self-signed-cert-validity", SharedTls + "Each_place_shows_a_generated_certificate_with_the_given_validity"),
        new("tls-min-version", SharedTls + "Each_place_allows_only_the_chosen_versions"),
        new("tls-max-version", SharedTls + "Each_place_allows_only_the_chosen_versions"),
        new("cipher-suites", SharedTls + "Each_place_allows_only_the_listed_cipher_suites"),

        // Monitoring
        new("metrics", Monitoring + "Extensive_metrics_are_served_at_a_port_that_serves_no_keys"),
        new("experimental-warning-apply-duration", Monitoring + "Requests_count_as_slow_from_the_given_durations"),
        new("experimental-warning-unary-request-duration", Monitoring + "Requests_count_as_slow_from_the_given_durations"),
        new("notify-url", Monitoring + "A_notification_has_the_given_format_and_the_name_of_the_cluster"),
        new("notify-format", Monitoring + "A_notification_has_the_given_format_and_the_name_of_the_cluster"),
        new("listen-metrics-urls", Monitoring + "Extensive_metrics_are_served_at_a_port_that_serves_no_keys"),

        // Dashboard
        new(
            "dashboard",
            Dashboard + "A_read_only_dashboard_says_so_and_masks_values_that_the_APIs_return",
            "System/Browser/Journeys/AdministrationJourneyTests.A_read_only_dashboard_changes_nothing_and_masked_values_are_not_shown",
            Dashboard + "Pages_and_their_archive_can_be_turned_off"),
        new(
            "history-size",
            Dashboard + "Pages_and_their_archive_can_be_turned_off",
            InProcess + "The_archive_stays_within_the_given_size"),
        new(
            "ui-mask-prefix",
            Dashboard + "A_read_only_dashboard_says_so_and_masks_values_that_the_APIs_return",
            "System/Browser/Journeys/AdministrationJourneyTests.A_read_only_dashboard_changes_nothing_and_masked_values_are_not_shown"),

        // Proxies
        new(
            "trusted-proxies",
            Access + "Only_a_trusted_proxy_names_the_client_and_the_dashboard_has_its_base_path",
            Access + "A_member_that_waits_to_join_has_the_same_rules"),
        new(
            "ui-base-path",
            Access + "Only_a_trusted_proxy_names_the_client_and_the_dashboard_has_its_base_path",
            Access + "A_member_that_waits_to_join_has_the_same_rules"),

        // Following another cluster
        new("follow", Follow + "A_standby_reads_a_source_that_needs_a_certificate_and_a_login"),
        new("follow-forward-writes", "System/Following/TakeOverTests.A_WebEtcd_cluster_follows_another_forwards_writes_and_can_go_back"),
        new(
            "follow-read-only",
            Follow + "A_read_only_standby_refuses_a_takeover_and_names_its_lower_limits",
            Follow + "A_read_only_standby_does_not_fence_its_source_after_an_earlier_takeover"),
        new("follow-compare-interval", Follow + "A_standby_without_an_interval_compares_no_histories"),
        new("follow-user", Follow + "A_standby_reads_a_source_that_needs_a_certificate_and_a_login"),
        new("follow-password-file", Follow + "A_standby_reads_a_source_that_needs_a_certificate_and_a_login"),
        new("follow-trusted-ca-file", Follow + "A_standby_reads_a_source_that_needs_a_certificate_and_a_login"),
        new("follow-cert-file", Follow + "A_standby_reads_a_source_that_needs_a_certificate_and_a_login"),
        new("follow-key-file", Follow + "A_standby_reads_a_source_that_needs_a_certificate_and_a_login"),

        // Distributed tracing
        new("enable-distributed-tracing", Monitoring + "The_collector_gets_a_span_of_each_API_with_the_given_names"),
        new("distributed-tracing-address", Monitoring + "The_collector_gets_a_span_of_each_API_with_the_given_names"),
        new("distributed-tracing-service-name", Monitoring + "The_collector_gets_a_span_of_each_API_with_the_given_names"),
        new("distributed-tracing-instance-id", Monitoring + "The_collector_gets_a_span_of_each_API_with_the_given_names"),
        new("distributed-tracing-sampling-rate", Monitoring + "The_collector_gets_a_span_of_each_API_with_the_given_names"),
    ];
}

/// <param name="Tests">Each as the path of its file below <c>tests</c> without the ending, a dot, and the method.</param>
internal sealed record FlagRow(string Flag, params string[] Tests)
{
    /// <summary>Why the flag has no effect that a test could see; null if it has tests.</summary>
    public string? Reason { get; init; }
}
