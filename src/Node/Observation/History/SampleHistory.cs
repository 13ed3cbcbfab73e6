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

    public void Add(IReadOnlyList<MemberView> members, DateTimeOffset now)
    {
        if (_samples.Add(SampleRecord.Of(members, now)) is { } complete)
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

    /// <summary>Reads the samples of all members in a period. They are in steps of the given length, or of the stored length if that is longer.</summary>
    /// <exception cref="IOException">The files cannot be read.</exception>
    public KeptSamples Read(DateTimeOffset from, DateTimeOffset until, TimeSpan step)
    {
        long fromMs = from.ToUnixTimeMilliseconds();
        long untilMs = until.ToUnixTimeMilliseconds();
        bool isThinned = step >= ThinnedStep || ReachesOnlyThinned(fromMs, untilMs);
        TimeSpan storedStep = isThinned ? ThinnedStep : Step;
        step = step > storedStep ? step : storedStep;
        SampleAggregator aggregator = new(step);
        Dictionary<ulong, List<KeptSample>> members = [];
        if (isThinned)
        {
            long thinnedMs = fromMs;
            store.ThinnedSamples.Visit(fromMs, untilMs, (atMs, data) =>
            {
                thinnedMs = Math.Max(thinnedMs, atMs);
                AddToResult(aggregator.Add(SampleRecord.Read(atMs, data)));
            });

            // The samples of the last minutes are not aggregated yet, so read the ten-second samples.
            fromMs = thinnedMs + 1;
        }

        store.Samples.Visit(fromMs, untilMs, (atMs, data) => AddToResult(aggregator.Add(SampleRecord.Read(atMs, data))));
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

    private sealed class MemberSum
    {
        private readonly double[] _sums = new double[SampleFields.Count];
        private readonly double[] _worst = new double[SampleFields.Count];
        private int _count;

        public void Add(in SampleRow row)
        {
            _count++;
            for (int i = 0; i < SampleFields.Count; i++)
            {
                _sums[i] += row.Average[i];
                _worst[i] = Math.Max(_worst[i], row.Worst[i]);
            }
        }

        public SampleRow Row(ulong member)
        {
            double[] average = new double[SampleFields.Count];
            for (int i = 0; i < average.Length; i++)
            {
                average[i] = _sums[i] / _count;
            }

            return new SampleRow(member, average, _worst);
        }
    }
}
