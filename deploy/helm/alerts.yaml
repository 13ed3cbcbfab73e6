# Most rules in this file were adapted from etcd's monitoring mixin.
# Copyright The etcd Authors, Apache License 2.0. See NOTICE.
# Rules for Prometheus. templates/monitoring.yaml fills in MEMBERS (the labels of this cluster), SIZE and BACKUP_AGE.
cluster:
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
  - alert: EtcdNoLeader
    expr: etcd_server_has_leader{MEMBERS} == 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.pod }} has no leader."
  - alert: EtcdLearnerNotPromoted
    expr: etcd_server_is_learner{MEMBERS} == 1
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} has not caught up, so it has no vote yet."
  - alert: EtcdHighNumberOfLeaderChanges
    expr: increase(etcd_server_leader_changes_seen_total{MEMBERS}[15m]) >= 4
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} has seen four or more leaders in 15 minutes. The page Cluster shows why."
  - alert: EtcdHighNumberOfFailedGRPCRequests
    expr: >-
      sum by (namespace, pod) (rate(grpc_server_handled_total{MEMBERS,
        grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
      / sum by (namespace, pod) (rate(grpc_server_handled_total{MEMBERS}[5m])) > 0.05
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "More than 5% of the gRPC calls to {{ $labels.pod }} fail."
  - alert: EtcdMemberCommunicationSlow
    expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{MEMBERS}[5m])) > 0.15
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Round trips from {{ $labels.pod }} to another member take more than 150 ms."
  - alert: EtcdHighNumberOfFailedProposals
    expr: rate(etcd_server_proposals_failed_total{MEMBERS}[15m]) > 5
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "More than five proposals a second fail at {{ $labels.pod }}."
  - alert: EtcdHighFsyncDurations
    expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{MEMBERS}[5m])) > 0.5
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The disk of {{ $labels.pod }} takes more than 500 ms for a sync."
  - alert: EtcdHighCommitDurations
    expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{MEMBERS}[5m])) > 0.25
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.pod }} takes more than 250 ms to apply a batch of writes."
  - alert: EtcdDatabaseQuotaLowSpace
    expr: etcd_mvcc_db_total_size_in_bytes{MEMBERS} / (etcd_server_quota_backend_bytes{MEMBERS} > 0) > 0.95
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "The store of {{ $labels.pod }} is at 95% of its quota, beyond which writes are refused."
  - alert: EtcdExcessiveDatabaseGrowth
    expr: >-
      predict_linear(etcd_mvcc_db_total_size_in_bytes{MEMBERS}[4h], 4 * 3600)
      > (etcd_server_quota_backend_bytes{MEMBERS} > 0)
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The store of {{ $labels.pod }} will reach its quota within four hours. The Busiest page shows the writers."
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
