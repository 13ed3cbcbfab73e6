namespace WebEtcd.Node.Consensus;

/// <summary>
/// When a round of reads begins, and which rounds an answer confirms; see docs/decisions/0029-a-read-takes-one-round-trip.md.
/// Virtual, so that the simulation can plant a bug in each rule.
/// </summary>
internal class ReadRules
{
    /// <summary>Rounds that end sooner follow each other, so that one request serves many reads on a fast network.</summary>
    public const long SpacingMs = 5;

    public const int MaxOpenRounds = 32;

    /// <summary>A confirmed round stays until its index is applied, also if its callers have given up. That can take as long as a snapshot.</summary>
    public const int MaxUnappliedRounds = 1024;

    /// <summary>When the next round may begin; <see cref="long.MaxValue"/> for only after a round is answered or applied.</summary>
    /// <param name="open">The rounds without an answer, oldest first.</param>
    /// <param name="unapplied">The number of confirmed rounds that wait for entries.</param>
    public static long NextRoundMs(IReadOnlyList<ReadRound> open, int unapplied) => open.Count switch
    {
        _ when unapplied >= MaxUnappliedRounds => long.MaxValue,
        0 => long.MinValue,
        >= MaxOpenRounds => long.MaxValue,
        _ => open[^1].BeganMs + SpacingMs,
    };

    /// <summary>
    /// An answer confirms the round of its request and all earlier ones, because all their reads began before that request.
    /// Returns null if the request belongs to no open round: it was answered before, or another process has sent it.
    /// </summary>
    /// <param name="open">The rounds without an answer, oldest first.</param>
    public virtual ReadConfirmation? Confirm(ulong context, IReadOnlyList<ReadRound> open)
    {
        for (int i = 0; i < open.Count; i++)
        {
            ReadRound round = open[i];
            if (round.HasSent(context))
            {
                return new ReadConfirmation(i + 1, round.CommittedBefore, context == round.LastContext ? round.Proof : null);
            }
        }

        return null;
    }
}

/// <summary>What one answer proves.</summary>
/// <param name="Rounds">How many of the oldest open rounds are confirmed.</param>
/// <param name="CommittedBefore">The leader must have committed this index. What this member has learned after the request proves nothing.</param>
/// <param name="Proof">Null unless this member was the leader when it sent the answered request, and still knows the time of it.</param>
internal readonly record struct ReadConfirmation(int Rounds, ulong CommittedBefore, LeaderProof? Proof);

/// <summary>A quorum's confirmation that this member leads.</summary>
/// <param name="RequestSentMs">When the request was sent to the quorum. Every leader of a later term was elected after this time.</param>
internal sealed record LeaderProof(ulong Term, long RequestSentMs);
