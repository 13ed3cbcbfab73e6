using WebEtcd.Node.Metrics;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Observation.Metrics;

/// <summary>Metrics of the store: log, checkpoints, compactions and watchers.</summary>
internal static class StoreMetrics
{
    public static IEnumerable<MetricFamily> Families(NodeMeters meters, NodeStorage storage, EtcdStateMachine state, StoreSize size, StateReader reader) =>
        [.. Disk(meters, storage), .. Store(state, size, reader), .. Watches(state), .. Compaction(meters)];

    private static IEnumerable<MetricFamily> Disk(NodeMeters meters, NodeStorage storage)
    {
        yield return MetricFamily.OfHistogram(
            "etcd_disk_wal_fsync_duration_seconds",
            "Time that the disk takes to make a batch of the WAL durable. A sync counts when it ends.",
            meters.WalSync);
        yield return MetricFamily.OfHistogram(
            "etcd_disk_wal_write_duration_seconds",
            "Time to copy a batch into the WAL, before its sync.",
            meters.WalWrite);
        yield return MetricFamily.Gauge(
            "etcd_disk_wal_write_bytes_total",
            "Bytes that this process has appended to the WAL.",
            () => storage.LogWrittenBytes);
        yield return MetricFamily.OfHistogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Time to apply a batch of committed entries to the key index, the revision store and the watchers.",
            meters.Commit);
        yield return MetricFamily.OfHistogram(
            "etcd_debugging_snap_save_total_duration_seconds",
            "Time that this member needs to take a snapshot of its own state.",
            meters.Checkpoint);
        yield return MetricFamily.Gauge(
            "webetcd_disk_verified_timestamp_seconds",
            "Unix time when this member last completed a scrub that found no damage; 0 if it never has.",
            () => storage.Verifier.VerifiedAt?.ToUnixTimeSeconds() ?? 0);
        yield return MetricFamily.Gauge(
            "webetcd_disk_damaged", "Whether this member has found damage in its data (1) or not (0).", () => storage.Verifier.Damage is null ? 0 : 1);
    }

    private static IEnumerable<MetricFamily> Store(EtcdStateMachine state, StoreSize size, StateReader reader)
    {
        MvccCounters counters = state.Kv.Counters;
        yield return MetricFamily.Gauge(
            "etcd_mvcc_db_total_size_in_bytes",
            "Size of the revision store, including obsolete records whose space is not freed yet.",
            () => size.Bytes);
        yield return MetricFamily.Gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "Bytes of keys, their kept history and leases. The quota limits this size.",
            () => size.InUseBytes);
        yield return MetricFamily.OfHistogram(
            "etcd_mvcc_hash_rev_duration_seconds",
            "Time to compute the hash of the history up to a revision.",
            reader.HashDurations);
        yield return MetricFamily.Counter(
            "etcd_mvcc_put_total",
            "Puts that this process has applied, including those in transactions.",
            () => counters.Puts);
        yield return MetricFamily.Counter(
            "etcd_mvcc_delete_total",
            "Delete operations that this process has applied, however many keys each has found.",
            () => counters.Deletes);
        yield return MetricFamily.Counter(
            "etcd_mvcc_range_total",
            "Reads of a key or a range from this member's store.",
            () => counters.Ranges);
        yield return MetricFamily.Counter(
            "etcd_debugging_mvcc_range_total",
            "The value of etcd_mvcc_range_total under its older name.",
            () => counters.Ranges);
        yield return MetricFamily.Counter(
            "etcd_mvcc_txn_total",
            "Applied transactions that have executed more than one operation.",
            () => counters.Txns);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_total_put_size_in_bytes",
            "Bytes of the keys and values in all puts that this process has applied.",
            () => counters.PutBytes);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_keys_total",
            "Keys that exist now. Deleted keys do not count, even while their history is kept.",
            () => state.Kv.RecentKeyCount);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_current_revision",
            "Revision of the newest change of keys that this member has applied.",
            () => state.Kv.CurrentRevision);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_compact_revision",
            "Revision before which the history can no longer be read.",
            () => state.Kv.CompactedRevision);
    }

    private static IEnumerable<MetricFamily> Watches(EtcdStateMachine state)
    {
        yield return MetricFamily.Counter(
            "etcd_debugging_mvcc_events_total",
            "Watch events that this process has passed to the queues of its streams.",
            () => state.Watches.RecentStatistics().EventsSent);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_pending_events_total",
            "Watch events that wait because the queue of their stream is full.",
            () => state.Watches.RecentStatistics().PendingEvents);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_slow_watcher_total",
            "Watchers that are catching up from the history, or whose stream is full.",
            () => state.Watches.RecentStatistics().SlowWatchers);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_watch_stream_total",
            "Open watch streams on this member. One stream can carry many watchers.",
            () => state.Watches.RecentStatistics().Streams);
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_watcher_total",
            "Watchers of a key or a range on this member, in all streams.",
            () => state.Watches.RecentStatistics().Watchers);
    }

    private static IEnumerable<MetricFamily> Compaction(NodeMeters meters)
    {
        yield return MetricFamily.Gauge(
            "etcd_debugging_mvcc_db_compaction_last",
            "When this process last finished a compaction, in seconds since 1970; 0 if it never has.",
            () => meters.LastCompactionUnixSeconds);
        yield return MetricFamily.OfHistogram(
            "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
            "Time to delete the records that a compaction has made obsolete.",
            meters.Compaction);
    }
}
