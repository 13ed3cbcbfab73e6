using System.Diagnostics.CodeAnalysis;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Logic.Work;

/// <summary>
/// Decides which thread runs large work, so that the pool keeps threads for writes, leases and health checks. Brief work runs where it is
/// called. Longer work and the first render of a page need one of the slots, which cover half of the pool. Large trees and long work run
/// in order on the value thread: the JSON library keeps its largest buffers for each thread, and this way only one thread has them.
/// Work on a slot or on the value thread waits for nothing, so both queues always advance. Grants bound their length.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds no resource.")]
internal sealed class WorkThreads(MemoryBudget memory)
{
    /// <summary>Work with more steps needs a slot. They take less than a millisecond.</summary>
    public const int FreeSteps = 16 * 1024;

    /// <summary>Work with more steps needs the value thread. They take some tens of milliseconds at most.</summary>
    public const int PoolSteps = 512 * 1024;

    private readonly SemaphoreSlim _slots = new(SlotCount);

    /// <summary>The thread ends after its idle time, which frees its buffers.</summary>
    private readonly ThreadQueue _valueThread = new("large values", mostThreads: 1, TimeSpan.FromSeconds(5));

    private readonly ThreadQueue _longThreads = new("long work", Math.Max(4, Environment.ProcessorCount), TimeSpan.FromMilliseconds(100));

    private readonly ThreadQueue _searchThreads = new("searches", SlotCount, TimeSpan.FromSeconds(1));

    [ThreadStatic]
    private static Caller? s_caller;

    /// <summary>Whether this thread renders a page, whose slot also serves the values of that page.</summary>
    [ThreadStatic]
    private static bool s_isRendering;

    private enum Place
    {
        Pool,
        Slot,
        LongThread,
        ValueThread,
    }

    public static int SlotCount
    {
        get
        {
            ThreadPool.GetMinThreads(out int threads, out _);
            return Math.Max(1, threads / 2);
        }
    }

    /// <summary>The threads on whose behalf this thread works; null outside their work.</summary>
    public static WorkThreads? Current => s_caller?.Owner;

    /// <summary>Whether a caller on this thread will repeat interrupted work.</summary>
    public static bool IsAwaited => s_caller is { Place: Place.Pool or Place.Slot };

    public static CancellationToken Cancellation => s_caller?.Cancellation ?? default;

    /// <summary>The budget of a value for the calling code.</summary>
    public long ValueBytes => Grant.Current?.ValueBytes ?? WorkKind.ValueBytesOf(memory);

    /// <summary>Whether the exception ends the work for its caller, and so must pass every fallback.</summary>
    public static bool Interrupts(Exception error) => error is ThreadNeededException or GrantTooSmallException
        || (error is OperationCanceledException && Cancellation.IsCancellationRequested);

    /// <exception cref="ThreadNeededException">The work must be repeated on the value thread.</exception>
    public static void RequireValueThread()
    {
        if (s_caller is not { Place: Place.ValueThread })
        {
            throw new ThreadNeededException();
        }
    }

    /// <summary>Counts work that is about to be done. The steps of all values of one call add up.</summary>
    /// <param name="stepsOfValue">All steps for the current value, which decide if no caller awaits the work.</param>
    /// <exception cref="ThreadNeededException">The work must be repeated with a slot, or on the value thread.</exception>
    public static void Count(long steps, long stepsOfValue)
    {
        Caller? caller = s_caller;
        if (caller is { Place: Place.LongThread or Place.ValueThread })
        {
            return;
        }

        if ((caller is null ? stepsOfValue : caller.Steps += steps) > PoolSteps)
        {
            throw new ThreadNeededException();
        }

        if (caller is { Place: Place.Pool, Steps: > FreeSteps } && !s_isRendering)
        {
            caller.Place = caller.Owner._slots.Wait(0) ? Place.Slot : throw new ThreadNeededException { IsSlotEnough = true };
        }
    }

    /// <summary>Runs work without side effects on the pool. Returns false if it needs the value thread.</summary>
    public async ValueTask<(bool IsDone, T Result)> TryOnPoolAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        for (Place place = Place.Pool; ; place = Place.Slot)
        {
            try
            {
                return (true, RunAt(place, work, cancellation));
            }
            catch (ThreadNeededException needed) when (!needed.IsSlotEnough)
            {
                return (false, default!);
            }
            catch (ThreadNeededException)
            {
                // A slot must not wait for the circuit of a page.
                await _slots.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs work without side effects where it belongs, and takes no grant for it.</summary>
    public async ValueTask<T> RunAsync<T>(Func<T> work, CancellationToken cancellation) =>
        await TryOnPoolAsync(work, cancellation) is (true, var result) ? result : await RunOnValueThreadAsync(work, cancellation);

    /// <summary>Runs a few milliseconds of a search. It needs no slot, so a read from a hanging disk keeps no page from loading.</summary>
    public Task<T> RunSliceAsync<T>(Func<T> work, CancellationToken cancellation) => _searchThreads.RunAsync(work, cancellation);

    /// <summary>Renders a page with a slot until its first wait, so that a slow page delays no other.</summary>
    public async Task RenderAsync(Func<Task> render, CancellationToken cancellation)
    {
        await _slots.WaitAsync(cancellation);
        Task rendering;
        try
        {
            s_isRendering = true;
            rendering = render();
        }
        finally
        {
            s_isRendering = false;
            _slots.Release();
        }

        await rendering;
    }

    /// <summary>Runs work that may compute and block for as long as it needs. The caller must have a grant.</summary>
    public Task<T> RunLongAsync<T>(Func<T> work, CancellationToken cancellation) =>
        _longThreads.RunAsync(() => RunAt(Place.LongThread, work, cancellation), cancellation);

    public Task<T> RunOnValueThreadAsync<T>(Func<T> work, CancellationToken cancellation) =>
        _valueThread.RunAsync(() => RunAt(Place.ValueThread, work, cancellation), cancellation);

    /// <summary>Releases the slot that the work has, or gets meanwhile.</summary>
    private T RunAt<T>(Place place, Func<T> work, CancellationToken cancellation)
    {
        Caller? outer = s_caller;
        Caller caller = s_caller = new Caller(this, place, cancellation);
        try
        {
            return work();
        }
        finally
        {
            s_caller = outer;
            if (caller.Place == Place.Slot)
            {
                _slots.Release();
            }
        }
    }

    private sealed class Caller(WorkThreads owner, Place place, CancellationToken cancellation)
    {
        public WorkThreads Owner => owner;

        public Place Place { get; set; } = place;

        public long Steps { get; set; }

        public CancellationToken Cancellation => cancellation;
    }
}

/// <summary>Abandons work that is too long for its thread.</summary>
internal sealed class ThreadNeededException : Exception
{
    public bool IsSlotEnough { get; init; }
}
