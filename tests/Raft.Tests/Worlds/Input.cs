namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>What can happen to a member. The comments give the meaning of <see cref="Input.Number"/>.</summary>
internal enum InputKind
{
    /// <summary>The number of ticks.</summary>
    Tick,

    /// <summary>Time passes until the election timer ends. A leader has no such timer.</summary>
    Timeout,
    Campaign,

    /// <summary>The ticks by which the member delays its campaigns from now on, in any role.</summary>
    Resign,
    Receive,

    /// <summary>The message arrives when the leader has been silent for the shortest election timeout.</summary>
    ReceiveLate,

    /// <summary>Makes the payloads distinct.</summary>
    Propose,

    /// <summary>The context of the read.</summary>
    Read,

    /// <summary>The number of batches that become durable.</summary>
    Sync,

    /// <summary>The number of unsynced records that survive. The member starts again at once.</summary>
    Crash,

    /// <summary>The number of applied entries that stay in the log after the snapshot.</summary>
    Compact,

    /// <summary>Applied entries leave the memory without a snapshot.</summary>
    Trim,

    // In the remaining kinds, the number is the ID of a member.
    AddVoter,
    AddLearner,
    Remove,
    Update,
    Transfer,
    ReportConnected,
    ReportUnreachable,
    ReportEnded,
    ReportSnapshotDelivered,
    ReportSnapshotLost,
}

/// <summary>One input of a <see cref="WorldMember"/>. The same inputs always lead to the same state.</summary>
internal readonly record struct Input(InputKind Kind, int Number = 0, Message? Message = null)
{
    public static readonly Input SyncAll = new(InputKind.Sync, int.MaxValue);

    /// <summary>The next input belongs to the same step of the raft thread, so no batch is taken between them.</summary>
    public bool IsBatched { get; init; }

    /// <summary>Decides the election timeouts that the core draws during this input; 0 gives the longest.</summary>
    public int Draw { get; init; }

    public int Payloads { get; init; } = 1;

    public int PayloadBytes { get; init; } = sizeof(int);

    public static Input Receive(Message message) => new(InputKind.Receive, Message: message);

    public override string ToString() =>
        $"{Kind} {(Message is null ? Number : Transcript.Describe(Message))}{(IsBatched ? ", batched" : "")}";
}
