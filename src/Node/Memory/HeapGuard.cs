using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Watches the memory of the whole process, and collects all garbage before the limit is reached. The runtime's own limit cannot do that.
/// The runtime keeps free memory for small and for large objects apart, and fails an allocation although a third of the heap is free.
/// It also returns garbage to the system when the node is idle or quiet, with or without a limit. Used by one thread.
/// </summary>
/// <param name="onFull">Called when a collection leaves too little room to go on.</param>
internal sealed class HeapGuard(ProcessMemory process, IHeap heap, Action onFull)
{
    /// <summary>A process gets about 2 MiB of new memory in a millisecond. So it takes at most a quarter of its room between two checks.</summary>
    private const long RoomBytesPerMs = 8 << 20;

    /// <summary>From this limit on, a collection that is not in the background takes too long to be frequent.</summary>
    private const long LargeLimitBytes = 1 << 30;

    /// <summary>A node is idle when it has served no call for this long.</summary>
    private const int IdleMs = 5000;

    /// <summary>Less growth is not worth a pause. Nor is less than a quarter, since the pause grows with the heap.</summary>
    private const long IdleGrowthBytes = 6 << 20;

    /// <summary>In a larger process, the pause could delay a heartbeat or the next call noticeably.</summary>
    private const long MostIdleBytes = 256 << 20;

    /// <summary>
    /// A node is quiet when it has served at most <see cref="MostQuietCalls"/> in this time. Calls wait during a
    /// collection, so the pauses must stay far below 1 % of the time.
    /// </summary>
    private const int QuietMs = 60_000;

    private const int MostQuietCalls = 600;

    /// <summary>The pause grows with the heap, while the young generation that it returns does not.</summary>
    private const long MostQuietBytes = 96 << 20;

    private const int MinWaitMs = 2;
    private const int MaxWaitMs = 2000;

    private long _limitBytes;
    private long _markBytes;
    private long _calls;
    private long _idleMs;
    private long _quietMs;
    private long _callsBeforeQuiet;
    private long _leastBytes = long.MaxValue;
    private volatile Func<long>? _countCalls;

    /// <summary>Counts the calls that the node has served and the entries that it has applied; null while the node starts.</summary>
    public Func<long>? CountCalls { get => _countCalls; set => _countCalls = value; }

    /// <summary>Checks on a thread of its own until the process ends. The threads of the pool may all be busy allocating.</summary>
    public void Start() => new Thread(Run) { Name = "heap guard", IsBackground = true }.Start();

    /// <summary>Returns the milliseconds until the next check.</summary>
    public int Check()
    {
        ShrinkIfIdle();
        int waitMs = CheckLimit();
        _idleMs += waitMs;
        _quietMs += waitMs;
        return waitMs;
    }

    private void ShrinkIfIdle()
    {
        long calls = CountCalls?.Invoke() ?? _calls + 1;
        _idleMs = calls == _calls ? _idleMs : 0;
        _calls = calls;
        if (CountCalls is null || calls - _callsBeforeQuiet > MostQuietCalls)
        {
            RestartQuietTime();
        }

        long usedBytes = heap.ProcessBytes;
        _leastBytes = Math.Min(_leastBytes, usedBytes);
        bool mayPause = (_idleMs >= IdleMs && usedBytes <= MostIdleBytes) || (_quietMs >= QuietMs && usedBytes <= MostQuietBytes);
        if (mayPause && usedBytes >= _leastBytes + Math.Max(IdleGrowthBytes, _leastBytes / 4))
        {
            heap.ReleaseGarbage();
            _leastBytes = heap.ProcessBytes;

            // A snapshot, a backup or a watcher that catches up makes garbage without any call, and must not pause at every check.
            _idleMs = 0;
            RestartQuietTime();
        }
    }

    private void RestartQuietTime()
    {
        _quietMs = 0;
        _callsBeforeQuiet = _calls;
    }

    private int CheckLimit()
    {
        long limitBytes = process.GuardedBytes;
        if (limitBytes == 0)
        {
            heap.CollectsInBackground = true;
            return MaxWaitMs;
        }

        if (limitBytes != _limitBytes)
        {
            _limitBytes = limitBytes;
            _markBytes = LowestMarkBytes;
        }

        long usedBytes = heap.ProcessBytes;

        // A full collection must wait for one in the background, and meanwhile the process goes on growing.
        heap.CollectsInBackground = limitBytes >= LargeLimitBytes || usedBytes < limitBytes / 8 * 5;
        if (usedBytes < _markBytes)
        {
            _markBytes = Math.Min(_markBytes, MarkAbove(usedBytes));
        }
        else
        {
            Collect();
            usedBytes = heap.ProcessBytes;
        }

        return (int)Math.Clamp((limitBytes - usedBytes) / RoomBytesPerMs, MinWaitMs, MaxWaitMs);
    }

    /// <summary>The rest of the limit is for code, for the buffers of the kernel, and for what is allocated until a collection begins.</summary>
    private long LowestMarkBytes => Ceilings.MostDataOf(_limitBytes);

    /// <summary>A nearly full process may use a third of its room before the next collection. Otherwise it would do nothing else.</summary>
    private long MarkAbove(long usedBytes) => Math.Max(LowestMarkBytes, usedBytes + Math.Max(_limitBytes / 32, (_limitBytes - usedBytes) / 3));

    private void Collect()
    {
        long allocatedBytes = heap.AllocatedBytes;
        long objectBytes = heap.ReleaseGarbage();

        // The other threads may have run for long before this one goes on. What they have taken must not count.
        long leftBytes = heap.ProcessBytes - (heap.AllocatedBytes - allocatedBytes);
        _markBytes = MarkAbove(leftBytes);

        // The kernel would end the process without a word.
        bool isNearlyKilled = process.KillBytes is > 0 and long killBytes && leftBytes > killBytes / 16 * 15;
        if (objectBytes > LowestMarkBytes || isNearlyKilled)
        {
            onFull();
        }
    }

    private void Run()
    {
        while (true)
        {
            Thread.Sleep(Check());
        }
    }
}
