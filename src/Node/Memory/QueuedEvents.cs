using System.Runtime.InteropServices;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Counts the events in the queues of all watch streams. A large event is held and counted once, also if watchers have read it from
/// history at different times. Small events are counted for each queue, beyond an allowance, so that clients which keep up need no
/// shared counter. Thread-safe.
/// </summary>
internal sealed class QueuedEvents(MemoryShare share, TimeProvider time)
{
    /// <summary>The objects of an event and of its response.</summary>
    private const int EventOverheadBytes = 256;

    private readonly Dictionary<Event, Holders> _largeEvents = new(new SameChange());
    private long _fragmentBytes;

    public MemoryShare Share => share;

    public TimeProvider Time => time;

    /// <summary>The used share, and the fragments that wait outside the queues. Within the share, these would keep themselves out.</summary>
    public long HeldBytes => share.UsedBytes + Volatile.Read(ref _fragmentBytes);

    /// <summary>Bytes of small events that a queue may hold without counting them.</summary>
    public long AllowanceBytes { get; } = Math.Clamp(share.LimitBytes / 4096, 4 << 10, 256 << 10);

    /// <summary>Size of a batch of history.</summary>
    public long BatchBytes { get; } = BatchBytesOf(share);

    /// <summary>The most bytes in one queue, unless they are a single response.</summary>
    public long MaxQueueBytes => 2 * BatchBytes;

    public static long BatchBytesOf(MemoryShare share) => Math.Clamp(share.LimitBytes / 16, 1 << 20, 8 << 20);

    public static bool IsLarge(Event change) => change.PayloadBytes > ClientMemory.SmallBytes;

    /// <summary>What events count if they are small, and so also hold their encoding.</summary>
    public static long MostBytesOf(int eventCount, long payloadBytes) => (2 * payloadBytes) + ((long)eventCount * EventOverheadBytes);

    public static EventBytes Measure(WatchResponse response)
    {
        long small = 0;
        long large = 0;
        for (int i = 0; i < response.Events.Count; i++)
        {
            long bytes = response.Events[i].PayloadBytes;
            if (bytes > ClientMemory.SmallBytes)
            {
                large += bytes;
            }
            else
            {
                small += MostBytesOf(1, bytes);
            }
        }

        return new EventBytes(small, large);
    }

    public void CountFragments(long changeBytes) => Interlocked.Add(ref _fragmentBytes, changeBytes);

    /// <summary>Bytes of the large events of a response that no queue holds yet.</summary>
    public long NewBytesOf(WatchResponse response)
    {
        lock (_largeEvents)
        {
            return response.Events.Sum(change => IsLarge(change) && !_largeEvents.ContainsKey(change) ? change.PayloadBytes : 0);
        }
    }

    /// <summary>Counts the large events of a response, and replaces those that are held already by the held object.</summary>
    public void Hold(WatchResponse response)
    {
        lock (_largeEvents)
        {
            for (int i = 0; i < response.Events.Count; i++)
            {
                Event change = response.Events[i];
                if (!IsLarge(change))
                {
                    continue;
                }

                ref Holders holders = ref CollectionsMarshal.GetValueRefOrAddDefault(_largeEvents, change, out bool isHeld);
                if (!isHeld)
                {
                    holders.Event = change;
                    share.Take(change.PayloadBytes);
                }

                holders.Count++;
                response.Events[i] = holders.Event;
            }
        }
    }

    /// <summary>Undoes <see cref="Hold"/> for one large event.</summary>
    public void Release(Event change)
    {
        lock (_largeEvents)
        {
            if (--CollectionsMarshal.GetValueRefOrNullRef(_largeEvents, change).Count == 0)
            {
                _largeEvents.Remove(change);
                share.Release(change.PayloadBytes);
            }
        }
    }

    private struct Holders
    {
        public Event Event;
        public int Count;
    }

    /// <summary>The generated hash code would read the whole value.</summary>
    private sealed class SameChange : IEqualityComparer<Event>
    {
        public bool Equals(Event? x, Event? y) => ReferenceEquals(x, y) || (x is not null && x.Equals(y));

        public int GetHashCode(Event obj)
        {
            HashCode hash = default;
            hash.Add(obj.Kv.ModRevision);
            hash.Add(obj.PrevKv is null);
            hash.AddBytes(obj.Kv.Key.Span);
            return hash.ToHashCode();
        }
    }
}

/// <summary>The memory of some events, by whether <see cref="QueuedEvents.IsLarge"/>.</summary>
internal readonly record struct EventBytes(long Small, long Large)
{
    public long Total => Small + Large;
}
