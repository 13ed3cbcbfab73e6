using Serilog;
using Serilog.Configuration;
using Serilog.Core;
using Serilog.Events;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Logs;

/// <summary>
/// A target of the log, behind a queue and a thread of its own. If it hangs, as a pipe without a reader does, its lines are dropped:
/// logging must never block the raft thread, the Logs page or the end of the process.
/// </summary>
internal sealed class LogOutput : ILogEventSink, IFindingSource, IDisposable
{
    internal const int MaxQueuedBytes = 8 << 20;

    // Estimates of the objects, without their texts.
    private const int LineBytes = 400;
    private const int ValueBytes = 64;
    private const int ExceptionBytes = 2000;

    private static readonly TimeSpan MaxWaitAtEnd = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _name;
    private readonly OpenWaits _waits;
    private readonly ILogEventSink _queue;
    private long _queuedBytes;

    /// <param name="target">This object disposes it.</param>
    public LogOutput(string name, ILogEventSink target, TimeProvider time)
    {
        _name = name;
        _waits = new OpenWaits(time);
        var watched = new WatchedSink(target, this);
        _queue = LoggerSinkConfiguration.CreateSink(sink => sink.Async(queued => queued.Sink(watched), bufferSize: int.MaxValue, blockWhenFull: false));
    }

    public string Name => _name;

    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    /// <summary>How long the target has been writing its current line.</summary>
    public TimeSpan Wait => _waits.Longest.Time;

    public void Emit(LogEvent logEvent)
    {
        long bytes = BytesOf(logEvent);
        if (Interlocked.Add(ref _queuedBytes, bytes) > MaxQueuedBytes)
        {
            Interlocked.Add(ref _queuedBytes, -bytes);
            return;
        }

        _queue.Emit(logEvent);
    }

    public IEnumerable<Finding> FindProblems()
    {
        TimeSpan wait = Wait;
        if (wait >= OpenWaits.HangTime)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.LogOutputHangs,
                $"The log output {_name} hangs",
                $"It has not accepted a line for {Units.AgeInSentence(wait)}. "
                    + "The member keeps serving, and drops lines when their queue is full.",
                "Check the program that reads this output, or the disk of the file. "
                    + "If stdout or stderr hangs, it blocks the other one too. The Logs page still shows the new lines.");
        }
    }

    /// <summary>Writes the queued lines, unless the target hangs. Its thread then ends with the process.</summary>
    public void Dispose()
    {
        Task flush = LongWork.RunAsync(((IDisposable)_queue).Dispose);
        while (!flush.IsCompleted && _waits.Longest.Time < MaxWaitAtEnd)
        {
            flush.Wait(CheckInterval);
        }
    }

    private static long BytesOf(LogEvent line) =>
        LineBytes + BytesOf(line.MessageTemplate.Text) + line.Properties.Values.Sum(BytesOf) + BytesOf(line.Exception);

    private static long BytesOf(LogEventPropertyValue value) => ValueBytes + value switch
    {
        ScalarValue { Value: string text } => BytesOf(text),
        SequenceValue sequence => sequence.Elements.Sum(BytesOf),
        StructureValue structure => structure.Properties.Sum(static property => BytesOf(property.Value)),
        DictionaryValue dictionary => dictionary.Elements.Sum(static pair => BytesOf(pair.Key) + BytesOf(pair.Value)),
        _ => 0,
    };

    private static long BytesOf(Exception? error) => error is null ? 0 : ExceptionBytes + BytesOf(error.Message) + BytesOf(error.InnerException);

    private static long BytesOf(string text) => (long)text.Length * sizeof(char);

    private sealed class WatchedSink(ILogEventSink target, LogOutput output) : ILogEventSink, IDisposable
    {
        public void Emit(LogEvent logEvent)
        {
            Interlocked.Add(ref output._queuedBytes, -BytesOf(logEvent));
            using OpenWait wait = output._waits.Begin();
            target.Emit(logEvent);
        }

        public void Dispose()
        {
            using OpenWait wait = output._waits.Begin();
            (target as IDisposable)?.Dispose();
        }
    }
}
