# Rules for Prometheus. templates/monitoring.yaml fills in MEMBERS (the labels of this cluster), SIZE and BACKUP_AGE.
# Most names and thresholds, and the plain queries of these thresholds, come from etcd's
# monitoring mixin. Copyright The etcd Authors, Apache License 2.0. See NOTICE.
cluster:
  # The store fills. Only the bytes in use count for the quota, and a quota of 0 is no limit.
  - alert: EtcdExcessiveDatabaseGrowth
    expr: >-
      ((etcd_server_quota_backend_bytes{MEMBERS} > 0) - etcd_mvcc_db_total_size_in_use_in_bytes{MEMBERS})
      / (deriv(etcd_mvcc_db_total_size_in_use_in_bytes{MEMBERS}[4h]) > 0) < 4 * 3600
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The store of {{ $labels.pod }} will reach its quota within four hours. The Busiest page shows the writers."
  - alert: EtcdDatabaseQuotaLowSpace
    expr: etcd_mvcc_db_total_size_in_use_in_bytes{MEMBERS} > 0.95 * (etcd_server_quota_backend_bytes{MEMBERS} > 0)
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "The store of {{ $labels.pod }} is at 95% of its quota, beyond which writes are refused."

  # A disk hangs, or is slow. A histogram counts only work that has ended, so a hang shows as waiting work without progress.
  - alert: EtcdHighFsyncDurations
    expr: >-
      (etcd_server_proposals_pending{MEMBERS} > 0
        and etcd_server_has_leader{MEMBERS} == 1
        and changes(etcd_disk_wal_fsync_duration_seconds_count{MEMBERS}[5m]) == 0)
      or histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{MEMBERS}[5m])) > 0.5
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The disk of {{ $labels.pod }} takes more than 500 ms for a sync, or finishes none while writes wait."
  - alert: EtcdHighCommitDurations
    expr: >-
      (etcd_server_proposals_committed_total{MEMBERS} > etcd_server_proposals_applied_total{MEMBERS}
        and changes(etcd_server_proposals_applied_total{MEMBERS}[5m]) == 0)
      or histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{MEMBERS}[5m])) > 0.25
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} takes more than 250 ms to apply a batch of writes, or has stopped applying them."

  # A link is cut, or is slow. A cut between two followers has no other symptom until one of them must lead.
  - alert: EtcdMemberCommunicationSlow
    expr: >-
      (etcd_network_active_peers{MEMBERS} == 0 and on () sum(etcd_server_has_leader{MEMBERS}) >= SIZE)
      or histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{MEMBERS}[5m])) > 0.15
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} cannot reach another running member, or its round trips take more than 150 ms."

  # A member loses its leader. One whose disk stalls again and again finds it in between, so repeated losses count too.
  - alert: EtcdNoLeader
    expr: >-
      etcd_server_has_leader{MEMBERS} == 0
      or (avg_over_time(etcd_server_has_leader{MEMBERS}[5m]) < 0.5 and changes(etcd_server_has_leader{MEMBERS}[5m]) > 2)
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.pod }} has no leader, or had none for most of five minutes. Run 'webetcd doctor'."
  # In a rolling update, each leader that stops hands over on purpose. So pods that have just started are left out.
  - alert: EtcdHighNumberOfLeaderChanges
    expr: >-
      increase(etcd_server_leader_changes_seen_total{MEMBERS}[15m]) >= 4
      unless process_start_time_seconds{MEMBERS} > time() - 15 * 60
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} has seen four or more leaders in 15 minutes. The Cluster page shows why."

  # Pods are missing, or wait to join. A pod that does not exist has no series, so the rules count against the chart's size.
  - alert: EtcdLearnerNotPromoted
    expr: etcd_server_is_learner{MEMBERS} == 1
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} has not caught up, so it has no vote yet."
  - alert: EtcdMembersDown
    expr: (sum(etcd_server_has_leader{MEMBERS}) or vector(0)) < SIZE
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Only {{ $value }} of SIZE members run and have a leader."
  - alert: EtcdInsufficientMembers
    expr: (sum(up{MEMBERS}) or vector(0)) <= SIZE / 2
    for: 3m
    labels: {severity: critical}
    annotations:
      summary: "Too few members run for a quorum, so the cluster accepts no writes."

  # Clients get errors. A member that has had no leader at all is reported by EtcdNoLeader.
  - alert: EtcdHighNumberOfFailedProposals
    expr: >-
      rate(etcd_server_proposals_failed_total{MEMBERS}[15m]) > 5
      unless max_over_time(etcd_server_has_leader{MEMBERS}[15m]) == 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "More than five proposals a second fail at {{ $labels.pod }}."
  # The listed codes are the right answers of a healthy member, also to a wrong request. Every other code is a failure.
  - alert: EtcdHighNumberOfFailedGRPCRequests
    expr: >-
      sum by (namespace, pod) (increase(grpc_server_handled_total{MEMBERS,
        grpc_code!~"OK|Canceled|InvalidArgument|NotFound|AlreadyExists|Aborted|OutOfRange|Unauthenticated|PermissionDenied|Unimplemented"}[5m]))
      > 0.05 * sum by (namespace, pod) (increase(grpc_server_handled_total{MEMBERS}[5m]))
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "More than 5% of the gRPC calls to {{ $labels.pod }} fail."
backups:
  - alert: EtcdBackupTooOld
    expr: time() - max(webetcd_backup_last_success_timestamp_seconds{MEMBERS}) > BACKUP_AGE
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "No member has a recent backup. The Overview page shows the reason."
continuousBackup:
  - alert: EtcdContinuousBackupBehind
    expr: max(webetcd_backup_unsaved_seconds{MEMBERS}) > 60
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "A disaster would lose more than a minute of changes. The Overview page of the leader shows the reason."
