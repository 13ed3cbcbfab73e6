namespace WebEtcd.Logic.Values;

/// <summary>
/// Lets the process build one large tree at a time, by running such work in order on one thread. That thread waits for nothing else, so
/// the queue always advances. The JSON library also keeps its largest buffers for each thread, and this way only one thread has them.
/// </summary>
internal static class LargeTreeTurn
{
    /// <summary>The thread ends after this idle time, which frees its buffers.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    /// <summary>It is also the lock of <see cref="s_hasThread"/>.</summary>
    private static readonly LinkedList<Action> Queue = [];
    private static bool s_hasThread;

    [ThreadStatic]
    private static Caller? s_caller;

    /// <summary>Whether a caller on this thread will await the turn.</summary>
    public static bool IsAwaited => s_caller is not null;

    /// <summary>Whether the exception ends the work for its caller, and so must pass every fallback.</summary>
    public static bool Interrupts(Exception error) =>
        error is TurnNeededException || (error is OperationCanceledException && s_caller is { Cancellation.IsCancellationRequested: true });

    public static void ThrowIfCancelled() => s_caller?.Cancellation.ThrowIfCancellationRequested();

    /// <exception cref="TurnNeededException">The work does not have the turn, and must be repeated with it.</exception>
    public static void Require()
    {
        if (s_caller is not { HasTurn: true })
        {
            throw new TurnNeededException();
        }
    }

    /// <summary>Runs the work on this thread. Returns false if it was interrupted, because it needs the turn.</summary>
    public static bool TryWithout<T>(Func<T> work, CancellationToken cancellation, out T result)
    {
        try
        {
            result = RunAs(new Caller(HasTurn: false, cancellation), work);
            return true;
        }
        catch (TurnNeededException)
        {
            result = default!;
            return false;
        }
    }

    /// <summary>For tests: runs the work on this thread, as if it had the turn.</summary>
    public static T RunHere<T>(Func<T> work) => RunAs(new Caller(HasTurn: true, CancellationToken.None), work);

    /// <summary>Runs the work with the turn. The task needs no thread of the pool to complete, so a caller may block for it.</summary>
    public static Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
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
                place.List?.Remove(place);
            }

            result.TrySetCanceled(cancellation);
        }

        void Complete()
        {
            try
            {
                result.TrySetResult(RunAs(new Caller(HasTurn: true, cancellation), work));
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                result.TrySetCanceled(cancellation);
            }
            catch (Exception error)
            {
                result.TrySetException(error);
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

    private static T RunAs<T>(Caller caller, Func<T> work)
    {
        s_caller = caller;
        try
        {
            return work();
        }
        finally
        {
            s_caller = null;
        }
    }

    private readonly record struct Caller(bool HasTurn, CancellationToken Cancellation);
}

internal sealed class TurnNeededException : Exception;
