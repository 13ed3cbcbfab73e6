using WebEtcd.Node.Backups;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Fairness;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Observation;

/// <summary>Builds the view of this node from its components, without blocking them. Not thread-safe.</summary>
internal sealed class NodeSampler(
    NodeDescription node,
    NodeOptions options,
    EtcdStateMachine stateMachine,
    NodeStorage storage,
    MemoryBudget memory,
    ConsensusState consensus,
    ProposalTracker proposals,
    ResponseHeaders headers,
    StoreSize size,
    TrafficWindow traffic,
    WriteAdmission admission,
    IPeerTransport transport,
    MemberDirectories directories,
    DivergenceCheck comparison,
    TimeProvider time,
    JoinStatus? joining = null,
    NotificationSender? notifications = null)
{
    private const int MaxMembershipFindings = 16;

    private readonly MemberListSampler _memberList = new(stateMachine, consensus, options.Cluster.MaxLearners);
    private readonly ulong _processId = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public MemberView Sample()
    {
        IReadOnlyList<PeerLinkView> links = transport.Links;
        IEnumerable<Finding> findings = directories.FindProblems().Concat(joining?.FindProblems() ?? []);

        // In this order, no index of the storage is beyond the last index of Raft.
        StorageView stored = storage.View();
        ulong syncedIndex = consensus.DurableIndex;
        RaftView raft = RaftSampler.Sample(consensus, links);
        var view = new MemberView
        {
            MemberId = headers.MemberId,
            Name = node.Name,
            Reachable = true,
            Version = node.Version,
            StartedAt = node.Start.WallTime,
            ObservedAt = time.GetUtcNow(),
            Raft = raft with
            {
                ProposalsPending = proposals.Pending,
                ProposalsFailed = proposals.Failed,
                LeaderChanges = consensus.LeaderChanges,
                LeaderSilence = (consensus.Status?.SilentTicks ?? 0) * node.Tick,
                ElectionTimeout = (consensus.Status?.ElectionTimeoutTicks ?? 0) * node.Tick,
            },
            Store = SampleStore(),
            MemberList = _memberList.Sample(),
            ProcessId = _processId,
            Comparison = Of(comparison.Last),
            HeapLimitBytes = memory.HeapBytes,
            HeapBytes = GC.GetTotalMemory(forceFullCollection: false),
            MemoryShares = [.. memory.Shares.Select(Of)],
            Storage = stored with { Wal = WithIndexes(stored.Wal!, syncedIndex, raft.LastIndex) },
            HasBackupDirectory = options.Backups.Directory.Length > 0 && !S3Address.IsS3(options.Backups.Directory),
            Traffic = traffic.Sample() with { QueuedWrites = admission.AverageWaiting },
            Links = [.. links.Select(Of)],
            MembershipFindings = [.. findings.Where(IsNotified).Take(MaxMembershipFindings).Select(Of)],
            SendsNotifications = options.Notifications.Url is not null,
            ClusterName = options.Cluster.Label.Name,
            ClusterColor = options.Cluster.Label.Color,
            Dashboard = new DashboardView
            {
                IsServed = options.Dashboard.Enabled,
                IsReadOnly = options.Dashboard.IsReadOnly,
                MaskedPrefixes = string.Join(',', options.Dashboard.MaskedPrefixes),
            },
        };
        view = notifications?.AddTo(view) ?? view;
        return joining?.AddTo(view) ?? view;
    }

    private static WalView WithIndexes(WalView wal, ulong syncedIndex, ulong lastIndex) => wal with
    {
        SyncedIndex = Math.Min(syncedIndex, lastIndex),
        EntriesSinceSnapshot = lastIndex - Math.Min(lastIndex, wal.Snapshot?.Index ?? 0),
    };

    private static bool IsNotified(Finding finding) => finding.Level > FindingLevel.Advice;

    private static FindingView Of(Finding finding) => new() { Title = finding.Title, Code = finding.Code.Name, Subject = finding.Subject };

    internal static ComparisonView Of(StoreComparison? last) => last is null ? new() : new()
    {
        At = last.At.WallTime,
        Revision = last.Revision,
        Equal = [.. last.Same.Select(id => new ComparedMember { MemberId = id })],
    };

    internal static LinkView Of(PeerLinkView link) => new()
    {
        MemberId = link.MemberId,
        IsConnected = link.IsConnected,
        Since = link.Since,
        RoundTrip = link.RoundTrip,
        LastHeard = link.LastHeard,
        QueuedMessages = link.QueuedMessages,
        IsPortClosed = link.Failure is { Outcome: DialOutcome.PortClosed },
        Rejection = link.Failure is { Outcome: DialOutcome.Rejected } failure ? failure.Reason : "",
        IsReleaseTooOld = link.Failure is { IsReleaseTooOld: true },
        SnapshotsInARow = link.SnapshotSeries?.Count ?? 0,
        SnapshotFailure = link.SnapshotSeries?.LastFailure ?? "",
        Transfer = link.Transfer,
        Pings = link.Pings.Count,
        MinRoundTrip = link.Pings.Min,
        MedianRoundTrip = link.Pings.Median,
    };

    private static ShareView Of(MemoryShare share) => new()
    {
        Name = share.Name,
        LimitBytes = share.LimitBytes,
        UsedBytes = share.UsedBytes,
        Delayed = share.Delayed,
        Refused = share.Refused,
    };

    private StoreView SampleStore()
    {
        WatchStatistics watches = stateMachine.Watches.RecentStatistics();
        return new StoreView
        {
            Revision = stateMachine.Kv.CurrentRevision,
            CompactRevision = Math.Max(0, stateMachine.Kv.CompactedRevision),
            KeyCount = stateMachine.Kv.RecentKeyCount,
            LeaseCount = stateMachine.Leases.RecentCounts.Leases,
            WatcherCount = watches.Watchers,
            WatchStreamCount = watches.Streams,
            SlowWatcherCount = watches.SlowWatchers,
            SizeBytes = size.Bytes,
            SizeInUseBytes = size.InUseBytes,
            QuotaBytes = node.QuotaBytes,
            MinRetention = options.Compaction.RetentionPeriod,
            KeepsSmallHistory = options.Compaction.KeepsSmallHistory,
            RetainedRevisions = options.Compaction.RetentionRevisions,
        };
    }
}

/// <summary>Reports the list of members, and since which index it holds. Not thread-safe.</summary>
internal sealed class MemberListSampler(EtcdStateMachine stateMachine, ConsensusState consensus, int maxLearners)
{
    private MemberListView? _memberList;

    /// <summary>The list may change while it is read. The order of the reads makes sure that it holds at every index of the reported range.</summary>
    public MemberListView Sample()
    {
        ulong appliedBefore = stateMachine.AppliedIndex;
        IReadOnlyList<MemberRecord> members = stateMachine.Membership.Members;
        ulong committedAfter = Math.Max(consensus.CommitIndex, stateMachine.AppliedIndex);
        ulong fingerprint = members.Aggregate(0UL, static (sum, member) => unchecked(sum + (member.IsLearner ? 3 * member.Id : member.Id)));
        return _memberList = new MemberListView
        {
            Fingerprint = fingerprint,
            Count = members.Count,
            FromIndex = _memberList?.Fingerprint == fingerprint ? _memberList.FromIndex : committedAfter,
            ToIndex = appliedBefore,
            MaxLearners = maxLearners,
        };
    }
}

/// <summary>Properties that do not change while the node runs.</summary>
/// <param name="Version">Version of WebEtcd.</param>
/// <param name="QuotaBytes">Maximum size of the store; 0 for no limit.</param>
/// <param name="Tick">Length of a tick of Raft.</param>
internal sealed record NodeDescription(string Name, string Version, MonotonicMoment Start, long QuotaBytes, TimeSpan Tick);

/// <summary>Builds Raft's state for display. Role, term, leader, and the commit and applied indexes are current; other details are from the last tick.</summary>
internal static class RaftSampler
{
    public static RaftView Sample(ConsensusState consensus, IReadOnlyList<PeerLinkView> links)
    {
        RaftStatus? status = consensus.Status;
        ulong commit = consensus.CommitIndex;
        RaftRole role = consensus.Role;
        return new RaftView
        {
            Role = NameOf(role),
            Term = consensus.Term,
            LeaderId = consensus.LeaderId,
            CommitIndex = commit,
            AppliedIndex = consensus.AppliedIndex,
            LastIndex = Math.Max(Math.Max(commit, consensus.DurableIndex), status?.LastIndex ?? 0),
            UnsyncedEntries = consensus.UnsyncedEntries,
            IsHeldByDisk = consensus.DiskHold.IsHeld,
            IsSilencedByDisk = consensus.DiskHold.IsSilent,
            Progress = role == RaftRole.Leader && status is not null ? [.. status.Progress.Where(item => item.Id != status.Id).Select(item => Of(item, links))] : [],
            SlowLeader = role == RaftRole.Leader ? consensus.SlowLeader : null,
            LateCommits = role == RaftRole.Leader ? consensus.LateCommits : null,
            Resignation = consensus.Resignation,
            VotedFor = status?.HardState.Vote ?? 0,
            TransferTo = role == RaftRole.Leader ? status?.LeadTransferee ?? 0 : 0,
            VotesGranted = status?.Votes.Count(vote => vote.Value) ?? 0,
        };
    }

    private static ProgressView Of(MemberProgress progress, IReadOnlyList<PeerLinkView> links)
    {
        PeerLinkView? link = links.FirstOrDefault(item => item.MemberId == progress.Id);
        return new ProgressView
        {
            MemberId = progress.Id,
            State = NameOf(progress.State),
            Match = progress.Match,
            Next = progress.Next,
            IsLearner = progress.IsLearner,
            RecentlyActive = progress.RecentActive,
            Inflight = progress.Inflight,
            PendingSnapshot = progress.PendingSnapshot,
            SnapshotBytesSent = link?.Snapshot?.Sent ?? 0,
            SnapshotBytes = link?.Snapshot?.Total ?? 0,
            RoundTrip = link is { IsConnected: true } ? link.RoundTrip : null,
        };
    }

    private static string NameOf(ProgressState state) => state switch
    {
        ProgressState.Probe => "probe",
        ProgressState.Snapshot => "snapshot",
        _ => "replicate",
    };

    private static string NameOf(RaftRole role) => role switch
    {
        RaftRole.Leader => "leader",
        RaftRole.Candidate => "candidate",
        RaftRole.PreCandidate => "pre-candidate",
        _ => "follower",
    };
}

/// <summary>Caches the view of this node. Thread-safe.</summary>
/// <param name="sample">Builds a view; never called concurrently.</param>
internal sealed class SelfObservation(Func<MemberView> sample, TimeProvider time)
{
    private readonly Lock _gate = new();
    private MemberView? _view;
    private long _sampledAt;

    /// <summary>Returns the cached view, or builds a new one if the cached view is older than this.</summary>
    public MemberView View(TimeSpan maxAge)
    {
        lock (_gate)
        {
            if (_view is null || time.GetElapsedTime(_sampledAt) > maxAge)
            {
                _sampledAt = time.GetTimestamp();
                _view = sample();
            }

            return _view;
        }
    }
}
