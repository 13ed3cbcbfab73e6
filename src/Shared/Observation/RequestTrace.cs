using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Observation;

/// <summary>What the members have recorded about one request.</summary>
/// <param name="ServingId">The member that got the request. The times of the client are by its clock.</param>
public sealed record RequestTrace(TracedRequest Request, ulong ServingId, IReadOnlyList<MemberTrace> Members)
{
    public TimeSpan CalledAt { get; init; }

    public TimeSpan AnsweredAt { get; init; }

    /// <summary>When a watcher of the key got the event of the put; null if it has not.</summary>
    public TimeSpan? NotifiedAt { get; init; }

    public EtcdError? Error { get; init; }

    /// <summary>The revision in the header of the response.</summary>
    public long Revision { get; init; }

    /// <summary>The key that a read has returned; null for none.</summary>
    public KeyValue? Found { get; init; }

    /// <summary>The voters have changed during the request, so its quorum is not known.</summary>
    public bool HasOtherVoters { get; init; }
}

public enum TracedRequest
{
    LinearizableRead,
    SerializableRead,
    Put,
}

/// <param name="Events">In the order in which they happened.</param>
public sealed record MemberTrace(ulong Id, bool IsVoter, TraceCoverage Coverage, IReadOnlyList<TraceEvent> Events)
{
    /// <summary>When the serving member asked this one to record, by the serving member's clock.</summary>
    public TimeSpan StartedAfter { get; init; }

    /// <summary>When it had the answer. The time 0 of the events lies between the two.</summary>
    public TimeSpan StartedBefore { get; init; }
}

/// <summary>How much a member has reported.</summary>
public enum TraceCoverage
{
    Full,

    /// <summary>Its recording ended early.</summary>
    Partial,
    Silent,

    /// <summary>It has not answered the last call for its events, and is asked again until the deadline.</summary>
    Overdue,
}

/// <summary>One observation of a member. It has neither keys nor values.</summary>
/// <param name="At">Since the member began to record, by its monotonic clock.</param>
/// <param name="Peer">The other end of a message. For other events, the leader that the member knows.</param>
/// <param name="Term">The term of the message or the member.</param>
/// <param name="Number">A request ID, a read context, a heartbeat's number, or the revision after applying.</param>
/// <param name="Resends">How often the leader sent the entry to this peer again.</param>
public readonly record struct TraceEvent(
    TraceEventKind Kind, TimeSpan At, ulong Peer = 0, ulong Term = 0, ulong Index = 0, ulong Number = 0, uint Resends = 0);

/// <summary>The numbers are part of the peer protocol.</summary>
public enum TraceEventKind
{
    None = 0,
    Proposed = 1,
    Appended = 2,
    Synced = 3,

    /// <summary>The leader has advanced the commit index.</summary>
    Committed = 4,

    /// <summary>A follower has taken over the commit index.</summary>
    CommitLearned = 5,
    Applied = 6,

    /// <summary>The log is written anew from the index on, by entries or by a snapshot.</summary>
    Replaced = 7,

    /// <summary>The raft thread passes a ReadIndex request to Raft.</summary>
    ReadTaken = 8,
    ReadConfirmed = 9,

    /// <summary>The member has applied the read index.</summary>
    ReadReleased = 10,

    // Members do not send these four: they stand for the times in a RequestTrace.
    Called = 20,
    Served = 21,
    Answered = 22,
    Notified = 23,

    // Messages. Each sending has an even number, and its arrival the next one.
    PutSent = 100,
    PutReceived = 101,
    EntrySent = 102,
    EntryReceived = 103,
    AckSent = 104,
    AckReceived = 105,
    CommitSent = 106,
    CommitReceived = 107,
    ReadSent = 108,
    ReadReceived = 109,
    HeartbeatSent = 110,
    HeartbeatReceived = 111,
    HeartbeatAckSent = 112,
    HeartbeatAckReceived = 113,
    ReadIndexSent = 114,
    ReadIndexReceived = 115,
}

public static class TraceEventKinds
{
    public static bool IsSending(this TraceEventKind kind) => kind >= TraceEventKind.PutSent && (int)kind % 2 == 0;

    public static bool IsArrival(this TraceEventKind kind) => kind >= TraceEventKind.PutSent && !kind.IsSending();

    /// <summary>The arrival of a sending, or the sending of an arrival.</summary>
    public static TraceEventKind OtherEnd(this TraceEventKind kind) => kind.IsSending() ? kind + 1 : kind - 1;
}
