using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Observation;

/// <summary>
/// Recent events, ordered by their time. Events of elections are in a separate list, so that frequent other events do not evict them. Thread-safe. To find new
/// events, a reader remembers <see cref="Count"/> and passes it to <see cref="After"/>.
/// </summary>
internal sealed class EventLedger(int capacity)
{
    /// <summary>Events that are misdated by less stay in the lists, because they soon pass.</summary>
    private static readonly TimeSpan MaxClockStep = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly EventCursor _cursor = new();
    private readonly List<ClusterEvent> _elections = [];
    private readonly List<ClusterEvent> _otherEvents = [];
    private readonly Queue<ClusterEvent> _inArrivalOrder = new();
    private IReadOnlyList<ClusterEvent>? _cachedRecent;
    private long _count;

    /// <summary>Number of events that were ever added.</summary>
    public long Count
    {
        get
        {
            lock (_gate)
            {
                return _count;
            }
        }
    }

    /// <summary>All events that are not evicted yet, oldest first.</summary>
    public IReadOnlyList<ClusterEvent> Recent
    {
        get
        {
            lock (_gate)
            {
                return _cachedRecent ??= SortByTime(_elections.Concat(_otherEvents));
            }
        }
    }

    /// <summary>Adds events of one member, in the order in which that member recorded them. Ignores events that were already added.</summary>
    public void Add(IReadOnlyList<ClusterEvent> events)
    {
        lock (_gate)
        {
            foreach (ClusterEvent newEvent in events)
            {
                if (_cursor.TryPass(newEvent))
                {
                    AddLocked(newEvent);
                }
            }
        }
    }

    /// <summary>Returns the events of the history that are not evicted yet, oldest first.</summary>
    /// <param name="isFull">Whether an older event would be evicted at once.</param>
    public ClusterEvent[] History(out bool isFull)
    {
        lock (_gate)
        {
            isFull = _elections.Count >= capacity;
            return [.. _elections];
        }
    }

    /// <summary>Returns the events that were added after the first <paramref name="count"/> and are not evicted yet, ordered by time.</summary>
    /// <param name="skipped">Number of events that were added after the first <paramref name="count"/>, but are already evicted.</param>
    public IReadOnlyList<ClusterEvent> After(long count, out long skipped)
    {
        lock (_gate)
        {
            int newCount = (int)Math.Min(_count - count, _inArrivalOrder.Count);
            skipped = Math.Max(0, _count - count - newCount);
            return newCount <= 0 ? [] : SortByTime(_inArrivalOrder.Skip(_inArrivalOrder.Count - newCount));
        }
    }

    private static List<ClusterEvent> SortByTime(IEnumerable<ClusterEvent> events)
    {
        List<ClusterEvent> sorted = [.. events];
        sorted.Sort(EventOrder.Instance);
        return sorted;
    }

    /// <summary>
    /// Removes the events that a member has recorded before its clock was set back. They would stay the newest ones, and evict all new events.
    /// The history on disk keeps them. An old event that arrives late, such as a relayed one or a kill, proves nothing about newer events.
    /// </summary>
    private static void RemoveMisdated(List<ClusterEvent> events, ClusterEvent newEvent)
    {
        if (events.Count > 0 && events[^1].At - newEvent.At > MaxClockStep && !newEvent.IsKill)
        {
            events.RemoveAll(item => item.MemberId == newEvent.MemberId && item.At - newEvent.At > MaxClockStep
                && (item.Epoch, item.Sequence).CompareTo((newEvent.Epoch, newEvent.Sequence)) < 0);
        }
    }

    private void AddLocked(ClusterEvent newEvent)
    {
        _cachedRecent = null;
        _count++;
        _inArrivalOrder.Enqueue(newEvent);
        if (_inArrivalOrder.Count > capacity)
        {
            _inArrivalOrder.Dequeue();
        }

        RemoveMisdated(_elections, newEvent);
        RemoveMisdated(_otherEvents, newEvent);
        List<ClusterEvent> events = newEvent.IsHistory ? _elections : _otherEvents;
        int index = events.Count;
        while (index > 0 && EventOrder.Instance.Compare(events[index - 1], newEvent) > 0)
        {
            index--;
        }

        events.Insert(index, newEvent);
        if (events.Count > capacity)
        {
            events.RemoveAt(0);
        }
    }
}
