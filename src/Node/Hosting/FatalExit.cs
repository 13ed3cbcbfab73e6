using System.Diagnostics;
using System.Text;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Ends the process when it cannot stop in order: its memory or its threads have run out, or its stop hangs. For the data that is a
/// crash, which loses nothing that was acknowledged. The way out must work without memory, so the lines and the system calls are prepared.
/// </summary>
internal sealed unsafe class FatalExit
{
    private const int StandardError = 2;
    private const int TickMs = 1000;
    private const int MaxTicksAfterFailure = 15;

    /// <summary>Running calls get 30 seconds, and the last checkpoint follows. The pods of the chart are killed after 60.</summary>
    private const int MaxStopTicks = 50;

    /// <summary>An operator sends SIGQUIT to a node that seems to hang, so its stop is likely to hang too.</summary>
    private const int MaxQuitTicks = 10;

    private const int MaxReportWaitMs = 2000;

    private static readonly ManualResetEvent Ending = new(initialState: false);

    private readonly byte[] _hangLine = Encoding.UTF8.GetBytes(
        "webetcd: the node has failed and cannot shut down cleanly, so it exits now.\n");
    private readonly byte[] _stopLine = Encoding.UTF8.GetBytes(
        $"webetcd: the shutdown has not finished within {MaxStopTicks} s, so the node exits now.\n");
    private readonly byte[] _quitLine = Encoding.UTF8.GetBytes(
        $"webetcd: the shutdown has not finished within {MaxQuitTicks} s of SIGQUIT, so the node exits now.\n");
    private readonly byte[] _threadLine = Encoding.UTF8.GetBytes(
        "webetcd: cannot start a thread. Raise the limit on threads (pids.max of the container, TasksMax= of the unit, or ulimit -u), "
        + "or on address space (ulimit -v), and start the node again.\n");

    private readonly Stream _error = Console.OpenStandardError();
    private readonly delegate* unmanaged<int, byte*, nint, nint> _write = (delegate* unmanaged<int, byte*, nint, nint>)CLibrary.FindExport("write");
    private readonly delegate* unmanaged<int, void> _exit = (delegate* unmanaged<int, void>)CLibrary.FindExport("_exit");
    private volatile byte[] _memoryLine = [];
    private long _heapLimitBytes;
    private volatile bool _hasFailed;
    private volatile bool _isStopping;
    private volatile bool _isQuitting;
    private int _isEnding;
    private int _examiningThread;

    private FatalExit()
    {
    }

    /// <summary>Watches the whole process until it ends. Call it once.</summary>
    public static FatalExit Install(MemoryLimit limit)
    {
        var exit = new FatalExit();
        exit.SetLimit(limit);
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) => exit.OnThrown(thrown.Exception);
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) => exit.OnFailure(unhandled.ExceptionObject as Exception);
        new Thread(exit.Watch) { Name = "fatal exit", IsBackground = true }.Start();
        new Thread(exit.ExitAfterLastLine) { Name = "forced exit", IsBackground = true }.Start();
        return exit;
    }

    public void SetLimit(MemoryLimit limit)
    {
        _memoryLine = Encoding.UTF8.GetBytes($"webetcd: out of memory: the limit is {limit.Text}. Raise it, and start the node again.\n");
        Volatile.Write(ref _heapLimitBytes, limit.HeapBytes);
    }

    public void OnMemoryFull() => End(_memoryLine);

    /// <summary>Call it when the process begins to end, for whatever reason.</summary>
    public void OnStopping() => _isStopping = true;

    /// <summary>Starts the deadline of SIGQUIT, and prints the report. Does not wait long for a standard error that is not read.</summary>
    public void OnQuit(Func<string> writeReport)
    {
        _isQuitting = true;
        var printer = new Thread(() => Print(Encoding.UTF8.GetBytes(writeReport()))) { Name = "state report", IsBackground = true };
        printer.Start();
        printer.Join(MaxReportWaitMs);
    }

    /// <summary>Call it with a failure that stops the node.</summary>
    public void OnFailure(Exception? error)
    {
        _hasFailed = true;
        for (; error is not null; error = error.InnerException)
        {
            if (error is OutOfMemoryException or ThreadStartException)
            {
                End(LineOf(error));
            }
        }
    }

    private long HeapPercent() => GC.GetTotalMemory(forceFullCollection: false) * 100 / Volatile.Read(ref _heapLimitBytes);

    /// <summary>
    /// Acts before any handler does, since one may swallow the exception and leave the node half alive. While most of the heap is free,
    /// only one absurd allocation has failed, and the call that made it fails alone.
    /// </summary>
    private void OnThrown(Exception error)
    {
        if (error is OutOfMemoryException && HeapPercent() >= 50)
        {
            End(LineOf(error));
        }
    }

    /// <summary>The runtime reports a refused thread as lack of memory. Only the stack trace differs, and reading that allocates.</summary>
    private byte[] LineOf(Exception error)
    {
        // If that allocation fails, its exception brings the same thread here again.
        int thread = Environment.CurrentManagedThreadId;
        if (HeapPercent() >= 100 || Interlocked.Exchange(ref _examiningThread, thread) == thread)
        {
            return _memoryLine;
        }

        try
        {
            // In native code, an exception that is just being thrown has no trace yet. The thrower is then still on this stack.
            string trace = error.StackTrace is { Length: > 0 } own ? own : Environment.StackTrace;
            bool isThreadStart = error is ThreadStartException || trace.Contains("System.Threading.Thread.StartCore(", StringComparison.Ordinal);
            return isThreadStart ? _threadLine : _memoryLine;
        }
        catch (OutOfMemoryException)
        {
            return _memoryLine;
        }
    }

    /// <summary>With no memory at all, the runtime cannot even report an exception. It then collects garbage without end.</summary>
    private void Watch()
    {
        CollectorLoad load = default;
        long start = Stopwatch.GetTimestamp();
        int failedTicks = 0;
        int stopTicks = 0;
        int quitTicks = 0;
        while (true)
        {
            Thread.Sleep(TickMs);
            if (load.IsThrashing(Stopwatch.GetElapsedTime(start), GC.GetTotalPauseDuration(), GC.CollectionCount(GC.MaxGeneration), HeapPercent()))
            {
                End(_memoryLine);
            }

            if (_hasFailed && ++failedTicks >= MaxTicksAfterFailure)
            {
                End(_hangLine);
            }

            if (_isStopping && ++stopTicks >= MaxStopTicks)
            {
                End(_stopLine);
            }

            if (_isQuitting && ++quitTicks >= MaxQuitTicks)
            {
                End(_quitLine);
            }
        }
    }

    /// <summary>This thread writes nothing, because the last line may be stuck at a pipe that is not read.</summary>
    private void ExitAfterLastLine()
    {
        Ending.WaitOne();
        Thread.Sleep(TickMs);
        Exit();
    }

    private void End(byte[] line)
    {
        Ending.Set();
        if (Interlocked.Exchange(ref _isEnding, 1) != 0)
        {
            // Another thread is writing its line.
            Thread.Sleep(TickMs);
        }
        else
        {
            Print(line);
        }

        Exit();
    }

    /// <summary>Bypasses the lock of the console, which a log output that hangs may hold.</summary>
    private void Print(byte[] text)
    {
        if (_write is null)
        {
            _error.Write(text);
            return;
        }

        fixed (byte* bytes = text)
        {
            for (nint offset = 0, written = 1; written > 0 && offset < text.Length; offset += written)
            {
                written = _write(StandardError, bytes + offset, text.Length - offset);
            }
        }
    }

    private void Exit()
    {
        int code = _isQuitting ? StopSignals.QuitCode : 1;
        if (_exit is not null)
        {
            _exit(code);
        }

        Environment.Exit(code);
    }
}

/// <summary>Recognizes a process that does almost nothing but collect garbage in a full heap.</summary>
internal struct CollectorLoad
{
    /// <summary>Samples in a row, so that one long collection, or a process that was suspended in one, is not enough.</summary>
    public const int ThrashingSamples = 10;

    private TimeSpan _elapsed;
    private TimeSpan _paused;
    private int _fullCollections;
    private int _badSamples;

    /// <summary>Takes a sample of the totals since the start of the process.</summary>
    public bool IsThrashing(TimeSpan elapsed, TimeSpan paused, int fullCollections, long heapPercent)
    {
        bool isBad = heapPercent >= 75 && fullCollections > _fullCollections && paused - _paused >= (elapsed - _elapsed) * 0.9;
        _badSamples = isBad ? _badSamples + 1 : 0;
        _elapsed = elapsed;
        _paused = paused;
        _fullCollections = fullCollections;
        return _badSamples >= ThrashingSamples;
    }
}
