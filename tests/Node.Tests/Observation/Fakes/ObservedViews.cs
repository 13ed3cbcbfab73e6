using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Observation.Fakes;

/// <summary>Views with a value in every field.</summary>
internal static class ObservedViews
{
    public static MemberView Member(ulong id, DateTimeOffset now) => new()
    {
        MemberId = id,
        Name = $"n{id}",
        Reachable = true,
        Version = "0.1.0",
        StartedAt = now.AddMinutes(-5),
        ObservedAt = now,
        Raft = new RaftView
        {
            Role = "leader",
            Term = 7,
            LeaderId = id,
            CommitIndex = 100,
            AppliedIndex = 99,
            LastIndex = 101,
            Progress = [Progress(2), Progress(3) with { RoundTrip = null, State = "snapshot", SnapshotBytes = 10, SnapshotBytesSent = 4, PendingSnapshot = 90 }],
            VotedFor = id,
            TransferTo = 2,
            VotesGranted = 2,
            ProposalsPending = 12,
            ProposalsFailed = 3,
            LeaderChanges = 4,
        },
        Store = new StoreView
        {
            Revision = 913,
            CompactRevision = 800,
            KeyCount = 128,
            LeaseCount = 3,
            WatcherCount = 2,
            WatchStreamCount = 1,
            SlowWatcherCount = 4,
            SizeBytes = 6_400_000,
            SizeInUseBytes = 5_100_000,
            QuotaBytes = 2_147_483_648,
        },
        Storage = new StorageView
        {
            ActiveSegments = 2,
            SpareSegments = 1,
            RecycledSegments = 5,
            LogBytes = 134_217_728,
            SyncLatency = Latency(1, 3, 9),
            SyncCount = 1204,
            LastCheckpointAt = now.AddSeconds(-95),
            LastCheckpointDuration = TimeSpan.FromMilliseconds(41),
            LastCheckpointIndex = 1100,
            DataDirectory = "/var/lib/n1.webetcd",
            DiskFreeBytes = 82_000_000_000,
            SyncCounts = [0, 3, 200, 600, 300, 80, 12, 5, 3, 0, 0, 0, 0, 1],
        },
        Traffic = new TrafficView
        {
            PutsPerSecond = 42.5,
            RangesPerSecond = 310,
            TxnsPerSecond = 4,
            WatchEventsPerSecond = 88,
            PutLatency = Latency(2, 5, 12),
            RangeLatency = Latency(1, 2, 4),
            ClientConnections = 6,
            ResidentBytes = 96_000_000,
            CpuPercent = 7.4,
            TxnLatency = Latency(3, 6, 7),
            ApplyLatency = Latency(0.1, 0.4, 2),
        },
        Links =
        [
            new LinkView
            {
                MemberId = 2,
                IsConnected = true,
                Since = now.AddMinutes(-4),
                RoundTrip = TimeSpan.FromMicroseconds(412),
                LastHeard = now.AddMilliseconds(-200),
                QueuedMessages = 7,
            },
            new LinkView { MemberId = 3, Since = now.AddMinutes(-1) },
        ],
    };

    private static ProgressView Progress(ulong id) => new()
    {
        MemberId = id,
        State = "replicate",
        Match = 98,
        Next = 102,
        IsLearner = true,
        RecentlyActive = true,
        Inflight = 3,
        RoundTrip = TimeSpan.FromMicroseconds(412),
    };

    private static LatencyView Latency(double p50, double p99, double max) =>
        new() { P50 = TimeSpan.FromMilliseconds(p50), P99 = TimeSpan.FromMilliseconds(p99), Max = TimeSpan.FromMilliseconds(max) };
}
