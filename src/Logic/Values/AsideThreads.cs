namespace WebEtcd.Logic.Values;

/// <summary>
/// Starts each task at once, on a thread outside the pool. A thread waits briefly for another task, because a search or a replacement
/// has hundreds of short steps, and a new thread costs as much as one of them.
/// </summary>
internal sealed class AsideThreads(TimeSpan idleTime) : TaskScheduler
{
    /// <summary>It is also the lock of <see cref="_idleThreads"/>.</summary>
    private readonly Queue<Task> _tasks = [];
    private int _idleThreads;

    protected override void QueueTask(Task task)
    {
        lock (_tasks)
        {
            if (_tasks.Count >= _idleThreads)
            {
                new Thread(Serve) { IsBackground = true, Name = "long work" }.UnsafeStart();
            }

            _tasks.Enqueue(task);
            Monitor.Pulse(_tasks);
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private void Serve()
    {
        while (TryRunNext())
        {
            // A method of its own, so that this frame keeps no values while the thread waits.
        }
    }

    private bool TryRunNext()
    {
        Task? next;
        lock (_tasks)
        {
            _idleThreads++;
            while (_tasks.Count == 0 && Monitor.Wait(_tasks, idleTime))
            {
                // Another thread may have taken the task.
            }

            _idleThreads--;
            if (!_tasks.TryDequeue(out next))
            {
                return false;
            }
        }

        TryExecuteTask(next);
        return true;
    }
}
