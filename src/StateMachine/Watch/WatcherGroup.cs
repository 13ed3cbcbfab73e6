using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Watch;

/// <summary>
/// Finds the watchers of a key. Watchers of single keys are in a dictionary, watchers of ranges in a tree. Watchers with the same range share a bucket. Not
/// thread-safe.
/// </summary>
internal sealed class WatcherGroup
{
    private readonly Dictionary<ByteString, WatcherBucket> _singleKeyBuckets = [];
    private readonly IntervalTree<WatcherBucket> _rangeBuckets = new();
    private readonly List<WatcherBucket> _foundBuckets = [];

    public int Count { get; private set; }

    public void Add(Watcher watcher)
    {
        WatchRange range = watcher.Range;
        WatcherBucket? bucket = range.IsSingle ? _singleKeyBuckets.GetValueOrDefault(range.Key) : _rangeBuckets.Find(range.Key, range.End);
        if (bucket is null)
        {
            bucket = new WatcherBucket(range);
            if (range.IsSingle)
            {
                _singleKeyBuckets.Add(range.Key, bucket);
            }
            else
            {
                _rangeBuckets.Add(range.Key, range.End, bucket);
            }
        }

        bucket.Add(watcher);
        Count++;
    }

    public void Remove(Watcher watcher)
    {
        WatcherBucket bucket = watcher.Bucket ?? throw new InvalidOperationException("the watcher is in no group");
        bucket.Remove(watcher);
        Count--;
        if (bucket.Watchers.Count == 0)
        {
            if (bucket.Range.IsSingle)
            {
                _singleKeyBuckets.Remove(bucket.Range.Key);
            }
            else
            {
                _rangeBuckets.Remove(bucket.Range.Key, bucket.Range.End);
            }
        }
    }

    /// <summary>
    /// Adds each event to the matching buckets, and each matching bucket once to <paramref name="matchedBuckets"/>. The caller must call
    /// <see cref="WatcherBucket.ClearMatches"/> for these buckets afterwards.
    /// </summary>
    public void Match(IReadOnlyList<Event> events, List<WatcherBucket> matchedBuckets)
    {
        for (int i = 0; i < events.Count; i++)
        {
            Event change = events[i];
            if (_singleKeyBuckets.TryGetValue(change.Kv.Key, out WatcherBucket? single))
            {
                AddMatch(single, change, matchedBuckets);
            }

            if (_rangeBuckets.Count == 0)
            {
                continue;
            }

            _foundBuckets.Clear();
            _rangeBuckets.FindContaining(change.Kv.Key, _foundBuckets);
            foreach (WatcherBucket bucket in _foundBuckets)
            {
                AddMatch(bucket, change, matchedBuckets);
            }
        }
    }

    /// <summary>Adds all watchers, in any order.</summary>
    public void CopyTo(List<Watcher> watchers)
    {
        watchers.EnsureCapacity(watchers.Count + Count);
        foreach (WatcherBucket bucket in _singleKeyBuckets.Values)
        {
            watchers.AddRange(bucket.Watchers);
        }

        _foundBuckets.Clear();
        _rangeBuckets.CopyTo(_foundBuckets);
        foreach (WatcherBucket bucket in _foundBuckets)
        {
            watchers.AddRange(bucket.Watchers);
        }
    }

    /// <summary>The different ranges of the watchers, in etcd's notation; null if there are more.</summary>
    public List<(ByteString Key, ByteString RangeEnd)>? RangesIfAtMost(int maxCount)
    {
        if (_singleKeyBuckets.Count + _rangeBuckets.Count > maxCount)
        {
            return null;
        }

        List<WatcherBucket> buckets = [.. _singleKeyBuckets.Values];
        _rangeBuckets.CopyTo(buckets);
        return buckets.ConvertAll(static bucket => (bucket.Range.Key, bucket.Range.RangeEnd));
    }

    private static void AddMatch(WatcherBucket bucket, Event change, List<WatcherBucket> matchedBuckets)
    {
        if (!bucket.HasMatches)
        {
            matchedBuckets.Add(bucket);
        }

        bucket.AddMatch(change);
    }
}

/// <summary>All watchers of a group with the same range. Matching events are collected once for all of them.</summary>
internal sealed class WatcherBucket(in WatchRange range)
{
    private const int KeptCapacity = 64;

    private readonly List<Watcher> _watchers = [];
    private List<Event> _matchedEvents = [];
    private List<Event>?[]? _eventsByShape;

    /// <summary>One bit for each shape whose previous values did not fit.</summary>
    private int _incompleteShapes;

    public WatchRange Range { get; } = range;

    public IReadOnlyList<Watcher> Watchers => _watchers;

    public bool HasMatches => _matchedEvents.Count > 0;

    public void Add(Watcher watcher)
    {
        watcher.Bucket = this;
        watcher.BucketIndex = _watchers.Count;
        _watchers.Add(watcher);
    }

    /// <summary>Moves the last watcher to the position of the removed watcher, so watchers may be removed during a backward iteration.</summary>
    public void Remove(Watcher watcher)
    {
        Watcher last = _watchers[^1];
        _watchers[watcher.BucketIndex] = last;
        last.BucketIndex = watcher.BucketIndex;
        _watchers.RemoveAt(_watchers.Count - 1);
        watcher.Bucket = null;
    }

    public void AddMatch(Event change) => _matchedEvents.Add(change);

    /// <summary>The matching events for watchers of a shape, in order. Must not be modified.</summary>
    /// <returns>Null if their previous values do not fit into the batch.</returns>
    public List<Event>? MatchesFor(EventShape shape, PreviousValues previousValues)
    {
        if (shape == EventShape.None)
        {
            return _matchedEvents;
        }

        _eventsByShape ??= new List<Event>?[8];
        return _eventsByShape[(int)shape] ??= SelectEvents(shape, previousValues);
    }

    /// <summary>Whether the previous values of one revision, for watchers of a shape, fit into no batch.</summary>
    public bool HasTooManyPreviousBytes(EventShape shape, long revision, PreviousValues previousValues) =>
        previousValues.ExceedLimit(_matchedEvents.Where(change => change.Kv.ModRevision == revision && Includes(shape, change)));

    public void ClearMatches()
    {
        if (_matchedEvents.Capacity > KeptCapacity)
        {
            _matchedEvents = [];
        }
        else
        {
            _matchedEvents.Clear();
        }

        _eventsByShape = null;
        _incompleteShapes = 0;
    }

    private static bool Includes(EventShape shape, Event change) =>
        (shape & (change.Type == Event.Types.EventType.Put ? EventShape.NoPut : EventShape.NoDelete)) == 0;

    private bool IsTooLarge(EventShape shape, PreviousValues previousValues) =>
        previousValues.HasLimit && HasTooManyPreviousBytes(shape, _matchedEvents[0].Kv.ModRevision, previousValues);

    private List<Event>? SelectEvents(EventShape shape, PreviousValues previousValues)
    {
        int shapeBit = 1 << (int)shape;
        if ((_incompleteShapes & shapeBit) != 0)
        {
            return null;
        }

        // Values that will not suffice must not be read beside so many events.
        bool isLarge = (shape & EventShape.PrevKv) != 0 && _matchedEvents.Count > IEventHistory.LargeRevisionChanges;
        if (isLarge && IsTooLarge(shape, previousValues))
        {
            _incompleteShapes |= shapeBit;
            return null;
        }

        var selected = new List<Event>(_matchedEvents.Count);
        foreach (Event change in _matchedEvents)
        {
            if (!Includes(shape, change))
            {
                continue;
            }

            if (((shape & EventShape.PrevKv) == 0 ? change : previousValues.AddTo(change)) is not { } complete)
            {
                _incompleteShapes |= shapeBit;
                return null;
            }

            selected.Add(complete);
        }

        return selected;
    }
}

/// <summary>
/// Adds previous values to events. Each value is read once for all watchers of a batch. Creations have no previous value. If the previous revision is
/// compacted, the event has none either. Used on one thread, for one batch.
/// </summary>
/// <param name="findMaxBytes">Asked once for each batch. No further value is read once the previous values of the batch have this size.</param>
internal sealed class PreviousValues(IEventHistory history, Func<long> findMaxBytes)
{
    /// <summary>The objects of a previous value, of its second event, and of its entry here.</summary>
    private const int ObjectBytes = 320;

    private readonly Dictionary<Event, Event> _withPrevious = new(ReferenceEqualityComparer.Instance);
    private long _bytes;
    private long? _maxBytes;

    public long MaxBytes => _maxBytes ??= findMaxBytes();

    public bool HasLimit => MaxBytes < long.MaxValue;

    /// <summary>The memory of an event's previous value, without reading it. <see cref="AddTo"/> counts the same size.</summary>
    public static long BytesOf(IEventHistory history, Event change) => MemoryOf(history.BytesAt(change.Kv.Key, change.Kv.ModRevision - 1));

    /// <summary>Returns null if the batch has no room for the previous value.</summary>
    public Event? AddTo(Event change)
    {
        bool isCreation = change.Type == Event.Types.EventType.Put && change.Kv.CreateRevision == change.Kv.ModRevision;
        if (isCreation)
        {
            return change;
        }

        if (!_withPrevious.TryGetValue(change, out Event? withPrevious) && _bytes < MaxBytes)
        {
            KeyValue? previous = history.ReadAt(change.Kv.Key, change.Kv.ModRevision - 1);
            _bytes += MemoryOf(previous?.CalculateSize() ?? 0);
            withPrevious = previous is null ? change : new Event { Type = change.Type, Kv = change.Kv, PrevKv = previous };
            _withPrevious.Add(change, withPrevious);
        }

        return withPrevious;
    }

    /// <summary>Whether the previous values of these events alone fill a batch. Reads only the key index.</summary>
    public bool ExceedLimit(IEnumerable<Event> events) => events.Sum(change => BytesOf(history, change)) >= MaxBytes;

    public void Clear()
    {
        _withPrevious.Clear();
        _bytes = 0;
        _maxBytes = null;
    }

    internal static long MemoryOf(int encodedBytes) => encodedBytes == 0 ? 0 : encodedBytes + ObjectBytes;
}
