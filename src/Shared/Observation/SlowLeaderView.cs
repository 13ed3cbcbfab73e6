namespace WebEtcd.Shared.Observation;

/// <summary>The report of a leader that reaches a quorum far later than another voter would.</summary>
public sealed record SlowLeaderView
{
    [FieldNumber(1)]
    public SlowLeaderState State { get; init; }

    /// <summary>From the leader to a quorum: the shortest of the latest pings, or their median for <see cref="SlowLeaderState.LatePings"/>.</summary>
    [FieldNumber(2)]
    public TimeSpan RoundTrip { get; init; }

    /// <summary>The other voter.</summary>
    [FieldNumber(3)]
    public ulong NearMemberId { get; init; }

    /// <summary>From the other voter to a quorum, measured in the same way.</summary>
    [FieldNumber(4)]
    public TimeSpan NearRoundTrip { get; init; }
}

/// <summary>Why such a leader still leads. Members exchange the numbers, and a later release may send others.</summary>
public enum SlowLeaderState
{
    /// <summary>It is distant, and hands over within half a minute.</summary>
    Waiting = 0,

    /// <summary>It was distant already when a transfer made it leader.</summary>
    Chosen = 1,

    /// <summary>It is distant, but has begun a handover for that reason within the last hour.</summary>
    Paused = 2,

    /// <summary>It is distant, but no near voter has all committed entries and a sound disk.</summary>
    NoSuccessor = 3,

    /// <summary>It is distant, and runs with --auto-leader-moves=false or --slow-disk-handover=false.</summary>
    TurnedOff = 4,

    /// <summary>Most of its pings are late, but it is not known to be distant. Load can cause that.</summary>
    LatePings = 5,
}
