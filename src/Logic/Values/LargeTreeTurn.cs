namespace WebEtcd.Logic.Values;

/// <summary>
/// Lets the process build one large tree at a time. Only a running thread ever holds the turn, and it waits for nothing meanwhile.
/// Asynchronous callers wait in a queue, and only the first of them gets a thread, so that they block no thread of the pool.
/// </summary>
internal static class LargeTreeTurn
{
    private static readonly SemaphoreSlim Turn = new(1);
    private static readonly SemaphoreSlim FirstInQueue = new(1);

    [ThreadStatic]
    private static Caller s_caller;

    /// <summary>Whether the exception ends the work for its asynchronous caller, and so must pass every fallback.</summary>
    public static bool Interrupts(Exception error) =>
        error is TurnNeededException || (error is OperationCanceledException && s_caller.Cancellation.IsCancellationRequested);

    public static void ThrowIfCancelled() => s_caller.Cancellation.ThrowIfCancellationRequested();

    public static void Take()
    {
        if (s_caller.MustNotBlock)
        {
            throw new TurnNeededException();
        }

        // A page that renders cannot await. The pool replaces a thread that waits for a task, but not one that waits for a lock.
        Turn.WaitAsync(s_caller.Cancellation).GetAwaiter().GetResult();
    }

    public static void Release() => Turn.Release();

    /// <summary>Runs the work on this thread. Returns false if it was interrupted, because it needs the turn.</summary>
    public static bool TryWithout<T>(Func<T> work, CancellationToken cancellation, out T result)
    {
        try
        {
            result = RunAs(new Caller(MustNotBlock: true, cancellation), work);
            return true;
        }
        catch (TurnNeededException)
        {
            result = default!;
            return false;
        }
    }

    /// <summary>Waits until the caller is the first in the queue, and then runs the work on a thread that may block for the turn.</summary>
    public static async Task<T> RunInQueueAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        // The queue must go on even if the caller's circuit is busy.
        await FirstInQueue.WaitAsync(cancellation).ConfigureAwait(false);
        return await Task.Factory.StartNew(
            () =>
            {
                try
                {
                    return RunAs(new Caller(MustNotBlock: false, cancellation), work);
                }
                finally
                {
                    FirstInQueue.Release();
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default).ConfigureAwait(false);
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
            s_caller = default;
        }
    }

    private readonly record struct Caller(bool MustNotBlock, CancellationToken Cancellation);

    private sealed class TurnNeededException : Exception;
}
