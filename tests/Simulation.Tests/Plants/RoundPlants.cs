using WebEtcd.Node.Consensus;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>Planted bug: an answer also confirms the rounds that began after its request.</summary>
internal sealed class ConfirmedLaterRounds : ReadRules
{
    public override ReadConfirmation? Confirm(ulong context, IReadOnlyList<ReadRound> open) =>
        base.Confirm(context, open) is { } right ? right with { Rounds = open.Count } : null;
}

/// <summary>Planted bug: an answer to a request from before a restart confirms the oldest round.</summary>
internal sealed class AnswersFromBeforeRestart : ReadRules
{
    /// <summary>The contexts of one process are consecutive, and those of two processes are far apart.</summary>
    private const ulong MostRequestsOfProcess = 1_000_000;

    public override ReadConfirmation? Confirm(ulong context, IReadOnlyList<ReadRound> open) =>
        open.Count > 0 && unchecked(open[^1].LastContext - context) > MostRequestsOfProcess
            ? new ReadConfirmation(Rounds: 1, open[0].CommittedBefore, Proof: null)
            : base.Confirm(context, open);
}

/// <summary>Planted bug: the proof for renewals has the time of the newest request, and not that of the answered one.</summary>
internal sealed class ProofOfNewestRequest : ReadRules
{
    public override ReadConfirmation? Confirm(ulong context, IReadOnlyList<ReadRound> open) =>
        base.Confirm(context, open) is { } right ? right with { Proof = open[^1].Proof } : null;
}

/// <summary>Planted bug: the leader's index is compared with what this member had committed at its newest round.</summary>
internal sealed class ComparedLaterRounds : ReadRules
{
    public override ReadConfirmation? Confirm(ulong context, IReadOnlyList<ReadRound> open) =>
        base.Confirm(context, open) is { } right ? right with { CommittedBefore = open[^1].CommittedBefore } : null;
}
