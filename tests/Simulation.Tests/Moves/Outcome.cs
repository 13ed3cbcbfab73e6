using System.Globalization;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>What the clients of one run have seen, by the second in which each call began.</summary>
internal sealed class Outcome(MovePlan plan)
{
    /// <summary>A call that takes longer has failed.</summary>
    public const int DeadlineSeconds = 5;

    /// <summary>Each member gets a read and a renewal this often.</summary>
    public const int ProbeSeconds = 2;

    private const int WindowSeconds = 10;

    private readonly int[] _puts = new int[plan.End + DeadlineSeconds + 1];
    private readonly int[] _failedPuts = new int[plan.End + DeadlineSeconds + 1];
    private readonly List<(int Second, long Us)> _latencies = [];

    /// <summary>The calls that began before this second have ended.</summary>
    public int End { get; set; }

    /// <summary>The seconds in which any member has served a read.</summary>
    public HashSet<int> Reads { get; } = [];

    public HashSet<int> Renewals { get; } = [];

    /// <summary>The automatic moves that have ended a term.</summary>
    public List<(int Second, string Text)> Moves { get; } = [];

    /// <summary>Whether a leader has begun an automatic move, also in vain.</summary>
    public bool HasTriedMove { get; set; }

    public List<(int Second, ulong Host)> Leaders { get; } = [];

    public bool HasAbandonedLease { get; set; }

    /// <summary>The sum of the failed shares of all seconds.</summary>
    public double LostPutSeconds => Enumerable.Range(0, End).Sum(second => (double)_failedPuts[second] / Math.Max(1, _puts[second]));

    public double LostReadSeconds => LostSecondsOf(Reads);

    public double LostRenewalSeconds => LostSecondsOf(Renewals);

    /// <summary>The first second after the faults from which 95 % of the puts of any ten seconds are served.</summary>
    public int RecoveredAt
    {
        get
        {
            int second = End - WindowSeconds;
            while (second >= plan.FaultsEnd && FailedPuts(second, WindowSeconds) * 20 <= WindowSeconds * plan.PutsPerSecond)
            {
                second--;
            }

            return Math.Max(second + 1, plan.FaultsEnd);
        }
    }

    /// <summary>The median put of the last minute. A failed put counts with the deadline.</summary>
    public double LastLatencyMs => MedianMs(End - 60, 60);

    public void AddPut(int second, bool isServed, long latencyUs)
    {
        _puts[second]++;
        _failedPuts[second] += isServed ? 0 : 1;
        _latencies.Add((second, isServed ? latencyUs : DeadlineSeconds * 1_000_000));
    }

    public int FailedPuts(int from, int seconds) => _failedPuts.Skip(from).Take(seconds).Sum();

    public double MedianMs(int from, int seconds)
    {
        long[] sorted = [.. _latencies.Where(put => put.Second >= from && put.Second < from + seconds).Select(put => put.Us).Order()];
        return sorted[sorted.Length / 2] / 1000.0;
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"lost {LostPutSeconds:F0} s of puts, {LostReadSeconds} s of reads, {LostRenewalSeconds} s of renewals; recovered at {RecoveredAt} of {End}; "
        + $"median {LastLatencyMs:F0} ms; leaders {string.Join(' ', Leaders.Select(leader => $"n{leader.Host}@{leader.Second}"))}; "
        + $"moves {string.Join(' ', Moves.Select(move => $"{move.Text}@{move.Second}"))}");

    private int LostSecondsOf(HashSet<int> served) =>
        ProbeSeconds * Enumerable.Range(MovePlan.LoadStart, End - MovePlan.LoadStart)
            .Count(second => (second - MovePlan.LoadStart) % ProbeSeconds == 0 && !served.Contains(second));
}
