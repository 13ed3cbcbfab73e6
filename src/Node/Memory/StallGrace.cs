namespace WebEtcd.Node.Memory;

/// <summary>
/// After a pause of this process, or behind a long queue of work, clients look stalled that only wait for a thread.
/// So queued work may run first, and a client is ended only if it has still not moved.
/// </summary>
internal static class StallGrace
{
    /// <summary>How often the queue of the thread pool is passed. A piece of a response needs several passes.</summary>
    public const int Turns = 10;

    /// <summary>The wait before each turn, in which the sockets report what their clients have read.</summary>
    public static readonly TimeSpan TurnInterval = TimeSpan.FromMilliseconds(10);

    public static async Task WaitAsync(TimeProvider time)
    {
        for (int turn = 0; turn < Turns; turn++)
        {
            await Task.Delay(TurnInterval, time);

            // Timers run ahead of the queue.
            await Task.Yield();
        }
    }
}
