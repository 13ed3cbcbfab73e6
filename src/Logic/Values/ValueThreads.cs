namespace WebEtcd.Logic.Values;

/// <summary>
/// Decides which thread interprets a value, so that the pool keeps threads for writes, leases and health checks. Brief work runs where it
/// is called. Longer work needs one of the slots, which cover half of the pool. Large trees and long work run in order on one thread of
/// their own: that is the turn. The JSON library keeps its largest buffers for each thread, and this way only one thread has them.
/// Work that holds a slot or the turn waits for nothing, so both queues always advance. <see cref="ValueAdmission"/> bounds their length.
/// </summary>
internal static class ValueThreads
{
    /// <summary>Work with more steps needs a slot. They take less than a millisecond.</summary>
    public const int FreeSteps = 16 * 1024;

    /// <summary>Work with more steps needs the turn. They take some tens of milliseconds at most.</summary>
    public const int PoolSteps = 512 * 1024;

    /// <summary>The thread ends after this idle time, which frees its buffers.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    private static readonly Lazy<SemaphoreSlim> Slots = new(static () => new SemaphoreSlim(SlotCount));

    private static readonly AsideThreads Aside = new(idleTime: TimeSpan.FromMilliseconds(100));

    /// <summary>It is also the lock of <see cref="s_hasThread"/>.</summary>
    private static readonly LinkedList<Action> Queue = [];
    private static bool s_hasThread;

    [ThreadStatic]
    private static Caller? s_caller;

    private enum Place
    {
        Pool,
        PoolWithSlot,

        /// <summary>A thread of the caller's own, which may compute and block for as long as it needs.</summary>
        Aside,
        Turn,
    }

    public static int SlotCount
    {
        get
        {
            ThreadPool.GetMinThreads(out int threads, out _);
            return Math.Max(1, threads / 2);
        }
    }

    /// <summary>Whether a caller on this thread will repeat interrupted work.</summary>
    public static bool IsAwaited => s_caller is { Place: Place.Pool or Place.PoolWithSlot };

    public static CancellationToken Cancellation => s_caller?.Cancellation ?? default;

    /// <summary>Whether the exception ends the work for its caller, and so must pass every fallback.</summary>
    public static bool Interrupts(Exception error) =>
        error is TurnNeededException || (error is OperationCanceledException && Cancellation.IsCancellationRequested);

    /// <exception cref="TurnNeededException">The work does not have the turn, and must be repeated with it.</exception>
    public static void RequireTurn()
    {
        if (s_caller is not { Place: Place.Turn })
        {
            throw new TurnNeededException();
        }
    }

    /// <summary>Counts work that is about to be done. The steps of all values of one call add up.</summary>
    /// <param name="stepsOfValue">All steps for the current value, which decide if nobody awaits the work.</param>
    /// <exception cref="TurnNeededException">The work must be repeated with a slot, or with the turn.</exception>
    public static void Count(long steps, long stepsOfValue)
    {
        Caller? caller = s_caller;
        if (caller is { Place: Place.Aside or Place.Turn })
        {
            return;
        }

        if ((caller is null ? stepsOfValue : caller.Steps += steps) > PoolSteps)
        {
            throw new TurnNeededException();
        }

        if (caller is { Place: Place.Pool, Steps: > FreeSteps })
        {
            caller.Place = Slots.Value.Wait(0) ? Place.PoolWithSlot : throw new TurnNeededException { IsSlotEnough = true };
        }
    }

    /// <summary>Runs work without side effects on the pool. Returns false if it needs the turn.</summary>
    public static async ValueTask<(bool IsDone, T Result)> TryOnPoolAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        for (Place place = Place.Pool; ; place = Place.PoolWithSlot)
        {
            try
            {
                return (true, RunAs(new Caller(place, cancellation), work));
            }
            catch (TurnNeededException needed) when (!needed.IsSlotEnough)
            {
                return (false, default!);
            }
            catch (TurnNeededException)
            {
                // A slot must not wait for the circuit of a page.
                await Slots.Value.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs work without side effects where it belongs. The caller must be admitted.</summary>
    public static async ValueTask<T> RunAsync<T>(Func<T> work, CancellationToken cancellation) =>
        await TryOnPoolAsync(work, cancellation) is (true, var result) ? result : await RunInTurnAsync(work, cancellation);

    /// <summary>Runs a few milliseconds of work with a slot. It is not repeated, so it must not interpret values.</summary>
    public static async Task<T> RunInSlotAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        await Slots.Value.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return RunAs(new Caller(Place.PoolWithSlot, cancellation), work);
    }

    /// <summary>Runs work of any length on a thread of its own. It is not repeated. The caller must be admitted, which bounds these threads.</summary>
    public static Task<T> RunAsideAsync<T>(Func<T> work, CancellationToken cancellation) => Task.Factory.StartNew(
        () => RunAs(new Caller(Place.Aside, cancellation), work),
        cancellation,
        TaskCreationOptions.HideScheduler | TaskCreationOptions.RunContinuationsAsynchronously,
        Aside);

    /// <summary>
    /// Runs the work with the turn. The task needs no thread of the pool to complete, so a caller may block for it. It never completes
    /// while the work runs, so the caller's admission covers all of the work.
    /// </summary>
    public static Task<T> RunInTurnAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        TaskCompletionSource<T> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var context = ExecutionContext.Capture();
        CancellationTokenRegistration leaving = default;
        LinkedListNode<Action> place = new(() => ExecutionContext.Run(context ?? ExecutionContext.Capture()!, _ => Complete(), null));
        lock (Queue)
        {
            Queue.AddLast(place);
            leaving = cancellation.UnsafeRegister(_ => Leave(), null);
            Monitor.Pulse(Queue);
            if (!s_hasThread)
            {
                new Thread(Serve) { IsBackground = true, Name = "large values" }.UnsafeStart();
                s_hasThread = true;
            }
        }

        return result.Task;

        void Leave()
        {
            lock (Queue)
            {
                if (place.List is not null)
                {
                    Queue.Remove(place);
                    result.SetCanceled(cancellation);
                }
            }
        }

        void Complete()
        {
            try
            {
                result.SetResult(RunAs(new Caller(Place.Turn, cancellation), work));
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                result.SetCanceled(cancellation);
            }
            catch (Exception error)
            {
                result.SetException(error);
            }

            leaving.Unregister();
        }
    }

    private static void Serve()
    {
        while (TryRunNext())
        {
            // A method of its own, so that this frame keeps no values while the thread waits.
        }
    }

    private static bool TryRunNext()
    {
        Action? next;
        lock (Queue)
        {
            while (Queue.First is null && Monitor.Wait(Queue, IdleTime))
            {
                // The caller may have left again.
            }

            next = Queue.First?.Value;
            s_hasThread = next is not null;
            if (next is null)
            {
                return false;
            }

            Queue.RemoveFirst();
        }

        next();
        return true;
    }

    /// <summary>Releases the slot that the caller has, or gets meanwhile.</summary>
    private static T RunAs<T>(Caller caller, Func<T> work)
    {
        Caller? outer = s_caller;
        s_caller = caller;
        try
        {
            return work();
        }
        finally
        {
            s_caller = outer;
            if (caller.Place == Place.PoolWithSlot)
            {
                Slots.Value.Release();
            }
        }
    }

    private sealed class Caller(Place place, CancellationToken cancellation)
    {
        public Place Place { get; set; } = place;

        public long Steps { get; set; }

        public CancellationToken Cancellation => cancellation;
    }
}

internal sealed class TurnNeededException : Exception
{
    public bool IsSlotEnough { get; init; }
}
