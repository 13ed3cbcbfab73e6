namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>The members of a group, with IDs from 1 on, and their settings.</summary>
/// <param name="Spares">Further members, which begin without a log and outside the configuration.</param>
internal sealed record GroupSettings(int Voters, int Learners = 0, int Spares = 0)
{
    /// <summary>The index and the term of the snapshot with which voters and learners begin.</summary>
    public const ulong Bootstrap = 1;

    public int Size => Voters + Learners + Spares;

    public bool PreVote { get; init; }

    public int ElectionTicks { get; init; } = 2;

    public int HeartbeatTicks { get; init; } = 1;

    public ulong MaxMessageBytes { get; init; } = 1 << 20;

    public ulong MaxApplyBytes { get; init; } = 1 << 20;

    public ulong MaxUnappliedBytes { get; init; }

    public ulong MaxInflightBytes { get; init; }

    /// <summary>The node waits for its disk in a new term. That only helps elections, so safety must hold without it.</summary>
    public bool WaitsInElections { get; init; } = true;

    /// <summary>False starts members with the stored commit index, which a torn batch makes unsafe.</summary>
    public bool UsesStartCommit { get; init; } = true;

    /// <summary>Whether members pack their applied entries after each batch, as the node does.</summary>
    public bool PacksEntries { get; init; }

    public static IEnumerable<ulong> Ids(int first, int count) => Enumerable.Range(first, count).Select(id => (ulong)id);

    public MemberDisk FirstDiskOf(ulong id)
    {
        var members = new ConfState { Voters = [.. Ids(1, Voters)], Learners = [.. Ids(Voters + 1, Learners)] };
        return id <= (ulong)(Voters + Learners)
            ? new MemberDisk(new EntryStore(Bootstrap, Bootstrap, members), new HardState(Bootstrap, 0, Bootstrap))
            : new MemberDisk(new EntryStore(0, 0, new ConfState()), default);
    }

    public RaftConfig ConfigOf(ulong id, Recovered start, ulong applied, Random random, IRaftTrace? trace) => new()
    {
        Id = id,
        Log = start.Log,
        HardState = start.HardState,
        Members = start.Checkpoint.ConfState,
        Applied = applied,
        Random = random,
        Trace = trace,
        PreVote = PreVote,
        ElectionTicks = ElectionTicks,
        HeartbeatTicks = HeartbeatTicks,
        MaxSizePerMessage = MaxMessageBytes,
        MaxCommittedSizePerReady = MaxApplyBytes,
        MaxUnappliedBytes = MaxUnappliedBytes,
        MaxInflightBytes = MaxInflightBytes,
        MaxInflightMessages = 4,
    };
}
