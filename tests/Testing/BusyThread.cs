namespace WebEtcd.Testing;

/// <summary>Work that a test repeats beside the code that it checks.</summary>
public static class BusyThread
{
    /// <summary>
    /// Repeats an action while a condition holds. It has its own thread and yields after each round, so that it starves neither the
    /// thread pool nor the test on a machine with few processors.
    /// </summary>
    public static Task Repeat(Func<bool> isRunning, Action action) => Task.Factory.StartNew(
        () =>
        {
            while (isRunning())
            {
                action();
                Thread.Yield();
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
}
