using WebEtcd.Shared.Observation;
using WebEtcd.Storage.History;

namespace WebEtcd.Node.Observation.History;

/// <summary>
/// Samples of all members on disk: one for every ten seconds, and an aggregated one for every five minutes. One thread writes; any thread may read.
/// </summary>
internal sealed class SampleHistory(HistoryStore store)
{
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan ThinnedStep = TimeSpan.FromMinutes(5);

    /// <summary>Maximum number of samples in memory while the disk cannot be written: one hour of ten-second samples.</summary>
    private const int MaxUnwrittenRecords = 360;

    private readonly SampleMeter _meter = new();
    private readonly SampleAggregator _samples = new(Step);
    private readonly SampleAggregator _thinned = new(ThinnedStep);
    private readonly Queue<HistoryRecord> _unwritten = new();
    private readonly Queue<HistoryRecord> _unwrittenThinned = new();

    /// <summary>
    /// Aggregates samples that the previous process had not aggregated yet. Returns the time of the newest sample on disk; null if the disk has no samples.
    /// </summary>
    /// <exception cref="IOException">The files cannot be read.</exception>
    public DateTimeOffset? Resume()
    {
        long thinnedMs = 0;
        store.ThinnedSamples.VisitNewest(1, (atMs, _) => thinnedMs = atMs);
        long? lastMs = null;
        store.Samples.VisitNewest((int)(ThinnedStep / Step), (atMs, data) =>
        {
            lastMs = atMs;
            if (atMs > thinnedMs)
            {
                AddToThinned(SampleRecord.Read(atMs, data));
            }
        });
        return lastMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
    }

    public void Add(ClusterView view, DateTimeOffset now)
    {
        SampleRow[] rows = [.. _meter.Take(view, now).Where(item => item.Sample.IsKnown).Select(item => SampleRow.Of(item.MemberId, item.Sample))];
        if (_samples.Add(new SampleRecord(now.ToUnixTimeMilliseconds(), rows)) is { } complete)
        {
            AddComplete(complete);
        }
    }

    /// <summary>Writes complete samples.</summary>
    /// <param name="isLast">Whether this is the last call: then the incomplete sample is written too.</param>
    /// <exception cref="IOException">Writing failed; the next call tries again.</exception>
    public void Flush(bool isLast = false)
    {
        if (isLast && _samples.Take() is { } incomplete)
        {
            AddComplete(incomplete);
        }

        Write(_unwritten, store.Samples);
        Write(_unwrittenThinned, store.ThinnedSamples);
    }

    /// <summary>Reads the samples of all members in a period. Their step is the given one, rounded up to whole stored steps.</summary>
    /// <exception cref="IOException">The files cannot be read.</exception>
    public KeptSamples Read(DateTimeOffset from, DateTimeOffset until, TimeSpan step)
    {
        long fromMs = from.ToUnixTimeMilliseconds();
        long untilMs = until.ToUnixTimeMilliseconds();
        bool isThinned = step >= ThinnedStep || ReachesOnlyThinned(fromMs, untilMs);
        TimeSpan storedStep = isThinned ? ThinnedStep : Step;
        step = storedStep * Math.Ceiling(step / storedStep);
        EarlierCounters counters = new();
        SampleAggregator aggregator = new(step);
        Dictionary<ulong, List<KeptSample>> members = [];
        if (isThinned)
        {
            long thinnedMs = fromMs;
            store.ThinnedSamples.Visit(fromMs, untilMs, (atMs, data) =>
            {
                thinnedMs = Math.Max(thinnedMs, atMs);
                AddToResult(aggregator.Add(counters.Complete(SampleRecord.Read(atMs, data), ThinnedStep)));
            });

            // The samples of the last minutes are not aggregated yet, so read the ten-second samples.
            fromMs = thinnedMs + 1;
        }

        store.Samples.Visit(fromMs, untilMs, (atMs, data) => AddToResult(aggregator.Add(counters.Complete(SampleRecord.Read(atMs, data), Step))));
        AddToResult(aggregator.Take());
        return new KeptSamples(step, members.ToDictionary(member => member.Key, member => (IReadOnlyList<KeptSample>)[.. member.Value.OrderBy(sample => sample.Average.At)]));

        void AddToResult(SampleRecord? record)
        {
            foreach (SampleRow row in record?.Rows ?? [])
            {
                if (!members.TryGetValue(row.MemberId, out List<KeptSample>? samples))
                {
                    members[row.MemberId] = samples = [];
                }

                var at = DateTimeOffset.FromUnixTimeMilliseconds(record!.AtMs);
                samples.Add(new KeptSample(SampleFields.Make(at, row.Average), SampleFields.Make(at, row.Worst)));
            }
        }
    }

    /// <summary>
    /// Whether there are aggregated samples from before the oldest ten-second sample, and the period begins before it. Finding the oldest sample reads a file.
    /// </summary>
    private bool ReachesOnlyThinned(long fromMs, long untilMs)
    {
        long firstMs = store.Samples.FirstMs(untilMs) ?? long.MaxValue;
        return fromMs < firstMs && store.ThinnedSamples.FirstMs(untilMs) < firstMs;
    }

    private static void Write(Queue<HistoryRecord> unwritten, HistoryLog log)
    {
        if (unwritten.Count > 0)
        {
            log.Append([.. unwritten]);
            unwritten.Clear();
        }
    }

    private static void Enqueue(Queue<HistoryRecord> unwritten, SampleRecord record)
    {
        if (unwritten.Count == MaxUnwrittenRecords)
        {
            unwritten.Dequeue();
        }

        unwritten.Enqueue(record.Write());
    }

    private void AddComplete(SampleRecord complete)
    {
        Enqueue(_unwritten, complete);
        AddToThinned(complete);
    }

    private void AddToThinned(SampleRecord record)
    {
        if (_thinned.Add(record) is { } complete)
        {
            Enqueue(_unwrittenThinned, complete);
        }
    }
}

/// <summary>Old archives have failures and elections only as counters. This derives the numbers of each period from them. Not thread-safe.</summary>
internal sealed class EarlierCounters
{
    private readonly Dictionary<ulong, (long AtMs, double[] Worst)> _previous = [];

    /// <summary>Fills in the missing numbers of a record, and returns it. Call it for the records in their order.</summary>
    /// <param name="step">The length of the record's period.</param>
    public SampleRecord Complete(SampleRecord record, TimeSpan step)
    {
        foreach (SampleRow row in record.Rows.Where(row => double.IsNaN(row.Average[SampleFields.Elections])))
        {
            bool isContinued = _previous.TryGetValue(row.MemberId, out (long AtMs, double[] Worst) last) && record.AtMs - last.AtMs <= step.TotalMilliseconds;
            double[] before = isContinued ? last.Worst : row.Worst;
            row.Average[SampleFields.NewFailures] = Math.Max(0, row.Worst[SampleFields.ProposalsFailed] - before[SampleFields.ProposalsFailed]);

            // The first leader that a member finds after its start is usually no new one.
            row.Average[SampleFields.Elections] = Math.Max(0, row.Worst[SampleFields.LeaderChanges] - Math.Max(1, before[SampleFields.LeaderChanges]));
            _previous[row.MemberId] = (record.AtMs, row.Worst);
        }

        return record;
    }
}

/// <summary>Combines the records of each step into one record. Steps end at multiples of their length since 1970. Not thread-safe.</summary>
internal sealed class SampleAggregator(TimeSpan step)
{
    private readonly long _stepMs = (long)step.TotalMilliseconds;
    private readonly Dictionary<ulong, MemberSum> _members = [];
    private long _endMs;

    /// <summary>Adds a record. Returns the combined record of the previous step if this record begins a new step; otherwise null.</summary>
    public SampleRecord? Add(SampleRecord record)
    {
        long endMs = (record.AtMs + _stepMs - 1) / _stepMs * _stepMs;

        // A clock that was set back also begins a new step.
        SampleRecord? complete = endMs == _endMs ? null : Take();
        _endMs = endMs;
        foreach (SampleRow row in record.Rows)
        {
            if (!_members.TryGetValue(row.MemberId, out MemberSum? sum))
            {
                _members[row.MemberId] = sum = new MemberSum();
            }

            sum.Add(row);
        }

        return complete;
    }

    /// <summary>Returns the combined record of the current step, and clears the step; null if the step has no records.</summary>
    public SampleRecord? Take()
    {
        if (_members.Count == 0)
        {
            return null;
        }

        SampleRecord complete = new(_endMs, [.. _members.Select(member => member.Value.Row(member.Key))]);
        _members.Clear();
        return complete;
    }

    /// <summary>Leaves unknown numbers out. A number that no row has stays unknown.</summary>
    private sealed class MemberSum
    {
        private readonly double[] _sums = new double[SampleFields.Count];
        private readonly double[] _weights = new double[SampleFields.Count];
        private readonly double[] _worst = [.. Enumerable.Repeat(double.NaN, SampleFields.Count)];

        /// <summary>Null once a row has only quantiles. The maximum of all quantiles then stands for the period.</summary>
        private List<SampleLatencies>? _latencies = [];

        public void Add(in SampleRow row)
        {
            _latencies = row.Latencies is null ? null : _latencies;
            _latencies?.Add(row.Latencies!);
            for (int i = 0; i < SampleFields.Count; i++)
            {
                if (!double.IsNaN(row.Average[i]))
                {
                    _sums[i] += row.Average[i] * (SampleFields.IsSummed(i) ? 1 : row.Weight);
                    _weights[i] += row.Weight;
                    _worst[i] = double.MaxNumber(_worst[i], row.Worst[i]);
                }
            }
        }

        public SampleRow Row(ulong member)
        {
            double[] average = new double[SampleFields.Count];
            for (int i = 0; i < average.Length; i++)
            {
                average[i] = _weights[i] == 0 ? double.NaN : SampleFields.IsSummed(i) ? _sums[i] : _sums[i] / _weights[i];
            }

            return new SampleRow(member, WithQuantiles(average), WithQuantiles(_worst));
        }

        private double[] WithQuantiles(double[] numbers) =>
            _latencies is null ? numbers : SampleFields.Read(SampleFields.Make(default, numbers).WithQuantilesOf(_latencies));
    }
}
