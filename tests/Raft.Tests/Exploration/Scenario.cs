using WebEtcd.Raft.Tests.Worlds;
using static WebEtcd.Raft.Tests.Worlds.InputKind;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>A prepared state, and the bounds of the search from it.</summary>
/// <param name="Deepen">Widens the bounds for long runs.</param>
internal sealed record Scenario(
    string Name, GroupSettings Settings, Func<Preparation, Preparation> Prepare, Bounds Bounds, Func<Bounds, Bounds> Deepen)
{
    private const InputKind Timeout = InputKind.Timeout;

    private static readonly ulong[] Any = [1, 2, 3];

    public static IReadOnlyList<Scenario> All { get; } =
    [
        new(
            "two campaigns",
            new GroupSettings(Voters: 3),
            start => start,
            new Bounds(InFlight: 2, new(Timeout, Any), new(Timeout, Any)),
            bounds => bounds.And(new Allowance(Crash, [2])) with { InFlight = 3, SlowDisks = [2] }),
        new(
            "crash of a voter",
            new GroupSettings(Voters: 3) { WaitsInElections = false },
            start => start.Give(1, Timeout).Give(3, Timeout).Lose(message => message.To != 2),
            new Bounds(InFlight: 2, new Allowance(Crash, [2])) { SlowDisks = [2] },
            bounds => bounds.And(new Allowance(Crash, [1])) with { SlowDisks = Any }),
        new(
            "slow disks",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 2, new(Propose, [1], 1), new(Crash, [1, 2]), new(Timeout, [3])) { SlowDisks = [1, 2] },
            bounds => bounds.And(new Allowance(Propose, [2], 2)) with { SlowDisks = Any }),
        new(
            "old appends",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 2, new(Propose, [1], 1), new(Propose, [1], 2)) { Duplicates = 1 },
            bounds => bounds.And(new(Tick, [1], 1), new(ReportUnreachable, [1], 2)) with { InFlight = 3 }),
        new(
            "read at a new leader",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 2, new(Propose, [1], 1), new(Timeout, [2]), new(Read, [2])),
            bounds => bounds.And(new(Read, [3]), new(ReportEnded, [3], 1))),
        new(
            "read at a deposed leader",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 2, new(Timeout, [2]), new(Read, [1, 3]), new(Tick, [1], 1)),
            bounds => bounds.And(new Allowance(Read, [1])) with { Duplicates = 1 }),
        new(
            "figure 8",
            new GroupSettings(Voters: 5) { MaxMessageBytes = 1 },
            Figure8,
            new Bounds(InFlight: 2, new Allowance(Timeout, [5])) { CutOff = [2] },
            bounds => bounds with { CutOff = [] }),
        new(
            "two removals",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 1, new(Remove, [1], 2), new(Remove, [1], 3), new(Propose, [1], 1), new(Timeout, [2])),
            bounds => bounds.And(new Allowance(Crash, [1])) with { InFlight = 2 }),
        new(
            "transfer to a removed voter",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 2, new(Remove, [1], 2), new(Transfer, [1], 2)) { Batched = 1 },
            bounds => bounds.And(new(Remove, [1, 2], 1), new(Read, [3]))),
        new(
            "quorum check during a transfer",
            new GroupSettings(Voters: 3),
            Settled,
            new Bounds(InFlight: 1, new(Transfer, [1], 2), new(Tick, [1], 2), new(Tick, [1], 2), new(Propose, [1], 1)),
            bounds => bounds.And(new Allowance(Read, [1])) with { InFlight = 2 }),
        new(
            "promotion",
            new GroupSettings(Voters: 2, Learners: 1),
            Settled,
            new Bounds(InFlight: 2, new(AddVoter, [1], 3), new(Timeout, [2, 3]), new(Crash, [1])),
            bounds => bounds.And(new(Read, [3]), new(Propose, [1], 1))),
        new(
            "snapshot",
            new GroupSettings(Voters: 3),
            start => Settled(start).Give(1, Propose, 1).DeliverAmong(1, 2).LoseAll().Give(1, Compact),
            new Bounds(InFlight: 2, new(Propose, [1], 2), new(ReportSnapshotLost, [1], 3), new(Crash, [3])) { SlowDisks = [3] },
            bounds => bounds.And(new(Timeout, [2, 3]), new(Compact, [2]), new(Tick, [1], 1))),
        new(
            "torn batch",
            new GroupSettings(Voters: 3, Learners: 2),
            TwoChangesInOneAppend,
            new Bounds(InFlight: 1, new(Crash, [2]), new(Timeout, [2]), new(Propose, [1], 1)) { SlowDisks = [2] },
            bounds => bounds with { InFlight = 2 }),
    ];

    public static Scenario Named(string name) => All.Single(scenario => scenario.Name == name);

    public SearchResult Search(bool preVote, int maxStates = 500_000)
    {
        var space = new StateSpace(Settings with { PreVote = preVote });
        return new ModelChecker(space, Bounds).Run(Prepare(new Preparation(space)), maxStates);
    }

    private static Preparation Settled(Preparation start) => start.Elect(1, 2).DeliverAmong(Any).ExpectLogs("2|2|2");

    /// <summary>
    /// Part (c) of that figure in the Raft paper. Member 1 leads again, and is about to bring its entry of term 2 to a
    /// majority. Member 5 can still be elected, and would replace that entry.
    /// </summary>
    private static Preparation Figure8(Preparation start) => start
        .Elect(1, 2, 3).DeliverAmong(1, 2).Give(1, Crash)
        .Elect(5, 3, 4).Give(5, Crash)
        .Elect(1, 2, 3, 5).DeliverAmong(1, 2)
        .ExpectLogs("2 4|2 4|||3");

    /// <summary>
    /// Members 4 and 5 were promoted, and have committed a write with member 1. The append in flight replaces the
    /// uncommitted entry of member 2, and brings it both promotions.
    /// </summary>
    private static Preparation TwoChangesInOneAppend(Preparation start) => start
        .Elect(2, 3).Give(2, Crash)
        .Elect(1, 3).DeliverAmong(1, 3, 4, 5)
        .Give(1, AddVoter, 4).DeliverAmong(1, 3, 4, 5)
        .Give(1, AddVoter, 5).DeliverAmong(1, 3, 4, 5)
        .Give(1, Propose).DeliverAmong(1, 4, 5).LoseAll()
        .Give(1, ReportConnected, 2).Deliver(message => message.Type != MessageType.Append)
        .ExpectLogs("3 3 3 3|2|3 3 3|3 3 3 3|3 3 3 3");
}
