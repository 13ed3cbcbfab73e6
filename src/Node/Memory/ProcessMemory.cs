using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Finds the memory limit of the process, and gives it to the runtime. Create it before the node. Thread-safe.
/// </summary>
internal sealed class ProcessMemory
{
    /// <summary>Each attempt to shrink the heap stops the process for a full collection.</summary>
    private const int RefreshesPerAttempt = 30;

    private readonly long _flagBytes;
    private readonly ControlGroup? _group;
    private readonly IHeap _heap;
    private readonly long _maxHeapBytes;
    private readonly Lock _gate = new();
    private int _refreshesUntilAttempt;
    private long _guardedBytes;
    private long _killBytes;

    /// <param name="flagBytes">The value of --memory-limit; 0 for none.</param>
    public ProcessMemory(long flagBytes, ControlGroup? group, IHeap heap)
    {
        _flagBytes = flagBytes;
        _group = group;
        _heap = heap;

        // If the runtime has taken its limit from the control group, it has reserved addresses for a heap that is a few times larger.
        // Any other limit is the machine's memory, or a setting of the runtime.
        GroupLimits limits = group?.ReadLimits() ?? default;
        bool isFromGroup = Math.Abs(heap.LimitBytes - Ceilings.HeapOf(limits.MaxBytes)) < heap.LimitBytes / 100;
        _maxHeapBytes = isFromGroup ? 2 * heap.LimitBytes : heap.LimitBytes;
        _killBytes = limits.MaxBytes;
        Limit = MemoryLimit.Choose(flagBytes, limits, _maxHeapBytes);
        LimitHeap();
    }

    public MemoryLimit Limit { get; private set; }

    /// <summary>False while the heap holds more than a lowered limit allows.</summary>
    public bool IsHeapLimited
    {
        get
        {
            lock (_gate)
            {
                return _heap.LimitBytes == CollectorBytes;
            }
        }
    }

    /// <summary>The limit that the <see cref="HeapGuard"/> keeps: the last one that the heap fitted into; 0 for none.</summary>
    public long GuardedBytes => Volatile.Read(ref _guardedBytes);

    /// <summary>The memory at which the kernel kills the process; 0 for none.</summary>
    public long KillBytes => Volatile.Read(ref _killBytes);

    /// <summary>The runtime's own limit. It only stops a process that grows faster than the <see cref="HeapGuard"/> acts.</summary>
    private long CollectorBytes => Limit.Bytes == 0 ? _maxHeapBytes : Math.Min(_maxHeapBytes, Limit.Bytes / 32 * 31);

    /// <summary>Reads the limits of the control group again. Returns true if <see cref="Limit"/> has changed.</summary>
    public bool Refresh()
    {
        GroupLimits? limits = _group?.ReadLimits();
        lock (_gate)
        {
            MemoryLimit before = Limit;
            Volatile.Write(ref _killBytes, limits?.MaxBytes ?? _killBytes);
            Limit = limits is { } read ? MemoryLimit.Choose(_flagBytes, read, _maxHeapBytes) : before;
            if (Limit != before || --_refreshesUntilAttempt <= 0)
            {
                LimitHeap();
            }

            return Limit != before;
        }
    }

    private void LimitHeap()
    {
        _refreshesUntilAttempt = RefreshesPerAttempt;
        if (IsHeapLimited || _heap.TryLimit(CollectorBytes))
        {
            Volatile.Write(ref _guardedBytes, Limit.Bytes);
        }
    }
}

/// <summary>The lowest of the memory limits of the process.</summary>
/// <param name="Bytes">0 for none.</param>
/// <param name="Source">The setting that has the limit.</param>
internal sealed record MemoryLimit(long Bytes, long HeapBytes, string Source)
{
    /// <summary>Whether the heap is smaller than <see cref="Bytes"/> allow, because of the machine or the runtime.</summary>
    public bool IsHeapCapped => Bytes == 0 || HeapBytes < Ceilings.HeapOf(Bytes);

    /// <summary>Names the limit that the heap reaches first.</summary>
    public string Text => IsHeapCapped
        ? $"{HeapBytes >> 20} MiB for the heap (set by the machine or the runtime at the start)"
        : $"{Bytes >> 20} MiB ({Source})";

    /// <summary>Null if the memory is enough. 256M in Kubernetes is 5 % less than 256Mi, and still enough.</summary>
    public string? Warning => HeapBytes < Ceilings.HeapOf(Ceilings.MinLimitBytes) * 9 / 10
        ? $"the heap is limited to {HeapBytes >> 20} MiB, and the node may run out of memory under load; "
            + $"give the process at least {Ceilings.MinLimitBytes >> 20} MiB"
        : null;

    /// <param name="maxHeapBytes">The largest heap that the runtime allows.</param>
    public static MemoryLimit Choose(long flagBytes, GroupLimits group, long maxHeapBytes)
    {
        MemoryLimit Of(long bytes, string source) => new(bytes, Math.Min(maxHeapBytes, Ceilings.HeapOf(bytes)), source);
        MemoryLimit[] limits =
        [
            Of(flagBytes, "--memory-limit"),
            Of(group.MaxBytes, "memory.max of the control group"),
            Of(group.HighBytes, "memory.high of the control group"),
        ];
        return limits.Where(limit => limit.Bytes > 0).MinBy(limit => limit.Bytes) ?? new MemoryLimit(0, maxHeapBytes, "");
    }
}

/// <summary>The heap of the garbage collector.</summary>
internal interface IHeap
{
    long LimitBytes { get; }

    /// <summary>The anonymous resident memory of the process, also outside the heap.</summary>
    long ProcessBytes { get; }

    /// <summary>The size of all objects, with the garbage that is not collected yet.</summary>
    long ObjectBytes { get; }

    /// <summary>All bytes that were allocated since the start.</summary>
    long AllocatedBytes { get; }

    /// <summary>Whether the runtime may collect old objects while the process runs.</summary>
    bool CollectsInBackground { get; set; }

    /// <summary>Collects all garbage, and returns all free memory to the system. Returns the size of the objects in use.</summary>
    long ReleaseGarbage();

    /// <summary>Returns false, and keeps the limit, if the objects in use would leave too little room.</summary>
    bool TryLimit(long bytes);
}
