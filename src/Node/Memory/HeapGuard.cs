namespace WebEtcd.Node.Memory;

/// <summary>
/// Watches the memory of the whole process, and collects all garbage before the limit is reached. The runtime's own limit cannot do that.
/// The runtime keeps free memory for small and for large objects apart, and fails an allocation although a third of the heap is free.
/// Used by one thread.
/// </summary>
/// <param name="onFull">Called when a collection leaves too little room to go on.</param>
internal sealed class HeapGuard(ProcessMemory process, IHeap heap, Action onFull)
{
    /// <summary>A process gets about 2 MiB of new memory in a millisecond. So it takes at most a quarter of its room between two checks.</summary>
    private const long RoomBytesPerMs = 8 << 20;

    /// <summary>From this limit on, a collection that is not in the background takes too long to be frequent.</summary>
    private const long LargeLimitBytes = 1 << 30;

    private const int MinWaitMs = 2;
    private const int MaxWaitMs = 2000;

    private long _limitBytes;
    private long _markBytes;

    /// <summary>Checks on a thread of its own until the process ends. The threads of the pool may all be busy allocating.</summary>
    public void Start() => new Thread(Run) { Name = "heap guard", IsBackground = true }.Start();

    /// <summary>Returns the milliseconds until the next check.</summary>
    public int Check()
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
    private long LowestMarkBytes => _limitBytes / 32 * 25;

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
