using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// Tells from the latest views of the cluster whether clients leave CPU time for pages. The rates in a view cover five seconds, which
/// is too slow for that, so it computes its own from the totals. Reads of pages are not in these totals. Thread-safe.
/// </summary>
internal sealed class ClientLoad(TimeProvider time)
{
    /// <summary>Reads and writes at all members together, because they also wait for the answers of this member.</summary>
    public const double MaxRequestsPerSecond = 250;

    /// <summary>Entries that this member applies, wherever they were proposed.</summary>
    public const double MaxEntriesPerSecond = 250;

    /// <summary>CPU use of this process. It shows work that the rates miss, such as large lists, watch events and lease renewals.</summary>
    public const double MaxCores = 0.75;

    /// <summary>In a shorter period, a few requests would make a high rate.</summary>
    public static readonly TimeSpan MinPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>Views arrive at least once a second. Older rates are no longer known to hold.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Reading> _readings = [];
    private ClusterView? _view;

    /// <summary>The serving member's revision in the last view.</summary>
    public long Revision => Volatile.Read(ref _view) is { } view ? RevisionOf(view) : 0;

    /// <summary>False also while the serving member's rates are not known.</summary>
    public bool IsLow
    {
        get
        {
            lock (_lock)
            {
                return _view is not null
                    && RatesOf(_readings.GetValueOrDefault(_view.ServingMemberId)) is { Entries: <= MaxEntriesPerSecond, Cores: <= MaxCores }
                    && _readings.Values.Sum(reading => RatesOf(reading)?.Requests ?? 0) <= MaxRequestsPerSecond;
            }
        }
    }

    public static long RevisionOf(ClusterView view) =>
        view.Members.FirstOrDefault(member => member.MemberId == view.ServingMemberId)?.Store.Revision ?? 0;

    /// <summary>Each page reports the views that it receives, so they repeat, and may arrive out of order.</summary>
    public void Observe(ClusterView view)
    {
        lock (_lock)
        {
            if (ReferenceEquals(view, _view))
            {
                return;
            }

            _view = view;
            foreach (ulong removed in _readings.Keys.Except(view.Members.Select(member => member.MemberId)).ToArray())
            {
                _readings.Remove(removed);
            }

            foreach (MemberView member in view.Members)
            {
                ObserveLocked(member);
            }
        }
    }

    private void ObserveLocked(MemberView member)
    {
        if (member.Traffic.Totals is not { } totals)
        {
            return;
        }

        var reading = new Reading(member.ProcessId, member.Raft.AppliedIndex, totals, time.GetTimestamp());
        if (!_readings.TryGetValue(member.MemberId, out Reading? earlier) || earlier.ProcessId != reading.ProcessId)
        {
            _readings[member.MemberId] = reading;
        }
        else if (totals.Uptime - earlier.Totals.Uptime >= MinPeriod)
        {
            _readings[member.MemberId] = reading with { Rates = reading.RatesSince(earlier) };
        }
    }

    private Rates? RatesOf(Reading? reading) => reading is not null && time.GetElapsedTime(reading.ReceivedAt) <= MaxAge ? reading.Rates : null;

    /// <summary>Each for one second.</summary>
    private readonly record struct Rates(double Requests, double Entries, double Cores);

    private sealed record Reading(ulong ProcessId, ulong AppliedIndex, TotalsView Totals, long ReceivedAt)
    {
        /// <summary>Since the reading before; null for the first reading of a process.</summary>
        public Rates? Rates { get; init; }

        /// <summary>The counters wrap around, so only differences have a meaning.</summary>
        private int Requests => Totals.Puts.Concat(Totals.Ranges).Concat(Totals.Txns).Aggregate(0, static (sum, count) => unchecked(sum + count));

        public Rates RatesSince(Reading earlier)
        {
            double seconds = (Totals.Uptime - earlier.Totals.Uptime).TotalSeconds;
            return new Rates(
                unchecked(Requests - earlier.Requests) / seconds,
                ((double)AppliedIndex - earlier.AppliedIndex) / seconds,
                (Totals.Cpu - earlier.Totals.Cpu).TotalSeconds / seconds);
        }
    }
}
