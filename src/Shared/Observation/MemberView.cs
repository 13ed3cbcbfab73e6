using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Observation;

/// <summary>
/// The state of a member. A member reports the properties with a <see cref="FieldNumberAttribute"/> itself, also to other members; older versions do not
/// report all of them, so every default must make sense. The serving node adds the other properties.
/// </summary>
public sealed record MemberView
{
    [FieldNumber(1)]
    public ulong MemberId { get; init; }

    [FieldNumber(2)]
    public string Name { get; init; } = "";

    public bool IsLearner { get; init; }

    /// <summary>False if the member has not answered recently. The other properties then have their last known values.</summary>
    public bool Reachable { get; init; }

    public IReadOnlyList<string> ClientUrls { get; init; } = [];

    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    [FieldNumber(3)]
    public string Version { get; init; } = "";

    [FieldNumber(4)]
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>Time of this state, by the clock of the node that created the view.</summary>
    public DateTimeOffset ObservedAt { get; init; }

    [FieldNumber(5)]
    public RaftView Raft { get; init; } = new();

    [FieldNumber(6)]
    public StoreView Store { get; init; } = new();

    [FieldNumber(7)]
    public StorageView Storage { get; init; } = new();

    [FieldNumber(8)]
    public TrafficView Traffic { get; init; } = new();

    /// <summary>The most that the heap may use; 0 if the member has never answered.</summary>
    [FieldNumber(60)]
    public long HeapLimitBytes { get; init; }

    /// <summary>The objects in the heap, with garbage that is not collected yet.</summary>
    [FieldNumber(61)]
    public long HeapBytes { get; init; }

    [FieldNumber(62)]
    public IReadOnlyList<ShareView> MemoryShares { get; init; } = [];

    /// <summary>True if the member keeps backups in a directory, which other members may not see.</summary>
    [FieldNumber(120)]
    public bool HasBackupDirectory { get; init; }

    /// <summary>The member's connections to the other members.</summary>
    [FieldNumber(9)]
    public IReadOnlyList<LinkView> Links { get; init; } = [];

    /// <summary>The member's --cluster-size; 0 without --join.</summary>
    [FieldNumber(110)]
    public int ClusterSize { get; init; }

    /// <summary>The processes that have lately asked this member to join, and are not members yet.</summary>
    [FieldNumber(111)]
    public IReadOnlyList<WaitingView> Waiting { get; init; } = [];

    /// <summary>True for a learner that the leader promotes when it has caught up.</summary>
    [FieldNumber(112)]
    public bool JoinsByItself { get; init; }

    /// <summary>Has no members if the member has never answered.</summary>
    [FieldNumber(113)]
    public MemberListView MemberList { get; init; } = new();

    /// <summary>This member's findings about the membership. Other members may have the same findings, and only one notifies.</summary>
    [FieldNumber(121)]
    public IReadOnlyList<FindingView> MembershipFindings { get; init; } = [];

    /// <summary>True if the member has --notify-url.</summary>
    [FieldNumber(122)]
    public bool SendsNotifications { get; init; }

    /// <summary>When the receiver accepted the member's last notification; null if it did not, or if there was none.</summary>
    [FieldNumber(230)]
    public DateTimeOffset? NotifiedAt { get; init; }

    /// <summary>Why the member's last notification was not delivered; empty if it was, or if there was none.</summary>
    [FieldNumber(231)]
    public string NotificationFailure { get; init; } = "";

    /// <summary>The member's --cluster-name; empty without it.</summary>
    [FieldNumber(190)]
    public string ClusterName { get; init; } = "";

    /// <summary>The member's --cluster-color; empty without it.</summary>
    [FieldNumber(191)]
    public string ClusterColor { get; init; } = "";

    /// <summary>Null if the member's release does not report it.</summary>
    [FieldNumber(192)]
    public DashboardView? Dashboard { get; init; }

    /// <summary>A random number for each start, which copies of a member do not share; 0 if the member has never answered.</summary>
    [FieldNumber(170)]
    public ulong ProcessId { get; init; }

    [FieldNumber(171)]
    public ComparisonView Comparison { get; init; } = new();

    [FieldNumber(155)]
    public SecretView Secret { get; init; } = new();

    /// <summary>How far the member's clock is ahead of the serving node's clock. The duration of the request limits the precision.</summary>
    public TimeSpan ClockAhead { get; init; }

    /// <summary>True if the member is only known from the member list and has never answered. Its numbers then have no meaning.</summary>
    public bool NeverSeen => ObservedAt == DateTimeOffset.MinValue;

    /// <summary>The name, or the id in hexadecimal if the member has not started yet and so has no name.</summary>
    public string NameOrId() => MemberText.NameOrId(Name, MemberId);
}

/// <summary>Identifies a finding of a member.</summary>
public sealed record FindingView
{
    /// <summary>Only for the reader of a support bundle. Members compare the code and the subject.</summary>
    [FieldNumber(1)]
    public string Title { get; init; } = "";

    [FieldNumber(2)]
    public string Code { get; init; } = "";

    [FieldNumber(3)]
    public string Subject { get; init; } = "";
}

/// <summary>The Raft state of a member.</summary>
public sealed record RaftView
{
    /// <summary><c>leader</c>, <c>follower</c>, <c>candidate</c> or <c>pre-candidate</c>; <c>unknown</c> if the member has never answered.</summary>
    [FieldNumber(1)]
    public string Role { get; init; } = "unknown";

    [FieldNumber(2)]
    public ulong Term { get; init; }

    /// <summary>The leader that this member knows; 0 for none.</summary>
    [FieldNumber(3)]
    public ulong LeaderId { get; init; }

    [FieldNumber(4)]
    public ulong CommitIndex { get; init; }

    [FieldNumber(5)]
    public ulong AppliedIndex { get; init; }

    [FieldNumber(6)]
    public ulong LastIndex { get; init; }

    /// <summary>The candidate that got the member's vote in its term; 0 for none.</summary>
    [FieldNumber(7)]
    public ulong VotedFor { get; init; }

    /// <summary>The member to which this leader transfers leadership; 0 for none.</summary>
    [FieldNumber(8)]
    public ulong TransferTo { get; init; }

    /// <summary>Votes that a candidate has received, including its own. 0 in other roles.</summary>
    [FieldNumber(9)]
    public int VotesGranted { get; init; }

    /// <summary>A leader's progress for each member; empty in other roles.</summary>
    [FieldNumber(10)]
    public IReadOnlyList<ProgressView> Progress { get; init; } = [];

    /// <summary>Proposals of this member whose result is not known yet.</summary>
    [FieldNumber(20)]
    public int ProposalsPending { get; init; }

    /// <summary>Proposals of this member that failed or timed out since its start.</summary>
    [FieldNumber(21)]
    public long ProposalsFailed { get; init; }

    /// <summary>Number of leader changes that this member has seen since its start.</summary>
    [FieldNumber(22)]
    public long LeaderChanges { get; init; }

    /// <summary>Time since the last message from the leader, or since the last campaign or vote of this member. Zero while it leads.</summary>
    [FieldNumber(23)]
    public TimeSpan LeaderSilence { get; init; }

    /// <summary>
    /// When <see cref="LeaderSilence"/> reaches this time, the member starts an election. Random, and new in each term. Zero if the member leads, has no vote, or does
    /// not report it.
    /// </summary>
    [FieldNumber(24)]
    public TimeSpan ElectionTimeout { get; init; }

    /// <summary>Entries of the log that are not on the member's own disk yet. Null if the member has never answered.</summary>
    [FieldNumber(25)]
    public ulong? UnsyncedEntries { get; init; }

    /// <summary>Whether the member waits for its disk, or has been at the limit of its lead over that disk in the last seconds.</summary>
    [FieldNumber(26)]
    public bool IsHeldByDisk { get; init; }

    /// <summary>Whether it has waited for its disk for an election timeout. It takes no part in Raft meanwhile, so its role and leader are old.</summary>
    [FieldNumber(27)]
    public bool IsSilencedByDisk { get; init; }

    /// <summary>Null unless this member leads, and knows a voter that reaches a quorum far sooner.</summary>
    [FieldNumber(40)]
    public SlowLeaderView? SlowLeader { get; init; }

    /// <summary>Null unless this member leads, and does not commit in time.</summary>
    [FieldNumber(41)]
    public LateCommitsView? LateCommits { get; init; }

    /// <summary>Null unless this member has resigned as leader in the last ten minutes.</summary>
    [FieldNumber(42)]
    public ResignationView? Resignation { get; init; }
}

/// <summary>A leader's view of one member's log.</summary>
public sealed record ProgressView
{
    [FieldNumber(1)]
    public ulong MemberId { get; init; }

    /// <summary><c>probe</c>, <c>replicate</c> or <c>snapshot</c>.</summary>
    [FieldNumber(2)]
    public string State { get; init; } = "";

    [FieldNumber(3)]
    public ulong Match { get; init; }

    [FieldNumber(4)]
    public ulong Next { get; init; }

    [FieldNumber(5)]
    public bool IsLearner { get; init; }

    [FieldNumber(6)]
    public bool RecentlyActive { get; init; }

    [FieldNumber(7)]
    public int Inflight { get; init; }

    /// <summary>Index of the snapshot that is being sent; 0 for none.</summary>
    [FieldNumber(8)]
    public ulong PendingSnapshot { get; init; }

    /// <summary>Bytes sent so far, of <see cref="SnapshotBytes"/>.</summary>
    [FieldNumber(9)]
    public long SnapshotBytesSent { get; init; }

    /// <summary>Size of the snapshot that is being sent; 0 if unknown.</summary>
    [FieldNumber(10)]
    public long SnapshotBytes { get; init; }

    /// <summary>The latest round-trip time to the member; null before the first measurement.</summary>
    [FieldNumber(11)]
    public TimeSpan? RoundTrip { get; init; }
}

/// <summary>The key-value store of a member.</summary>
public sealed record StoreView
{
    [FieldNumber(1)]
    public long Revision { get; init; }

    [FieldNumber(2)]
    public long CompactRevision { get; init; }

    [FieldNumber(3)]
    public long KeyCount { get; init; }

    [FieldNumber(4)]
    public long LeaseCount { get; init; }

    [FieldNumber(5)]
    public long WatcherCount { get; init; }

    [FieldNumber(6)]
    public long WatchStreamCount { get; init; }

    [FieldNumber(7)]
    public long SlowWatcherCount { get; init; }

    /// <summary>Size of the store on disk.</summary>
    [FieldNumber(8)]
    public long SizeBytes { get; init; }

    /// <summary>The part of <see cref="SizeBytes"/> that is used by live data.</summary>
    [FieldNumber(9)]
    public long SizeInUseBytes { get; init; }

    /// <summary>The quota in bytes; 0 for no limit.</summary>
    [FieldNumber(10)]
    public long QuotaBytes { get; init; }

    /// <summary>How long automatic compaction keeps history at least; zero if it is off or counts revisions, or if the member has never answered.</summary>
    [FieldNumber(120)]
    public TimeSpan MinRetention { get; init; }

    /// <summary>Whether a small history is kept without a limit of age. Number 121 had such a limit, and must not be used again.</summary>
    [FieldNumber(123)]
    public bool KeepsSmallHistory { get; init; }

    /// <summary>The number of revisions that automatic compaction keeps; 0 if it does not count revisions.</summary>
    [FieldNumber(122)]
    public long RetainedRevisions { get; init; }
}

/// <summary>The write-ahead log and the checkpoints of a member.</summary>
public sealed record StorageView
{
    /// <summary>Upper bounds of the buckets of <see cref="SyncCounts"/>, in ascending order. The last bucket has no bound.</summary>
    public static readonly IReadOnlyList<TimeSpan> SyncBounds = [.. Enumerable.Range(0, 13).Select(power => TimeSpan.FromMicroseconds(125 << power))];

    /// <summary>The revision store can write this many bytes in its life. A restore begins the count anew.</summary>
    public const long MaxWrittenBytes = 128L << 40;

    /// <summary>From this many <see cref="StoreWrittenBytes"/> on, writes that add data are refused.</summary>
    public const long RefusedFromWrittenBytes = 120L << 40;

    /// <summary>Number of buckets, including the bucket without a bound.</summary>
    public static int SyncBuckets => SyncBounds.Count + 1;

    [FieldNumber(1)]
    public int ActiveSegments { get; init; }

    [FieldNumber(2)]
    public int SpareSegments { get; init; }

    [FieldNumber(3)]
    public long RecycledSegments { get; init; }

    /// <summary>Length of the files of the active segments.</summary>
    [FieldNumber(4)]
    public long LogBytes { get; init; }

    /// <summary>Latency of recent syncs of the log.</summary>
    [FieldNumber(5)]
    public LatencyView SyncLatency { get; init; } = LatencyView.None;

    [FieldNumber(6)]
    public long SyncCount { get; init; }

    [FieldNumber(7)]
    public DateTimeOffset? LastCheckpointAt { get; init; }

    [FieldNumber(8)]
    public TimeSpan? LastCheckpointDuration { get; init; }

    [FieldNumber(9)]
    public ulong LastCheckpointIndex { get; init; }

    [FieldNumber(10)]
    public string DataDirectory { get; init; } = "";

    [FieldNumber(11)]
    public long DiskFreeBytes { get; init; }

    /// <summary>
    /// Number of the latest syncs (up to 1024) in each bucket of <see cref="SyncBounds"/>. Empty if unknown, for example if another version of the program
    /// uses other buckets.
    /// </summary>
    [FieldNumber(12)]
    public IReadOnlyList<int> SyncCounts
    {
        get;
        init => field = value.Count == SyncBuckets ? value : [];
    } = [];

    /// <summary>Latency of the syncs in the last three seconds; if these are few, of the last five syncs in ten seconds, or the last three in a minute.</summary>
    [FieldNumber(13)]
    public LatencyView RecentSyncLatency { get; init; } = LatencyView.None;

    /// <summary>Number of syncs in <see cref="RecentSyncLatency"/>.</summary>
    [FieldNumber(14)]
    public int RecentSyncCount { get; init; }

    /// <summary>Duration of the current sync so far; zero while no sync runs.</summary>
    [FieldNumber(15)]
    public TimeSpan RunningSync { get; init; }

    /// <summary>Age of the oldest call to the disks of the data and the log that has not returned; zero for none.</summary>
    [FieldNumber(16)]
    public TimeSpan LongestWait { get; init; }

    /// <summary>The file or directory of that call.</summary>
    [FieldNumber(17)]
    public string AwaitedPath { get; init; } = "";

    /// <summary>When the member last finished reading all its data without finding damage; null if it has not yet.</summary>
    [FieldNumber(40)]
    public DateTimeOffset? VerifiedAt { get; init; }

    /// <summary>File, offset and kind of the damage that the member has found in its data; empty for none.</summary>
    [FieldNumber(41)]
    public string Damage { get; init; } = "";

    /// <summary>True if <see cref="Damage"/> is in the stored values. Other files are read only at a start, so a backup still succeeds.</summary>
    [FieldNumber(42)]
    public bool IsDamageInStore { get; init; }

    /// <summary>Why the member could not read all its data; empty if it could.</summary>
    [FieldNumber(43)]
    public string VerificationFailure { get; init; } = "";

    /// <summary>All bytes that the revision store has ever written, also on the members that it was copied from; 0 if not reported.</summary>
    [FieldNumber(44)]
    public long StoreWrittenBytes { get; init; }

    /// <summary>True while the member refuses writes that add data, because its disk is full.</summary>
    [FieldNumber(45)]
    public bool IsDiskFull { get; init; }

    /// <summary>Null if the member has never answered.</summary>
    [FieldNumber(50)]
    public WalView? Wal { get; init; }
}

/// <summary>Request rates and latencies over the last seconds, and the resources of the process.</summary>
public sealed record TrafficView
{
    [FieldNumber(1)]
    public double PutsPerSecond { get; init; }

    [FieldNumber(2)]
    public double RangesPerSecond { get; init; }

    [FieldNumber(3)]
    public double TxnsPerSecond { get; init; }

    [FieldNumber(4)]
    public double WatchEventsPerSecond { get; init; }

    [FieldNumber(5)]
    public LatencyView PutLatency { get; init; } = LatencyView.None;

    [FieldNumber(6)]
    public LatencyView RangeLatency { get; init; } = LatencyView.None;

    [FieldNumber(7)]
    public int ClientConnections { get; init; }

    [FieldNumber(8)]
    public long ResidentBytes { get; init; }

    [FieldNumber(9)]
    public double CpuPercent { get; init; }

    [FieldNumber(20)]
    public LatencyView TxnLatency { get; init; } = LatencyView.None;

    /// <summary>Time from the commit of a request until it is applied.</summary>
    [FieldNumber(21)]
    public LatencyView ApplyLatency { get; init; } = LatencyView.None;

    /// <summary>Latency of puts, deletes and writing transactions in the last ten seconds.</summary>
    [FieldNumber(22)]
    public LatencyView WriteLatency { get; init; } = LatencyView.None;

    /// <summary>The read-only part of <see cref="TxnsPerSecond"/>.</summary>
    [FieldNumber(23)]
    public double ReadTxnsPerSecond { get; init; }

    /// <summary><see cref="TxnLatency"/> without read-only transactions.</summary>
    [FieldNumber(24)]
    public LatencyView WriteTxnLatency { get; init; } = LatencyView.None;

    /// <summary>Average number of writes that waited for their turn in the last seconds.</summary>
    [FieldNumber(70)]
    public double QueuedWrites { get; init; }

    /// <summary>Null if the member has never answered.</summary>
    [FieldNumber(30)]
    public TotalsView? Totals { get; init; }

    public double WritesPerSecond() => PutsPerSecond + (TxnsPerSecond - ReadTxnsPerSecond);

    public double ReadsPerSecond() => RangesPerSecond + ReadTxnsPerSecond;
}

/// <summary>Quantiles of a latency over the last seconds.</summary>
public sealed record LatencyView
{
    public static readonly LatencyView None = new();

    [FieldNumber(1)]
    public TimeSpan P50 { get; init; }

    [FieldNumber(2)]
    public TimeSpan P99 { get; init; }

    [FieldNumber(3)]
    public TimeSpan Max { get; init; }
}

/// <summary>The connection over which a member sends messages to another.</summary>
public sealed record LinkView
{
    /// <summary>The most that <see cref="Pings"/> gets. A member sends one ping a second.</summary>
    public const int PingWindow = 30;

    /// <summary>The other member.</summary>
    [FieldNumber(1)]
    public ulong MemberId { get; init; }

    /// <summary>True if messages can be sent now.</summary>
    [FieldNumber(2)]
    public bool IsConnected { get; init; }

    /// <summary>Time of the last change of <see cref="IsConnected"/>.</summary>
    [FieldNumber(3)]
    public DateTimeOffset Since { get; init; }

    /// <summary>The latest round-trip time; null before the first measurement.</summary>
    [FieldNumber(4)]
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>Time of the last message from the other member; null if there was none.</summary>
    [FieldNumber(5)]
    public DateTimeOffset? LastHeard { get; init; }

    /// <summary>Number of messages that wait to be sent.</summary>
    [FieldNumber(6)]
    public int QueuedMessages { get; init; }

    /// <summary>True if the other member's host has answered that nothing listens at its peer URLs.</summary>
    [FieldNumber(7)]
    public bool IsPortClosed { get; init; }

    /// <summary>Why there is no connection although a process answers at the other member's peer URL; otherwise empty.</summary>
    [FieldNumber(8)]
    public string Rejection { get; init; } = "";

    /// <summary>How many snapshots were lately sent to the other member, each within a minute of the one before.</summary>
    [FieldNumber(9)]
    public int SnapshotsInARow { get; init; }

    /// <summary>Why the last of these snapshots has failed; empty if it was delivered.</summary>
    [FieldNumber(10)]
    public string SnapshotFailure { get; init; } = "";

    /// <summary>Whether the <see cref="Rejection"/> is that the other member's release is too old.</summary>
    [FieldNumber(11)]
    public bool IsReleaseTooOld { get; init; }

    /// <summary>The snapshot that is on its way to the other member, or else the last one; null for none.</summary>
    [FieldNumber(20)]
    public TransferView? Transfer { get; init; }

    /// <summary>How many of the latest pings on the present connection the next two figures cover.</summary>
    [FieldNumber(30)]
    public int Pings { get; init; }

    /// <summary>The shortest round trip of these pings, or of earlier ones if entries have delayed these; null for none.</summary>
    [FieldNumber(31)]
    public TimeSpan? MinRoundTrip { get; init; }

    [FieldNumber(32)]
    public TimeSpan? MedianRoundTrip { get; init; }
}

/// <summary>
/// The number of a property in the protobuf messages between members. Members of different versions exchange them, so a number never changes its meaning: a
/// new property gets a new number, and the number of a removed property is not used again.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class FieldNumberAttribute(int number) : Attribute
{
    public int Number { get; } = number;
}
