namespace WebEtcd.Logic.Work;

/// <summary>
/// Runs work in order on a few threads outside the pool. A thread waits briefly for more work, because a search or a replacement has
/// hundreds of short steps, and a new thread costs as much as one of them. Thread-safe.
/// </summary>
internal sealed class ThreadQueue(string name, int mostThreads, TimeSpan idleTime) : TaskScheduler
{
    /// <summary>It is also the lock of the counts.</summary>
    private readonly LinkedList<Task> _tasks = [];
    private int _threads;
    private int _idleThreads;

    /// <summary>
    /// The task needs no thread of the pool to complete, so a caller may block for it. It never completes while the work runs, so the
    /// caller's grant covers all of the work.
    /// </summary>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        const TaskCreationOptions Options = TaskCreationOptions.HideScheduler | TaskCreationOptions.RunContinuationsAsynchronously;
        Task<T> task = Task.Factory.StartNew(work, cancellation, Options, this);

        // A canceled task ends only when it is executed, and then without its work.
        CancellationTokenRegistration leaving = cancellation.UnsafeRegister(_ => _ = TryDequeue(task) && TryExecuteTask(task), null);
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => leaving.Unregister());
        return task;
    }

    protected override void QueueTask(Task task)
    {
        lock (_tasks)
        {
            if (_tasks.Count >= _idleThreads && _threads < mostThreads)
            {
                new Thread(Serve) { IsBackground = true, Name = name }.UnsafeStart();
                _threads++;
            }

            _tasks.AddLast(task);
            Monitor.Pulse(_tasks);
        }
    }

    protected override bool TryDequeue(Task task)
    {
        lock (_tasks)
        {
            return _tasks.Remove(task);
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
                // Another thread may have taken the task, or its caller has left.
            }

            _idleThreads--;
            next = _tasks.First?.Value;
            if (next is null)
            {
                _threads--;
                return false;
            }

            _tasks.RemoveFirst();
        }

        TryExecuteTask(next);
        return true;
    }
}
