namespace WebEtcd.Shared.Observation;

/// <summary>
/// Makes samples from consecutive views of the cluster. A sample is the difference between two reports of a member,
/// so each operation counts in one sample only. Not thread-safe.
/// </summary>
public sealed class SampleMeter
{
    /// <summary>After a longer silence it is unknown when the work in between was done.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(5);

    private Dictionary<ulong, MemberView> _previous = [];
    private ulong _countedTerm;

    /// <summary>Whether an event is the report of a new leader itself. Followers report the leader also when they return, long after its election.</summary>
    public static bool IsElection(ClusterEvent item) =>
        item is { Kind: ClusterEventKind.LeaderElected } && item.MemberId == item.OtherMemberId;

    /// <summary>Returns a sample of each member for the time since the last call.</summary>
    public IReadOnlyList<(ulong MemberId, MemberSample Sample)> Take(ClusterView view, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(view);
        int elections = CountElections(view, now);
        List<(ulong, MemberSample)> samples = new(view.Members.Count);
        Dictionary<ulong, MemberView> answers = [];
        foreach (MemberView member in view.Members)
        {
            MemberSample sample = new() { At = now };
            if (member is { Reachable: true, NeverSeen: false })
            {
                sample = Measure(_previous.GetValueOrDefault(member.MemberId), member) with { At = now, Elections = elections };
                answers[member.MemberId] = member;
            }

            samples.Add((member.MemberId, sample));
        }

        _previous = answers;
        return samples;
    }

    private static MemberSample Measure(MemberView? previous, MemberView member)
    {
        bool isContinued = previous is not null && previous.ProcessId == member.ProcessId && !(LengthOf(previous, member) > MaxInterval);
        MemberView? before = isContinued ? previous : null;
        MemberSample sample = LevelsOf(member) with
        {
            NewFailures = before is null ? double.NaN : Math.Max(0, member.Raft.ProposalsFailed - before.Raft.ProposalsFailed),
            SnapshotMs = SnapshotMsOf(before?.Storage.Wal, member.Storage.Wal),
        };
        return WithTotals(sample, before, member);
    }

    private static TimeSpan? LengthOf(MemberView? before, MemberView after) => after.Traffic.Totals?.Uptime - before?.Traffic.Totals?.Uptime;

    private static MemberSample LevelsOf(MemberView member) => new()
    {
        IsKnown = true,
        ProposalsPending = member.Raft.ProposalsPending,
        ProposalsFailed = member.Raft.ProposalsFailed,
        LeaderChanges = member.Raft.LeaderChanges,
        SizeBytes = member.Store.SizeBytes,
        SizeInUseBytes = member.Store.SizeInUseBytes,
        LogBytes = member.Storage.LogBytes,
        Leases = member.Store.LeaseCount,
        Watchers = member.Store.WatcherCount,
        Connections = member.Traffic.ClientConnections,
        ResidentBytes = member.Traffic.ResidentBytes,
        EntriesSinceSnapshot = member.Storage.Wal?.EntriesSinceSnapshot ?? double.NaN,
    };

    private static double SnapshotMsOf(WalView? before, WalView? after) =>
        before is null || after is null ? double.NaN
        : after.SnapshotCount > before.SnapshotCount ? after.Snapshot?.Duration?.TotalMilliseconds ?? double.NaN
        : 0;

    /// <summary>The rates are unknown for the first report of a member, and for a report that the last sample has used already.</summary>
    private static MemberSample WithTotals(MemberSample sample, MemberView? previous, MemberView member)
    {
        TotalsView after = member.Traffic.Totals ?? new TotalsView();
        TotalsView before = previous?.Traffic.Totals is { } totals && totals.Uptime < after.Uptime ? totals : after;
        TimeSpan length = after.Uptime - before.Uptime;
        double seconds = length > TimeSpan.Zero ? length.TotalSeconds : double.NaN;
        SampleLatencies latencies = new(
            LatencyCounts.Between(before.Puts, after.Puts),
            LatencyCounts.Between(before.Ranges, after.Ranges),
            LatencyCounts.Between(before.Txns, after.Txns),
            LatencyCounts.Between(before.Applies, after.Applies),
            LatencyCounts.Between(before.Syncs, after.Syncs));
        var writeTxns = LatencyCounts.Between(before.WriteTxns(), after.WriteTxns());
        return sample.WithQuantilesOf([latencies]) with
        {
            Length = length,

            // Idle members share one instance.
            Latencies = latencies == SampleLatencies.None ? SampleLatencies.None : latencies,
            PutsPerSecond = latencies.Puts.Total / seconds,
            RangesPerSecond = latencies.Ranges.Total / seconds,
            TxnsPerSecond = latencies.Txns.Total / seconds,
            WriteTxnsPerSecond = writeTxns.Total / seconds,
            ReadTxnsPerSecond = (latencies.Txns.Total - writeTxns.Total) / seconds,
            WriteTxnP50Ms = SampleLatencies.QuantileMs([latencies], _ => writeTxns, 0.5),
            WatchEventsPerSecond = (after.WatchEvents - before.WatchEvents) / seconds,
            CpuPercent = (after.Cpu - before.Cpu).TotalSeconds / seconds * 100,
            WalBytesPerSecond = (member.Storage.Wal?.WrittenBytes - previous?.Storage.Wal?.WrittenBytes) / seconds ?? double.NaN,
        };
    }

    /// <summary>Leaves out elections that this node learns of late, such as after a restart or a cut: they belong to another interval.</summary>
    private int CountElections(ClusterView view, DateTimeOffset now)
    {
        DateTimeOffset startedAt = view.FindServing()?.StartedAt ?? DateTimeOffset.MinValue;
        DateTimeOffset oldest = startedAt > now - MaxInterval ? startedAt : now - MaxInterval;
        ulong[] terms =
        [
            .. view.RecentEvents
                .Where(item => IsElection(item) && item.Term > _countedTerm)
                .Where(item => item.At - view.ClocksAhead.GetValueOrDefault(item.MemberId) >= oldest)
                .Select(item => item.Term)
                .Distinct(),
        ];
        _countedTerm = terms.Append(_countedTerm).Max();
        return terms.Length;
    }
}
