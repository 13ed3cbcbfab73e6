using WebEtcd.Shared.Observation;

namespace WebEtcd.Testing.Fakes;

/// <summary>Example views of clusters.</summary>
public static class Views
{
    public static readonly DateTimeOffset Start = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Members 1 to n. The first one is the leader and serves the page.</summary>
    public static ClusterView Cluster(int members, DateTimeOffset? now = null)
    {
        DateTimeOffset at = now ?? Start;
        return new ClusterView(0xcdf818194e3a8c32, 1, [.. Enumerable.Range(1, members).Select(id => Member((ulong)id, members, at))], [], []);
    }

    public static MemberView Member(ulong id, int members, DateTimeOffset at) => new()
    {
        MemberId = id,
        Name = $"infra{id - 1}",
        Reachable = true,
        ClientUrls = [$"http://127.0.0.1:{2379 + (id - 1) * 10000}"],
        PeerUrls = [$"http://127.0.0.1:{2380 + (id - 1) * 10000}"],
        Version = "0.1.0",
        StartedAt = at - TimeSpan.FromMinutes(134),
        ObservedAt = at,
        Raft = new RaftView
        {
            Role = id == 1 ? "leader" : "follower",
            Term = 2,
            LeaderId = 1,
            CommitIndex = 1204,
            AppliedIndex = 1204,
            LastIndex = 1204,
            Progress = id == 1 ? Progress(members) : [],
        },
        Store = new StoreView
        {
            Revision = 913,
            KeyCount = 128,
            LeaseCount = 3,
            WatcherCount = 2,
            WatchStreamCount = 1,
            SizeBytes = 6_400_000,
            SizeInUseBytes = 5_100_000,
            QuotaBytes = 2_147_483_648,
        },

        // The third member stands for one of a release without a memory budget.
        HeapLimitBytes = id == 3 ? 0 : 192 << 20,
        HeapBytes = 48 << 20,
        MemoryShares = [new ShareView { Name = "events", LimitBytes = 16 << 20, UsedBytes = 15 << 20, Delayed = 7, Refused = (long)id }],
        Storage = new StorageView
        {
            ActiveSegments = 2,
            SpareSegments = 1,
            LogBytes = 134_217_728,
            SyncLatency = Latency(1.1, 3.4, 9.2),
            SyncCount = 1204,
            LastCheckpointAt = at - TimeSpan.FromSeconds(95),
            LastCheckpointDuration = TimeSpan.FromMilliseconds(41),
            LastCheckpointIndex = 1100,
            DataDirectory = "/var/lib/infra0.webetcd",
            DiskFreeBytes = 82_000_000_000,
            SyncCounts = [0, 2, 41, 330, 402, 180, 40, 18, 7, 3, 1, 0, 0, 0],
            RecentSyncLatency = Latency(1.2, 3.1, 4.4),
            RecentSyncCount = 126,
            Wal = Wal(at),
        },
        Traffic = new TrafficView
        {
            PutsPerSecond = 42,
            RangesPerSecond = 310,
            TxnsPerSecond = 4,
            WatchEventsPerSecond = 88,
            PutLatency = Latency(1.6, 4.8, 12),
            RangeLatency = Latency(0.21, 0.9, 4),
            ClientConnections = 6,
            ResidentBytes = 96_000_000,
            CpuPercent = 7.4,
        },
        Links = [.. Enumerable.Range(1, members).Where(other => (ulong)other != id).Select(other => Link((ulong)other, at))],
    };

    /// <summary>Adds a second at the rates of each member to its totals, from which the charts are made.</summary>
    public static ClusterView AfterASecond(this ClusterView view) => view with { Members = [.. view.Members.Select(AfterASecond)] };

    private static MemberView AfterASecond(MemberView member)
    {
        static int[] Add(IReadOnlyList<int> counts, double rate, LatencyView latency)
        {
            int[] sums = [.. counts, .. new int[LatencyBuckets.Count - counts.Count]];
            sums[LatencyBuckets.Of((long)latency.P50.TotalMicroseconds)] += (int)rate;
            return sums;
        }

        TrafficView traffic = member.Traffic;
        TotalsView before = traffic.Totals ?? new TotalsView();
        TotalsView after = before with
        {
            Uptime = before.Uptime + TimeSpan.FromSeconds(1),
            Puts = Add(before.Puts, traffic.PutsPerSecond, traffic.PutLatency),
            Ranges = Add(before.Ranges, traffic.RangesPerSecond, traffic.RangeLatency),
            Txns = Add(before.Txns, traffic.TxnsPerSecond, traffic.PutLatency),
            Syncs = Add(before.Syncs, traffic.PutsPerSecond, member.Storage.RecentSyncLatency),
            WatchEvents = before.WatchEvents + (long)traffic.WatchEventsPerSecond,
            Cpu = before.Cpu + TimeSpan.FromSeconds(traffic.CpuPercent / 100),
        };
        return member with { Traffic = traffic with { Totals = after } };
    }

    /// <summary>A full segment and one that is a quarter full, with 104 entries after the snapshot.</summary>
    public static WalView Wal(DateTimeOffset at) => new()
    {
        Segments =
        [
            new SegmentView { Number = 4, FileBytes = 64 << 20, UsedBytes = 64 << 20, LastIndex = 950 },
            new SegmentView { Number = 5, FileBytes = 64 << 20, UsedBytes = 16 << 20, LastIndex = 1204 },
        ],
        SegmentBytes = 64 << 20,
        WrittenBytes = 336 << 20,
        FirstIndex = 800,
        SyncedIndex = 1204,
        Snapshot = new SnapshotView { Index = 1100, Bytes = 6_400_000, At = at - TimeSpan.FromSeconds(95), Duration = TimeSpan.FromMilliseconds(41) },
        SnapshotCount = 11,
        EntriesSinceSnapshot = 104,
        BytesSinceSnapshot = 8 << 20,
        DueEntries = 100_000,
        DueBytes = 32 << 20,
        DueAt = at + TimeSpan.FromSeconds(12),
    };

    /// <summary>A link with recent contact.</summary>
    public static LinkView Link(ulong other, DateTimeOffset at) => new()
    {
        MemberId = other,
        IsConnected = true,
        Since = at - TimeSpan.FromMinutes(10),
        RoundTrip = TimeSpan.FromMicroseconds(410),
        LastHeard = at - TimeSpan.FromMilliseconds(300),
    };

    public static ClusterView With(this ClusterView view, ulong id, Func<MemberView, MemberView> change) =>
        view with { Members = [.. view.Members.Select(member => member.MemberId == id ? change(member) : member)] };

    public static ClusterEvent Happened(long sequence, ClusterEventKind kind, string text, DateTimeOffset? at = null) =>
        new(sequence, 1, at ?? Start, 2, kind, 0, text);

    public static LatencyView Latency(double p50, double p99, double max) =>
        new() { P50 = TimeSpan.FromMilliseconds(p50), P99 = TimeSpan.FromMilliseconds(p99), Max = TimeSpan.FromMilliseconds(max) };

    private static ProgressView[] Progress(int members) =>
        [.. Enumerable.Range(1, members).Select(id => new ProgressView
        {
            MemberId = (ulong)id,
            State = "replicate",
            Match = 1204,
            Next = 1205,
            RecentlyActive = true,
            RoundTrip = id == 1 ? null : TimeSpan.FromMicroseconds(410 + (id * 35)),
        })];
}
