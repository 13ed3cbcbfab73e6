using System.Diagnostics;
using System.Runtime.InteropServices;

namespace WebEtcd.Bench.Disks;

/// <summary>Starts processes whose syncs can be delayed or made to hang. Their reads and writes keep their speed. Thread-safe.</summary>
internal sealed class SlowDisk
{
    /// <summary>A sync that already waits follows a changed setting within this time.</summary>
    private static readonly TimeSpan SettingInterval = TimeSpan.FromMilliseconds(5);

    private volatile int _delayMs;
    private volatile bool _isHanging;
    private long _syncs;
    private int _waitingSyncs;

    /// <summary>The time that is added to each sync. Syncs of several threads wait side by side.</summary>
    public int DelayMs { get => _delayMs; set => _delayMs = value; }

    public bool IsHanging { get => _isHanging; set => _isHanging = value; }

    /// <summary>The number of syncs that have begun.</summary>
    public long Syncs => Interlocked.Read(ref _syncs);

    public int WaitingSyncs => Volatile.Read(ref _waitingSyncs);

    /// <summary>Returns why this system cannot delay syncs; null if it can.</summary>
    public static string? FindObstacle()
    {
        try
        {
            new SlowDisk().RunFiltered(static () => { });
            return null;
        }
        catch (IOException error)
        {
            return error.Message;
        }
    }

    /// <summary>Starts a child process. Its syncs fail once this process has ended.</summary>
    /// <exception cref="IOException">This system cannot delay syncs.</exception>
    public Process? Start(ProcessStartInfo start)
    {
        // The first Process.Start would create the runtime's signal thread, which would pass the filter on to the thread pool. This creates it earlier.
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, static _ => { }).Dispose();
        Process? process = null;
        RunFiltered(() => process = Process.Start(start));
        return process;
    }

    /// <summary>Uses a new thread, because a filter cannot be removed.</summary>
    private void RunFiltered(Action action)
    {
        SyncListener? listener = null;
        var work = new Task(() =>
        {
            listener = SyncListener.FilterThisThread();
            action();
        });
        var filtered = new Thread(work.RunSynchronously);
        filtered.Start();
        filtered.Join();
        if (listener is not null)
        {
            new Thread(() => DelaySyncs(listener)) { IsBackground = true, Name = "slow disk" }.Start();
        }
        work.GetAwaiter().GetResult();
    }

    /// <summary>Ends with the last process that has the filter. The queue holds one sync for each waiting thread.</summary>
    private void DelaySyncs(SyncListener listener)
    {
        var waiting = new Queue<(ulong Id, long Began)>();
        while (!listener.IsUnused)
        {
            TimeSpan wait = waiting.Count == 0 ? TimeSpan.FromHours(1) : NextWait(waiting.Peek().Began);
            if (wait <= TimeSpan.Zero)
            {
                Interlocked.Decrement(ref _waitingSyncs);
                listener.Resume(waiting.Dequeue().Id);
            }
            else if (listener.Receive(wait) is { } sync)
            {
                waiting.Enqueue((sync, Stopwatch.GetTimestamp()));
                Interlocked.Increment(ref _syncs);
                Interlocked.Increment(ref _waitingSyncs);
            }
        }
        Interlocked.Add(ref _waitingSyncs, -waiting.Count);
        listener.Dispose();
    }

    private TimeSpan NextWait(long began)
    {
        TimeSpan left = TimeSpan.FromMilliseconds(DelayMs) - Stopwatch.GetElapsedTime(began);
        return IsHanging || left > SettingInterval ? SettingInterval : left;
    }
}
