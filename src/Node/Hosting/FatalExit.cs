using System.Diagnostics;
using System.Text;
using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Ends the process when it cannot stop in order: its memory has run out, or its stop after a failure hangs. For the data that is a
/// crash, which loses nothing that was acknowledged. Nothing on the way out allocates, so the lines and the system calls are prepared.
/// </summary>
internal sealed unsafe class FatalExit
{
    private const int ExitCode = 1;
    private const int StandardError = 2;
    private const int TickMs = 1000;
    private const int MaxStopTicks = 15;

    private readonly byte[] _hangLine = Encoding.UTF8.GetBytes("webetcd: the node has failed and does not stop in order, so it ends now.\n");
    private readonly Stream _error = Console.OpenStandardError();
    private readonly delegate* unmanaged<int, byte*, nint, nint> _write = (delegate* unmanaged<int, byte*, nint, nint>)CLibrary.FindExport("write");
    private readonly delegate* unmanaged<int, void> _exit = (delegate* unmanaged<int, void>)CLibrary.FindExport("_exit");
    private volatile byte[] _memoryLine = [];
    private long _heapLimitBytes;
    private volatile bool _hasFailed;
    private int _isEnding;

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
        return exit;
    }

    public void SetLimit(MemoryLimit limit)
    {
        _memoryLine = Encoding.UTF8.GetBytes($"webetcd: out of memory: the limit is {limit.Text}. Raise it, and start the node again.\n");
        Volatile.Write(ref _heapLimitBytes, limit.HeapBytes);
    }

    public void OnMemoryFull() => End(_memoryLine);

    /// <summary>Call it with a failure that stops the node.</summary>
    public void OnFailure(Exception? error)
    {
        _hasFailed = true;
        for (; error is not null; error = error.InnerException)
        {
            if (error is OutOfMemoryException)
            {
                End(_memoryLine);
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
            End(_memoryLine);
        }
    }

    /// <summary>With no memory at all, the runtime cannot even report an exception. It then collects garbage without end.</summary>
    private void Watch()
    {
        CollectorLoad load = default;
        long start = Stopwatch.GetTimestamp();
        int stopTicks = 0;
        while (true)
        {
            Thread.Sleep(TickMs);
            if (load.IsThrashing(Stopwatch.GetElapsedTime(start), GC.GetTotalPauseDuration(), GC.CollectionCount(GC.MaxGeneration), HeapPercent())
                || Volatile.Read(ref _isEnding) != 0)
            {
                End(_memoryLine);
            }

            if (_hasFailed && ++stopTicks >= MaxStopTicks)
            {
                End(_hangLine);
            }
        }
    }

    private void End(byte[] line)
    {
        if (Interlocked.Exchange(ref _isEnding, 1) != 0)
        {
            // Another thread is writing its line. It may be stuck at a pipe that is not read.
            Thread.Sleep(TickMs);
        }
        else if (_write is null)
        {
            _error.Write(line);
        }
        else
        {
            fixed (byte* bytes = line)
            {
                _write(StandardError, bytes, line.Length);
            }
        }

        if (_exit is not null)
        {
            _exit(ExitCode);
        }

        Environment.Exit(ExitCode);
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
