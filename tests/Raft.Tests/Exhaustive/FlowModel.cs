namespace WebEtcd.Raft.Tests;

/// <summary>
/// Rules 21 to 27 for one follower of three voters. An append has room for one entry, and the window for two appends.
/// So the window is the range between match and next. The leader's own entries are always synced.
/// </summary>
internal sealed record FlowModel
{
    public const ulong Term = 4;
    public const int WindowLimit = 2;

    /// <summary>The inherited entries, which are not committed yet.</summary>
    public static readonly ShortLog Inherited = new("13");

    public ulong Last { get; init; } = 3;

    public ulong Commit { get; init; }

    public ulong Compacted { get; init; }

    /// <summary>The index of the only entry of more than 64 KiB.</summary>
    public ulong Large { get; init; }

    public ProgressState State { get; init; }

    public ulong Match { get; init; }

    public ulong Next { get; init; } = 3;

    public ulong Snapshot { get; init; }

    public bool IsPaused { get; init; } = true;

    public bool IsActive { get; init; }

    public bool IsLargeProbeOpen { get; init; }

    /// <summary>The commit index that the follower is assumed to have.</summary>
    public ulong Told { get; init; }

    /// <summary>The messages since the last input, as <see cref="Text"/> prints them.</summary>
    public string Sent { get; init; } = "";

    public MemberProgress Progress =>
        new(2, State, Match, Next, false, IsActive, Window) { IsPaused = Waits, PendingSnapshot = Snapshot };

    private int Window => State == ProgressState.Replicate ? (int)(Next - Match - 1) : 0;

    private bool Waits => IsPaused || State == ProgressState.Snapshot;

    private bool CanSendEntry => Next <= Last && Window < WindowLimit && !IsLargeProbeOpen;

    public static string Text(MessageType type, ulong index, int entries, ulong commit) =>
        $"{type} {index}+{entries} commit {commit}; ";

    public FlowModel Proposed(bool isLarge) => (this with { Last = Last + 1, Large = isLarge ? Last + 1 : Large }).Offer();

    /// <summary>The leader and either follower are a majority.</summary>
    public FlowModel StoredByMajority(ulong index) => Commits(index) ? (this with { Commit = index }).Offer() : this;

    public FlowModel Heartbeat() =>
        this with { Told = Math.Min(Match, Commit), Sent = Text(MessageType.Heartbeat, 0, 0, Math.Min(Match, Commit)) };

    public FlowModel HeartbeatAnswered() =>
        (this with { IsActive = true, IsPaused = false }).OfferIf(Match < Last || State == ProgressState.Probe);

    public FlowModel Unreachable() => State == ProgressState.Replicate ? ProbeAfter(Match) : this;

    public FlowModel SnapshotReported(bool isDelivered) =>
        State == ProgressState.Snapshot
            ? ProbeAfter(Math.Max(Match, isDelivered ? Snapshot : 0)) with { IsPaused = true } : this;

    public FlowModel Rejected(ulong index, ulong hint, ulong hintTerm)
    {
        // The term of a compacted entry is unknown, so it may match.
        ulong lowered = RaftTest.Numbers(0, hint).Last(i => hintTerm == 0 || i < Compacted || TermAt(i) <= hintTerm);
        ulong predecessor = Math.Max(Match, Math.Min(lowered, Math.Max(index, 1) - 1));
        FlowModel active = this with { IsActive = true };
        return (State, Counts: index == Next - 1 && (index > Match || Match == 0)) switch
        {
            (ProgressState.Replicate, _) when index > Match => active.ProbeAfter(Match).Offer(),
            (not ProgressState.Replicate, Counts: true) =>
                (active.ProbeAfter(predecessor) with { State = State, Snapshot = Snapshot }).Offer(),
            _ => active,
        };
    }

    public FlowModel Acknowledged(ulong index)
    {
        bool isNews =
            index > Match || (index == Match && this is { State: ProgressState.Probe } and not { Match: 0, Next: > 1 });
        if (index > Last || !isNews)
        {
            return this with { IsActive = IsActive || index <= Last };
        }

        bool startsReplication = State switch
        {
            ProgressState.Probe => !(IsLargeProbeOpen && index + 1 == Large),
            ProgressState.Snapshot => index >= Compacted,
            _ => false,
        };
        FlowModel model = this with
        {
            IsActive = true,
            IsLargeProbeOpen = false,
            IsPaused = IsPaused && index == Match && !startsReplication,
            Match = index,
            Next = Math.Max(index + 1, startsReplication ? 0 : Next),
            State = startsReplication ? ProgressState.Replicate : State,
            Snapshot = startsReplication ? 0 : Snapshot,
        };
        model = Commits(index) ? model.StoredByMajority(index) : model.OfferIf(Told < Math.Min(Commit, model.Next - 1));
        while (!model.Waits && (model.CanSendEntry || model.Next <= Compacted))
        {
            model = model.Offer();
        }

        return model;
    }

    private static ulong TermAt(ulong index) => index > Inherited.Last ? Term : Inherited.TermAt(index);

    private bool Commits(ulong index) => index > Commit && TermAt(index) == Term;

    private FlowModel ProbeAfter(ulong index) => this with
    {
        State = ProgressState.Probe, Next = index + 1, Told = Math.Min(Told, index),
        Snapshot = 0, IsPaused = false, IsLargeProbeOpen = false,
    };

    private FlowModel OfferIf(bool condition) => condition ? Offer() : this;

    private FlowModel Offer() => (Waits, NeedsSnapshot: Next <= Compacted, IsActive) switch
    {
        (Waits: false, NeedsSnapshot: false, _) => Append(CanSendEntry ? 1 : 0),
        (Waits: false, NeedsSnapshot: true, IsActive: true) => ProbeAfter(Compacted) with
        {
            State = ProgressState.Snapshot, Snapshot = Compacted, Told = Compacted,
            Sent = Sent + Text(MessageType.Snapshot, Compacted, 0, 0),
        },
        _ => this,
    };

    private FlowModel Append(int entries)
    {
        FlowModel sent = this with { Told = Commit, Sent = Sent + Text(MessageType.Append, Next - 1, entries, Commit) };
        return State == ProgressState.Replicate
            ? sent with { Next = Next + (ulong)entries, IsPaused = Window + entries == WindowLimit }
            : sent with { IsLargeProbeOpen = Next == Large, IsPaused = Next <= Last };
    }
}
