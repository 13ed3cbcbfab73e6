using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Storage;

/// <summary>The WAL of one member in a <see cref="WalPicture"/>.</summary>
/// <param name="Released">The segments that have just left the WAL, oldest first.</param>
/// <param name="Transfer">The snapshot that is on its way to this member, or else the last one; null for none.</param>
public sealed record WalLane(MemberView Member, DateTimeOffset Now, IReadOnlyList<ReleasedSegment> Released, IncomingTransfer? Transfer)
{
    private const int MaxReleased = 2;

    public WalView? Wal => Member.Storage.Wal;

    /// <summary>0 if the member has no snapshot.</summary>
    public ulong SnapshotIndex => Member.Storage.LastCheckpointIndex;

    public bool HasNewSnapshot => Member.Reachable && Now - Member.Storage.LastCheckpointAt < WalPicture.MarkTime;

    /// <summary>The snapshot that is being taken. What a lost member was doing is no longer known.</summary>
    public ulong? TakingIndex => Member.Reachable ? Wal?.TakingIndex : null;

    public ulong EntriesSinceSnapshot => Member.Raft.LastIndex - Math.Min(Member.Raft.LastIndex, SnapshotIndex);

    /// <summary>Null if the member has never answered.</summary>
    public ulong? SyncedIndex => Wal?.SyncedIndex;

    /// <summary>Entries of the leader that the member is not known to have; null when unknown.</summary>
    public ulong? Behind { get; init; }

    /// <summary>The segments that are older than the listed ones.</summary>
    public int UnlistedSegments => Member.Storage.ActiveSegments - (Wal?.Segments.Count ?? 0);

    public static WalLane Of(ClusterView view, MemberView? leader, MemberView member, DateTimeOffset now, WalLane? previous)
    {
        var lane = new WalLane(member, now, [], IncomingTransfer.To(view, member.MemberId))
        {
            Behind = Replication.EntriesMissing(leader, member),
        };
        if (previous?.Wal is null || lane.Wal is not { Segments: [var oldest, ..] })
        {
            return lane;
        }

        int firstNumber = oldest.Number - lane.UnlistedSegments;
        IEnumerable<ReleasedSegment> released = previous.Released
            .Concat(previous.Wal.Segments.Select(segment => new ReleasedSegment(segment.Number, now)))
            .Where(segment => segment.Number < firstNumber && now - segment.At < WalPicture.MarkTime);
        return lane with { Released = [.. released.TakeLast(MaxReleased)] };
    }

    /// <summary>The bytes of a listed segment that were written before the last snapshot.</summary>
    public long BytesBeforeSnapshot(SegmentView segment)
    {
        if (Wal is not { Snapshot: not null, Segments: [.., var newest] } wal)
        {
            return 0;
        }

        long bytesToEnd = ((newest.Number - segment.Number) * wal.SegmentBytes) + newest.UsedBytes;
        return Math.Clamp(bytesToEnd - wal.BytesSinceSnapshot, 0, segment.UsedBytes);
    }
}

/// <param name="At">When the page first missed it.</param>
public sealed record ReleasedSegment(int Number, DateTimeOffset At);

public enum TransferState
{
    Sending,

    /// <summary>All bytes are sent, and the receiver checks and installs them.</summary>
    Installing,
    Installed,
    Failed,

    /// <summary>It was on its way when the sender was last seen.</summary>
    Unknown,
}

/// <summary>A snapshot for a member, as its sender reports it.</summary>
public sealed record IncomingTransfer(MemberView Sender, TransferView Snapshot)
{
    public TransferState State => Snapshot switch
    {
        { IsRunning: false } => Snapshot.Failure.Length > 0 ? TransferState.Failed : TransferState.Installed,
        _ when !Sender.Reachable => TransferState.Unknown,
        _ => Snapshot.Bytes > 0 && Snapshot.SentBytes >= Snapshot.Bytes ? TransferState.Installing : TransferState.Sending,
    };

    public bool IsOnItsWay => State is TransferState.Sending or TransferState.Installing;

    /// <summary>The sent part, from 0 to 1.</summary>
    public double Share => Snapshot.Bytes > 0 ? Math.Clamp((double)Snapshot.SentBytes / Snapshot.Bytes, 0, 1) : 0;

    /// <summary>The newest transfer to a member. Former leaders still report theirs.</summary>
    public static IncomingTransfer? To(ClusterView view, ulong memberId) =>
        view.Members.Select(sender => From(sender, memberId)).OfType<IncomingTransfer>().MaxBy(transfer => transfer.Snapshot.StartedAt);

    private static IncomingTransfer? From(MemberView sender, ulong memberId) =>
        sender.Links.FirstOrDefault(link => link.MemberId == memberId)?.Transfer is { } snapshot ? new IncomingTransfer(sender, snapshot) : null;
}
