using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Api.Hubs;

/// <param name="MemberId">ID of the member that reports the event, in hexadecimal.</param>
/// <param name="Kind">Name of a <see cref="ClusterEventKind"/>.</param>
/// <param name="OtherMemberId">ID of the other member of the event, in hexadecimal; null for none.</param>
/// <param name="Epoch">Identifies a start of the member. The sequence numbers restart with each start.</param>
/// <param name="Reason">Name of a <see cref="ClusterEventReason"/>; null for none.</param>
/// <param name="ReasonMemberId">ID of the member that the reason refers to, in hexadecimal; null for none.</param>
/// <param name="IsPreVote">Whether the event belongs to a pre-vote.</param>
/// <param name="DurationMs">For campaigns: the time without a message from a leader, in milliseconds.</param>
internal sealed record EventMessage(
    long Sequence,
    string MemberId,
    DateTimeOffset At,
    ulong Term,
    string Kind,
    string? OtherMemberId,
    string Text,
    long Epoch,
    string? Reason,
    string? ReasonMemberId,
    bool IsPreVote,
    double DurationMs)
{
    public static EventMessage Of(ClusterEvent item) => new(
        item.Sequence,
        item.MemberId.ToString("x"),
        item.At,
        item.Term,
        item.Kind.ToString(),
        Hex(item.OtherMemberId),
        item.Text,
        item.Epoch,
        item.Reason == ClusterEventReason.None ? null : item.Reason.ToString(),
        Hex(item.ReasonMemberId),
        item.IsPreVote,
        item.Duration.TotalMilliseconds);

    private static string? Hex(ulong memberId) => memberId == 0 ? null : memberId.ToString("x");
}

/// <summary>Metrics of one member. Latencies are in milliseconds, measured over the last seconds.</summary>
/// <param name="MemberId">ID of the member in hexadecimal.</param>
/// <param name="LeaderId">ID of the leader in hexadecimal; null if unknown.</param>
/// <param name="Wal">Null if the member has never answered.</param>
internal sealed record MemberMetrics(
    string MemberId,
    string Name,
    bool Reachable,
    bool IsLearner,
    DateTimeOffset ObservedAt,
    string Role,
    ulong Term,
    string? LeaderId,
    ulong CommitIndex,
    ulong AppliedIndex,
    long Revision,
    long KeyCount,
    long WatcherCount,
    long SizeBytes,
    long QuotaBytes,
    double PutsPerSecond,
    double RangesPerSecond,
    double WatchEventsPerSecond,
    double PutP99Ms,
    double RangeP99Ms,
    double SyncP50Ms,
    double SyncP99Ms,
    int ActiveSegments,
    long LogBytes,
    long ResidentBytes,
    double CpuPercent,
    WalMetrics? Wal)
{
    public static MemberMetrics Of(MemberView member) => new(
        member.MemberId.ToString("x"),
        member.Name,
        member.Reachable,
        member.IsLearner,
        member.ObservedAt,
        member.Raft.Role,
        member.Raft.Term,
        member.Raft.LeaderId == 0 ? null : member.Raft.LeaderId.ToString("x"),
        member.Raft.CommitIndex,
        member.Raft.AppliedIndex,
        member.Store.Revision,
        member.Store.KeyCount,
        member.Store.WatcherCount,
        member.Store.SizeBytes,
        member.Store.QuotaBytes,
        member.Traffic.PutsPerSecond,
        member.Traffic.RangesPerSecond,
        member.Traffic.WatchEventsPerSecond,
        member.Traffic.PutLatency.P99.TotalMilliseconds,
        member.Traffic.RangeLatency.P99.TotalMilliseconds,
        SyncLatencyOf(member.Storage).P50.TotalMilliseconds,
        SyncLatencyOf(member.Storage).P99.TotalMilliseconds,
        member.Storage.ActiveSegments,
        member.Storage.LogBytes,
        member.Traffic.ResidentBytes,
        member.Traffic.CpuPercent,
        WalMetrics.Of(member));

    /// <summary>An idle member has no recent sync. Programs would take a zero for a fast disk.</summary>
    private static LatencyView SyncLatencyOf(StorageView storage) => storage.RecentSyncCount > 0 ? storage.RecentSyncLatency : storage.SyncLatency;
}
