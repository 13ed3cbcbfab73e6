using System.Globalization;

namespace WebEtcd.Simulation.Tests.Moves;

internal enum Invariant
{
    /// <summary>Constant conditions cause few moves, and none among equal hosts that serve. An abandoned lease ends.</summary>
    Calm,

    /// <summary>If any voter could serve as the leader, the cluster serves soon after that voter would.</summary>
    Recovery,

    /// <summary>Few more reads and renewals are lost than in a baseline.</summary>
    Reads,

    /// <summary>Few more puts are lost than in a baseline.</summary>
    Puts,

    /// <summary>In the end, puts are not much slower than without moves.</summary>
    Latency,
}

internal sealed record Violation(Invariant Invariant, string Text);

/// <summary>
/// Compares a variant with the baselines in the world of one seed. A baseline runs only if it could show a violation:
/// it loses at least nothing, and without an attempt to move it is the same run.
/// </summary>
internal sealed class MoveJudge(MovePlan plan, Variant subject)
{
    private const int MaxExtraPutSeconds = 45;
    private const int MaxExtraReadSeconds = 15;
    private const int MaxExtraRecoverySeconds = 90;
    private const int LatencySlackMs = 20;

    /// <summary>How long the pings from the time of the faults may still cause a move.</summary>
    private const int MemorySeconds = 30;

    /// <summary>Elections are a matter of luck, so a comparison that fails is repeated with this many seeds.</summary>
    private const int ElectionSeeds = 7;

    private readonly Dictionary<(Variant Variant, int Seed), Outcome> _outcomes = [];

    /// <summary>The first run of the variant.</summary>
    public Outcome Outcome => OutcomeOf(subject, seed: 1);

    /// <summary>The first run without moves; null unless an invariant has needed it.</summary>
    public Outcome? WithoutMoves => _outcomes.GetValueOrDefault((Variant.NoMoves, 1));

    /// <summary>Runs all invariants in turn, and returns the first violation.</summary>
    public Violation? FindViolation() => Enum.GetValues<Invariant>().Select(FindViolation).FirstOrDefault(found => found is not null);

    public Violation? FindViolation(Invariant invariant)
    {
        string? text = invariant switch
        {
            Invariant.Calm => CheckCalm(),
            Invariant.Recovery => CheckRecovery(),
            Invariant.Reads => CheckLoss(run => run.LostReadSeconds, MaxExtraReadSeconds)
                ?? CheckLoss(run => run.LostRenewalSeconds, MaxExtraReadSeconds),
            Invariant.Puts => CheckLoss(run => run.LostPutSeconds, MaxExtraPutSeconds),
            _ => Compare(Variant.NoMoves, run => run.LastLatencyMs, baseline => (2 * baseline) + LatencySlackMs),
        };
        return text is null ? null : new Violation(invariant, $"{invariant}: {text}\n  plan: {plan}\n  judged: {Outcome}");
    }

    private string? CheckCalm()
    {
        if (Outcome.Moves.Count(move => move.Second >= plan.FaultsEnd) > (plan.Hosts.Count / 2) + 1)
        {
            return "constant conditions have caused more moves than a quorum has voters";
        }

        bool IsNeedless(int second) => second >= plan.FaultsEnd + MemorySeconds && Outcome.FailedPuts(second - 10, 10) == 0;
        if (plan.AreHostsAlike && Outcome.Moves.Exists(move => IsNeedless(move.Second)))
        {
            return "a leader that served has moved, although all hosts are alike";
        }

        return Outcome.HasAbandonedLease && Outcome.RecoveredAt <= Outcome.End - 65 ? "the abandoned lease has not ended" : null;
    }

    private string? CheckRecovery()
    {
        int latest = Outcome.RecoveredAt - MaxExtraRecoverySeconds - 1;
        for (ulong host = 1; latest >= plan.FaultsEnd && host <= (ulong)plan.Hosts.Count; host++)
        {
            Variant variant = Variant.NoMoves with { PinnedLeader = host };
            Outcome pinned = OutcomeOf(variant, seed: 1, isHopeless: run => run.End > latest && run.RecoveredAt > latest);
            if (pinned.RecoveredAt <= latest)
            {
                return $"with n{host} as the leader, puts are served sooner\n  pinned: {pinned}";
            }
        }

        return null;
    }

    private string? CheckLoss(Func<Outcome, double> lost, int maxExtra) =>
        Compare(Variant.NoMoves, lost, baseline => baseline + maxExtra) ?? Compare(Variant.Plain, lost, baseline => baseline + maxExtra);

    private string? Compare(Variant baseline, Func<Outcome, double> measure, Func<double, double> limitOf)
    {
        double own = measure(Outcome);
        if (own <= limitOf(0) || own <= limitOf(measure(BaselineOf(baseline, seed: 1))))
        {
            return null;
        }

        double MedianOf(Func<int, Outcome> run) => Enumerable.Range(1, ElectionSeeds).Select(run).Select(measure).Order().ElementAt(ElectionSeeds / 2);
        double ownMedian = MedianOf(seed => OutcomeOf(subject, seed));
        if (ownMedian <= limitOf(0))
        {
            return null;
        }

        double otherMedian = MedianOf(seed => BaselineOf(baseline, seed));
        string name = baseline == Variant.Plain ? "plain Raft" : "no moves";
        return ownMedian <= limitOf(otherMedian) ? null : string.Create(
            CultureInfo.InvariantCulture, $"the median is {ownMedian:F0}, and {otherMedian:F0} with {name}\n  baseline: {BaselineOf(baseline, seed: 1)}");
    }

    private Outcome BaselineOf(Variant baseline, int seed)
    {
        bool hasSameTransport = subject.HasBypass == baseline.HasBypass && subject.HasReports == baseline.HasReports;
        return hasSameTransport && OutcomeOf(subject, seed) is { HasTriedMove: false } same ? same : OutcomeOf(baseline, seed);
    }

    private Outcome OutcomeOf(Variant variant, int seed, Predicate<Outcome>? isHopeless = null) =>
        _outcomes.GetValueOrDefault((variant, seed)) ?? (_outcomes[(variant, seed)] = MoveRun.Of(plan, variant, seed, isHopeless));
}
