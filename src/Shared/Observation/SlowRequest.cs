namespace WebEtcd.Shared.Observation;

/// <summary>Reads the slowest requests of all members. Thread-safe.</summary>
public interface ISlowRequestReader
{
    Task<SlowRequestPage> ReadAsync();
}

/// <summary>The slowest requests of each minute of the last hour.</summary>
/// <param name="Requests">The requests of all members, newest first.</param>
/// <param name="MissingMembers">Members that did not answer, or whose release does not record slow requests.</param>
public sealed record SlowRequestPage(IReadOnlyList<SlowRequest> Requests, IReadOnlyList<ulong> MissingMembers);

/// <summary>A slow request, and where its time went. It has neither keys nor values, so every user may see it.</summary>
public sealed record SlowRequest
{
    /// <summary>The member that received the request.</summary>
    [FieldNumber(1)]
    public ulong MemberId { get; init; }

    /// <summary>When the request arrived.</summary>
    [FieldNumber(2)]
    public DateTimeOffset At { get; init; }

    /// <summary>The kind of request, such as <c>put</c> or <c>range</c>.</summary>
    [FieldNumber(3)]
    public string Kind { get; init; } = "";

    [FieldNumber(4)]
    public TimeSpan Duration { get; init; }

    /// <summary>The steps of the request in their order. They do not overlap.</summary>
    [FieldNumber(5)]
    public IReadOnlyList<RequestStep> Steps { get; init; } = [];

    /// <summary>When followers confirmed that they had stored the entry of a write; empty for reads.</summary>
    [FieldNumber(6)]
    public IReadOnlyList<RequestAck> Acks { get; init; } = [];

    /// <summary>Number of writes that the leader stored with the same disk sync, including this one; 0 when unknown.</summary>
    [FieldNumber(7)]
    public int BatchSize { get; init; }

    /// <summary>Size of the log entry of a write; 0 for reads.</summary>
    [FieldNumber(8)]
    public int Bytes { get; init; }

    /// <summary>The revision that a write created; 0 for reads and failed writes.</summary>
    [FieldNumber(9)]
    public long Revision { get; init; }

    /// <summary>Why the request failed; empty if it succeeded.</summary>
    [FieldNumber(10)]
    public string Error { get; init; } = "";

    public bool IsRead => Kind is "range" or "read-only txn";
}

/// <summary>A part of the time of a request.</summary>
public sealed record RequestStep
{
    /// <summary>The name of <see cref="Kind"/>, because members of different releases may have different kinds.</summary>
    [FieldNumber(1)]
    public string KindName { get; init; } = "";

    /// <summary>The member that the step belongs to; 0 for none.</summary>
    [FieldNumber(2)]
    public ulong MemberId { get; init; }

    /// <summary>Time from the arrival of the request to the beginning of the step.</summary>
    [FieldNumber(3)]
    public TimeSpan Start { get; init; }

    [FieldNumber(4)]
    public TimeSpan Duration { get; init; }

    public RequestStepKind Kind => Enum.TryParse(KindName, out RequestStepKind kind) ? kind : RequestStepKind.Other;
}

/// <summary>A follower's confirmation of a write.</summary>
public sealed record RequestAck
{
    [FieldNumber(1)]
    public ulong MemberId { get; init; }

    /// <summary>Time from the arrival of the request to the confirmation.</summary>
    [FieldNumber(2)]
    public TimeSpan After { get; init; }
}

/// <summary>What a request waits for.</summary>
public enum RequestStepKind
{
    /// <summary>A kind of a later release.</summary>
    Other,

    /// <summary>The raft thread handles other work.</summary>
    Queue,

    /// <summary>There is no leader, or the connection to it is broken.</summary>
    NoLeader,

    /// <summary>The request travels to the leader, and its result back. Includes the work of a leader that does not report details.</summary>
    Leader,

    /// <summary>The member writes its log and syncs its disk: for this write, or for earlier writes.</summary>
    Sync,

    /// <summary>The followers have not confirmed the write yet. The member of the step is the one whose confirmation completed the quorum.</summary>
    Quorum,

    /// <summary>Committed, but earlier entries are still being applied.</summary>
    ApplyQueue,

    Apply,

    /// <summary>The result is known, and the thread that sends it has not run yet.</summary>
    Answer,

    /// <summary>A read waits for the next confirmation of the leader, because the last one began before the read.</summary>
    ReadQueue,

    /// <summary>The leader confirms with a quorum that it still leads.</summary>
    ReadIndex,

    /// <summary>The member applies the writes that the read has to see.</summary>
    AppliedIndex,

    /// <summary>Keys are read.</summary>
    Read,

    /// <summary>The limit of writes of a folder delays the write.</summary>
    FolderLimit,

    /// <summary>The write waits before the log, where clients take turns.</summary>
    Turn,
}
