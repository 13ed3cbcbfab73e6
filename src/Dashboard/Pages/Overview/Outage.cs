namespace WebEtcd.Dashboard.Pages.Overview;

/// <summary>A time in which a member was down or without contact, or a start whose stop is not recorded.</summary>
/// <param name="From">Null for such a start.</param>
/// <param name="Until">Null while it lasts.</param>
internal sealed record Outage(ulong Member, OutageKind Kind, DateTimeOffset? From, DateTimeOffset? Until)
{
    /// <summary>It ended with a start of the member.</summary>
    public bool HasStarted { get; init; }

    /// <summary>An earlier start of the member is recorded.</summary>
    public bool HasRun { get; init; }

    /// <summary>For lost links: the members at their other ends.</summary>
    public IReadOnlyList<ulong> Others { get; init; } = [];

    public DateTimeOffset At => From ?? Until!.Value;

    public bool Overlaps(DateTimeOffset from, DateTimeOffset until) => At <= until && (Until is null || Until >= from);
}

/// <summary>What the reports of all members prove about an outage.</summary>
internal enum OutageKind
{
    /// <summary>The member has reported its stop.</summary>
    Stopped,

    /// <summary>The member has started, and has reported no stop before.</summary>
    Ended,

    /// <summary>Most others miss the member, and it has reported nothing.</summary>
    Unreachable,

    /// <summary>Most others miss the member, and it has missed them. So it was running.</summary>
    CutOff,

    /// <summary>The member misses others. Whether they or the network have failed is unknown.</summary>
    LostLinks,

    /// <summary>The member and one other miss each other.</summary>
    BrokenLink,
}
