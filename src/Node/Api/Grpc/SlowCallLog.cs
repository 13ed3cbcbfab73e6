namespace WebEtcd.Node.Api.Grpc;

/// <summary>
/// Logs the first slow calls of each period, and at its end how many were left out. Under overload all calls are slow, and a line for
/// each would add to the load. Thread-safe.
/// </summary>
internal sealed class SlowCallLog : IDisposable
{
    public const int LinesPerPeriod = 10;

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ILogger _logger;
    private readonly ITimer _periodEnd;
    private int _calls;
    private TimeSpan _longestLeftOut;

    public SlowCallLog(ILogger logger, TimeProvider time)
    {
        _logger = logger;
        _periodEnd = time.CreateTimer(static log => ((SlowCallLog)log!).EndPeriod(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Add(string path, string peer, TimeSpan duration)
    {
        lock (_gate)
        {
            _calls++;
            if (_calls == 1)
            {
                _periodEnd.Change(Period, Timeout.InfiniteTimeSpan);
            }

            if (_calls > LinesPerPeriod)
            {
                _longestLeftOut = duration > _longestLeftOut ? duration : _longestLeftOut;
                return;
            }
        }

        GrpcLog.SlowCall(_logger, path, peer, (long)duration.TotalMilliseconds);
    }

    public void Dispose()
    {
        _periodEnd.Dispose();
        EndPeriod();
    }

    private void EndPeriod()
    {
        int leftOut;
        TimeSpan longest;
        lock (_gate)
        {
            (leftOut, longest) = (_calls - LinesPerPeriod, _longestLeftOut);
            (_calls, _longestLeftOut) = (0, TimeSpan.Zero);
        }

        if (leftOut > 0)
        {
            GrpcLog.SlowCallsLeftOut(_logger, (int)Period.TotalSeconds, leftOut, (long)longest.TotalMilliseconds);
        }
    }
}
