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
    private const int MaxQueuedLines = 10_000;

    private static readonly TimeSpan MaxWaitAtEnd = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _name;
    private readonly OpenWaits _waits;
    private readonly ILogEventSink _queue;

    /// <param name="target">This object disposes it.</param>
    public LogOutput(string name, ILogEventSink target, TimeProvider time)
    {
        _name = name;
        _waits = new OpenWaits(time);
        var watched = new WatchedSink(target, _waits);
        _queue = LoggerSinkConfiguration.CreateSink(sink => sink.Async(queued => queued.Sink(watched), MaxQueuedLines, blockWhenFull: false));
    }

    public void Emit(LogEvent logEvent) => _queue.Emit(logEvent);

    public IEnumerable<Finding> FindProblems()
    {
        TimeSpan wait = _waits.Longest.Time;
        if (wait >= OpenWaits.HangTime)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.LogOutputHangs,
                $"The log output {_name} hangs",
                $"It has not accepted a line for {Units.AgeInSentence(wait)}. The member serves on, and drops lines when their queue is full.",
                "Check the program that reads this output, or the disk of the file. If stdout or stderr hangs, it holds the other one too. "
                + "The page Logs still has the new lines.");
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

    private sealed class WatchedSink(ILogEventSink target, OpenWaits waits) : ILogEventSink, IDisposable
    {
        public void Emit(LogEvent logEvent)
        {
            using OpenWait wait = waits.Begin();
            target.Emit(logEvent);
        }

        public void Dispose()
        {
            using OpenWait wait = waits.Begin();
            (target as IDisposable)?.Dispose();
        }
    }
}
