using System.Collections.Concurrent;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Audit;

/// <summary>
/// Queues lines of the audit log. A separate thread writes them, so requests never wait for the disk. When the queue is full because the disk is slow or fails,
/// further lines are dropped and counted. The node's log reports the count at most once a minute. The audit log gets a line with the count as soon as it can be
/// written again.
/// </summary>
internal sealed partial class AuditLog : IFindingSource, IDisposable
{
    private const int BatchBytes = 256 * 1024;
    private const byte EndOfLine = (byte)'\n';
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>Delay after each write. Lines that arrive in this time are written together.</summary>
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>How long a shutdown waits for a disk that does not respond.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<byte[]> _lines = new();
    private readonly object _wakeLock = new();
    private readonly IAuditOutput _output;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _maxQueuedBytes;
    private readonly Thread _writer;
    private readonly OpenWaits _waits;
    private readonly Lock _droppedGate = new();
    private long _queuedBytes;
    private int _isWriterIdle;
    private bool _isStopping;
    private long _unreportedDrops;
    private DateTimeOffset _firstDropTime;
    private DateTimeOffset _warnedAt;

    /// <param name="output">Destination of the lines. The audit log disposes it.</param>
    public AuditLog(IAuditOutput output, TimeProvider time, ILogger logger, long maxQueuedBytes = 16 << 20)
    {
        (_output, _time, _logger, _maxQueuedBytes) = (output, time, logger, maxQueuedBytes);
        _waits = new OpenWaits(time);
        _writer = new Thread(Run) { IsBackground = true, Name = "audit log" };
        _writer.Start();
    }

    public Counter Written { get; } = new();

    public Counter Dropped { get; } = new();

    /// <summary>Queues a line that ends with a newline. Thread-safe; never blocks.</summary>
    public void Add(byte[] line)
    {
        if (Interlocked.Add(ref _queuedBytes, line.Length) > _maxQueuedBytes)
        {
            Interlocked.Add(ref _queuedBytes, -line.Length);
            CountDropped(1);
            return;
        }

        _lines.Enqueue(line);
        if (Interlocked.Exchange(ref _isWriterIdle, 0) == 1)
        {
            Wake();
        }
    }

    public IEnumerable<Finding> FindProblems()
    {
        TimeSpan wait = _waits.Longest.Time;
        if (wait >= OpenWaits.HangTime)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.AuditLogHangs,
                "The audit log is not written",
                $"Its lines have waited for {Units.AgeInSentence(wait)}. "
                    + "The member keeps serving, and drops lines when their queue is full.",
                "Check the disk of --audit-log, or the programs that read stdout and stderr. If a write has failed, the member's log says why.");
        }
    }

    /// <summary>Writes the queued lines, unless the disk fails, and stops the thread.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isStopping, true))
        {
            return;
        }

        Wake();
        if (_writer.Join(StopTimeout))
        {
            _output.Dispose();
        }
        else
        {
            // The thread still uses the output, and ends with the process.
            LogLostAtShutdown(_lines.Count);
        }
    }

    private void Run()
    {
        using var batch = new MemoryStream(BatchBytes);
        while (true)
        {
            // Read before the queue, so that lines which are added just before a shutdown are written.
            bool isStopping = Volatile.Read(ref _isStopping);
            batch.SetLength(0);
            ReportDropped(batch);
            while (batch.Length < BatchBytes && _lines.TryDequeue(out byte[]? line))
            {
                batch.Write(line);
            }

            if (batch.Length > 0)
            {
                if (!TryWrite(batch.GetBuffer().AsSpan(0, (int)batch.Length)))
                {
                    CountDropped(_lines.Count);
                    return;
                }

                Interlocked.Add(ref _queuedBytes, -batch.Length);
                Sleep(BatchInterval);
            }
            else if (isStopping)
            {
                return;
            }
            else
            {
                Interlocked.Exchange(ref _isWriterIdle, 1);
                Sleep(Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Writes lines, and retries until all are written. False if the node is stopping and the last attempt failed.</summary>
    private bool TryWrite(ReadOnlySpan<byte> lines)
    {
        using OpenWait wait = _waits.Begin();
        while (lines.Length > 0)
        {
            bool isLastAttempt = Volatile.Read(ref _isStopping);
            try
            {
                int writtenBytes = _output.Append(lines);
                Written.Add(lines[..writtenBytes].Count(EndOfLine));
                lines = lines[writtenBytes..];
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The node keeps running after any failure of the audit log.
                if (IsTimeForWarning())
                {
                    LogCannotWrite(e.Message, Dropped.Value);
                }

                if (isLastAttempt)
                {
                    CountDropped(lines.Count(EndOfLine));
                    return false;
                }

                Sleep(RetryInterval);
            }
        }

        return true;
    }

    /// <summary>
    /// Waits for this time. If it is infinite, waits until a line is added; set <see cref="_isWriterIdle"/> before. A shutdown ends the wait.
    /// </summary>
    private void Sleep(TimeSpan time)
    {
        lock (_wakeLock)
        {
            bool hasWork = Volatile.Read(ref _isStopping) || (time == Timeout.InfiniteTimeSpan && !_lines.IsEmpty);
            if (!hasWork)
            {
                Monitor.Wait(_wakeLock, time);
            }
        }
    }

    private void Wake()
    {
        lock (_wakeLock)
        {
            Monitor.Pulse(_wakeLock);
        }
    }

    /// <summary>Counts a line that could not be created.</summary>
    public void CountLostLine() => CountDropped(1);

    private void CountDropped(int lines)
    {
        Dropped.Add(lines);
        lock (_droppedGate)
        {
            _firstDropTime = _unreportedDrops == 0 ? _time.GetUtcNow() : _firstDropTime;
            _unreportedDrops += lines;
        }

        if (IsTimeForWarning())
        {
            LogTooSlow(Dropped.Value);
        }
    }

    private void ReportDropped(MemoryStream batch)
    {
        long droppedCount;
        DateTimeOffset since;
        lock (_droppedGate)
        {
            (droppedCount, since, _unreportedDrops) = (_unreportedDrops, _firstDropTime, 0);
        }

        if (droppedCount > 0)
        {
            var line = AuditLine.Begin(_time.GetUtcNow());
            line.Number("dropped", droppedCount);
            line.Time("since", since);
            byte[] bytes = line.End();
            Interlocked.Add(ref _queuedBytes, bytes.Length);
            batch.Write(bytes);
        }
    }

    private bool IsTimeForWarning()
    {
        lock (_droppedGate)
        {
            DateTimeOffset now = _time.GetUtcNow();
            if (!WallClock.HasPassed(WarningInterval, _warnedAt, now))
            {
                return false;
            }

            _warnedAt = now;
            return true;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot write the audit log, retrying every second: {Reason}. Lines dropped since the start: {Dropped}")]
    private partial void LogCannotWrite(string reason, long dropped);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Audit log lines arrive faster than they can be written. Lines dropped since the start: {Dropped}")]
    private partial void LogTooSlow(long dropped);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot write the audit log; at least {Lines} lines are lost at shutdown")]
    private partial void LogLostAtShutdown(int lines);
}

/// <summary>Destination of the audit log. Used by one thread.</summary>
internal interface IAuditOutput : IDisposable
{
    /// <summary>Writes one or more of the lines, beginning with the first. Never writes only a part of a line.</summary>
    /// <returns>Number of bytes written. After an exception, no line counts as written.</returns>
    /// <exception cref="IOException">Writing failed; try again later.</exception>
    int Append(ReadOnlySpan<byte> lines);
}

/// <summary>Writes the audit log to standard output, for containers whose output is collected.</summary>
internal sealed class StandardOutput : IAuditOutput
{
    private readonly Stream _stream = Console.OpenStandardOutput();

    public int Append(ReadOnlySpan<byte> lines)
    {
        _stream.Write(lines);
        _stream.Flush();
        return lines.Length;
    }

    public void Dispose() => _stream.Dispose();
}
