using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>An input that may occur once in a run, at any time, at one of the given members.</summary>
/// <param name="Number">For a crash, the search tries each number of surviving records instead.</param>
internal sealed record Allowance(InputKind Kind, ulong[] At, int Number = 0)
{
    public override string ToString() => $"{Kind}{(Number == 0 ? "" : $" {Number}")} at {string.Join('/', At)}";
}

/// <summary>The runs that a search covers. Deliveries, losses and syncs are not counted.</summary>
/// <param name="InFlight">The most messages in flight. Further ones cause each possible loss.</param>
internal sealed record Bounds(int InFlight, params Allowance[] Allowed)
{
    /// <summary>How many messages may arrive twice.</summary>
    public int Duplicates { get; init; }

    /// <summary>How many messages may share a batch with the next input of their receiver.</summary>
    public int Batched { get; init; }

    /// <summary>The members whose syncs are steps of their own. The others sync within each step.</summary>
    public ulong[] SlowDisks { get; init; } = [];

    /// <summary>The members that no message reaches.</summary>
    public ulong[] CutOff { get; init; } = [];

    public Bounds And(params Allowance[] more) => this with { Allowed = [.. Allowed, .. more] };

    public override string ToString() =>
        $"{InFlight} messages in flight, {Duplicates} duplicated, {Batched} batched, "
        + $"slow disks [{string.Join(' ', SlowDisks)}], cut off [{string.Join(' ', CutOff)}]; "
        + string.Join<Allowance>(", ", Allowed);
}
