using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Storage;

/// <summary>The words of the picture of the WALs, which its table and the rows of the members repeat.</summary>
public static class WalText
{
    public const string NotReported = "not reported";

    /// <summary>A sync that has run for this long is named, because the quantiles have only those that have ended.</summary>
    private static readonly TimeSpan LongSync = TimeSpan.FromSeconds(1);

    public static string Files(WalLane lane)
    {
        StorageView storage = lane.Member.Storage;
        string segments = Units.Plural(storage.ActiveSegments, "segment", "segments");
        return lane.Wal?.Segments switch
        {
            null or [] => segments,
            [var only] => $"{Units.Bytes(storage.LogBytes)} in {segments}, {Units.Bytes(only.UsedBytes)} used",
            [.., var newest] => $"{Units.Bytes(storage.LogBytes)} in {segments}, {Units.Bytes(newest.UsedBytes)} used in the newest",
        };
    }

    public static string Snapshot(WalLane lane) => lane switch
    {
        { TakingIndex: { } index } => $"Taking a snapshot at entry {Units.Ordinal(index)}…",
        { SnapshotIndex: 0 } => "No snapshot yet",
        _ => $"Snapshot at entry {Units.Ordinal(lane.SnapshotIndex)}",
    };

    /// <summary>The size and the time of the last snapshot; empty if the member has no snapshot.</summary>
    public static string SnapshotDetails(WalLane lane)
    {
        if (lane.SnapshotIndex == 0)
        {
            return "";
        }

        StorageView storage = lane.Member.Storage;
        string size = lane.Wal?.Snapshot is { } snapshot ? $"{Units.Bytes(snapshot.Bytes)}, " : "";
        string verb = lane.Wal?.Snapshot switch
        {
            null => "saved",
            { IsReceived: true } => "installed",
            _ => "taken",
        };
        return storage is { LastCheckpointAt: { } at, LastCheckpointDuration: { } took }
            ? $"{size}{verb} in {Units.Span(took)}, {Ago(lane.Now - at)}"
            : $"{size}saved before the member started";
    }

    public static string EntriesSince(WalLane lane) =>
        Units.Plural((long)lane.EntriesSinceSnapshot, "entry", "entries") + (lane.SnapshotIndex == 0 ? "" : " since");

    /// <summary>That a lost member is behind, and how far a cut-off one is, because its bar may lie outside the axis. For others, when the next snapshot comes.</summary>
    public static string Outlook(WalLane lane) => lane switch
    {
        { Member.Reachable: false, Behind: > 0 } => "behind the leader",
        { Member.Raft.LeaderId: 0, Behind: > 0 and { } behind } => $"{Units.Plural((long)behind, "entry", "entries")} behind the leader",
        { Member.Reachable: true, Wal: { TakingIndex: null } wal } => NextSnapshot(wal, lane.Now),
        _ => "",
    };

    private static string NextSnapshot(WalView wal, DateTimeOffset now)
    {
        if (wal.DueAt is not { } dueAt)
        {
            return "next snapshot after a write";
        }

        // The limits of entries and bytes are named only when one of them is near enough to come first.
        double ofEntries = wal.DueEntries > 0 ? (double)wal.EntriesSinceSnapshot / wal.DueEntries : 0;
        double ofBytes = wal.DueBytes > 0 ? (double)wal.BytesSinceSnapshot / wal.DueBytes : 0;
        string limit = Math.Max(ofEntries, ofBytes) < 0.25 ? ""
            : ofEntries > ofBytes ? $", or {Units.Plural(wal.DueEntries, "entry", "entries")} after the last"
            : $", or {Units.Bytes(wal.DueBytes)} after the last";
        TimeSpan left = dueAt - now;
        return left.TotalSeconds < 1 ? "next snapshot is due" : $"next snapshot in {Units.Duration(left)}{limit}";
    }

    public static string Positions(WalLane lane)
    {
        RaftView raft = lane.Member.Raft;
        (string committed, string applied) = (Units.Ordinal(raft.CommitIndex), Units.Ordinal(raft.AppliedIndex));
        return lane.SyncedIndex is { } synced
            ? $"synced {Units.Ordinal(synced)} · committed {committed} · applied {applied}"
            : $"committed {committed} · applied {applied}";
    }

    /// <summary>The state of a transfer. It has no figure that changes, so that a screen reader announces it once.</summary>
    public static string Transfer(IncomingTransfer transfer)
    {
        string snapshot = $"snapshot at entry {Units.Ordinal(transfer.Snapshot.Index)} from {MemberNames.Of(transfer.Sender)}";
        return transfer.State switch
        {
            TransferState.Sending => $"Receiving the {snapshot}",
            TransferState.Installing => $"Installing the {snapshot}",
            TransferState.Installed => $"Received the {snapshot}",
            TransferState.Failed => $"The transfer of the {snapshot} has failed",
            _ => $"The {snapshot} was on its way when the sender was last seen",
        };
    }

    public static string TransferDetails(IncomingTransfer transfer, DateTimeOffset now)
    {
        TransferView snapshot = transfer.Snapshot;
        string progress = $"{Units.Bytes(snapshot.SentBytes)} of {Units.Bytes(snapshot.Bytes)}";
        if (snapshot.Duration is not { } took)
        {
            return snapshot.Bytes > 0 ? progress : "size not known yet";
        }

        string ago = Ago(now - snapshot.StartedAt - took);
        return transfer.State == TransferState.Installed
            ? $"{Units.Bytes(snapshot.Bytes)} in {Units.Span(took)}, {ago}"
            : $"{ago}{(snapshot.Bytes > 0 ? $", at {progress}" : "")}: {snapshot.Failure}";
    }

    /// <summary>The line below the median of the recent syncs.</summary>
    public static string SyncDetails(StorageView storage) => storage switch
    {
        _ when storage.RunningSync >= LongSync => $"one has been running for {Units.Span(storage.RunningSync)}",
        { RecentSyncCount: 0 } => "no recent sync",
        _ => $"p99 {Units.Latency(storage.RecentSyncLatency.P99)}, max {Units.Latency(storage.RecentSyncLatency.Max)}",
    };

    /// <summary>The recent syncs in a few words, for a line without a label.</summary>
    public static string SyncSummary(StorageView storage) => storage switch
    {
        _ when storage.RunningSync >= LongSync => $"syncing for {Units.Span(storage.RunningSync)}",
        { RecentSyncCount: 0 } => "no recent sync",
        _ => $"sync p99 {Units.Latency(storage.RecentSyncLatency.P99)}",
    };

    private static string Ago(TimeSpan age) => age.TotalSeconds < 1 ? "just now" : Units.Ago(age);
}
