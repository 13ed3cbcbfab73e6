namespace WebEtcd.Node.Tests.Foundation;

/// <summary>
/// A clock moved by hand, whose timers fire in order of their moments while it is moved. Counts how often any of them fired.
/// One thread moves it; any thread may create and dispose timers.
/// </summary>
internal sealed class SteppedTime : TimeProvider
{
    private readonly List<Timer> _timers = [];
    private TimeSpan _now;

    public int Fired { get; private set; }

    /// <summary>The timers that are not disposed.</summary>
    public int TimerCount => _timers.Count;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>Runs on the thread that reads the clock, so that a test can act in the middle of an operation.</summary>
    public Action? OnRead { get; set; }

    public override long GetTimestamp()
    {
        OnRead?.Invoke();
        return _now.Ticks;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        lock (_timers)
        {
            _timers.Add(timer);
        }

        return timer;
    }

    public bool HasTimerWithin(TimeSpan span) => FirstDueUntil(_now + span) is not null;

    public void Advance(TimeSpan by)
    {
        TimeSpan end = _now + by;
        while (FirstDueUntil(end) is { } next)
        {
            _now = next.DueAt > _now ? next.DueAt : _now;
            next.DueAt = next.Period > TimeSpan.Zero ? _now + next.Period : TimeSpan.MaxValue;
            Fired++;
            next.Callback();
        }

        _now = end;
    }

    private Timer? FirstDueUntil(TimeSpan end)
    {
        lock (_timers)
        {
            return _timers.Where(timer => timer.DueAt <= end).MinBy(timer => timer.DueAt);
        }
    }

    private sealed class Timer(SteppedTime time, Action callback) : ITimer
    {
        public Action Callback => callback;

        public TimeSpan DueAt { get; set; }

        public TimeSpan Period { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            DueAt = dueTime == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : time._now + dueTime;
            Period = period;
            return true;
        }

        public void Dispose()
        {
            lock (time._timers)
            {
                time._timers.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
