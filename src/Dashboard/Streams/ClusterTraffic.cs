using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Streams;

/// <summary>Writes and reads of the whole cluster in the last minutes, for small curves. Each value stands for <see cref="Step"/>; the newest is the last.</summary>
/// <remarks>A step without samples is NaN, and so is the latency of a step without writes.</remarks>
/// <param name="Writes">Puts, deletes and writing transactions per second, of all members together.</param>
/// <param name="Reads">Ranges and read-only transactions per second, of all members together.</param>
/// <param name="WriteMs">Median latency of writes in milliseconds, at the member where it was highest.</param>
public sealed record ClusterTraffic(IReadOnlyList<double> Writes, IReadOnlyList<double> Reads, IReadOnlyList<double> WriteMs)
{
    public const int Length = 100;

    public static readonly TimeSpan Step = TimeSpan.FromSeconds(3);

    /// <summary>Number of samples, one a second, that the curves need.</summary>
    public static int SamplesNeeded => Length * (int)Step.TotalSeconds;

    /// <param name="members">The samples of each member, oldest first.</param>
    public static ClusterTraffic Of(IEnumerable<IEnumerable<MemberSample>> members, DateTimeOffset now)
    {
        // Steps begin at multiples of their length, so that a curve changes only once for each step.
        long last = now.ToUnixTimeSeconds() / (long)Step.TotalSeconds;
        double[] writes = [.. Enumerable.Repeat(double.NaN, Length)];
        double[] reads = [.. writes];
        double[] latency = [.. writes];
        foreach (IEnumerable<MemberSample> samples in members)
        {
            IEnumerable<MemberSample> measured = samples.Where(sample => sample.IsKnown && double.IsFinite(sample.PutsPerSecond));
            foreach (IGrouping<long, MemberSample> step in measured.GroupBy(sample => sample.At.ToUnixTimeSeconds() / (long)Step.TotalSeconds))
            {
                long i = step.Key - last + Length - 1;
                if (i is >= 0 and < Length)
                {
                    writes[i] = double.MaxNumber(writes[i], 0) + step.Average(sample => sample.WritesPerSecond());
                    reads[i] = double.MaxNumber(reads[i], 0) + step.Average(sample => sample.ReadsPerSecond());
                    double slowest = step.Max(sample => Math.Max(sample.PutP50Ms, sample.WriteTxnP50Ms ?? sample.TxnP50Ms));
                    latency[i] = slowest > 0 ? double.MaxNumber(latency[i], slowest) : latency[i];
                }
            }
        }

        return new ClusterTraffic(writes, reads, latency);
    }
}
