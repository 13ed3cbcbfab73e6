namespace WebEtcd.Simulation.Tests.World;

/// <summary>
/// The clocks of one member. The monotonic clock runs slightly faster or slower than simulated time; the wall clock also jumps. During a step of the member
/// time advances only by the duration of its disk operations.
/// </summary>
internal sealed class MemberTime(Scheduler scheduler) : TimeProvider
{
    private const long Million = 1_000_000;
    private static readonly DateTimeOffset s_epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private long _ratePpm = Million;
    private long _worldUs;
    private long _localUs;

    /// <summary>Duration of the disk operations in the current step, in microseconds of simulated time.</summary>
    public long StallUs { get; set; }

    /// <summary>Error of the wall clock, in microseconds.</summary>
    public long WallOffsetUs { get; set; }

    /// <summary>Speed of the monotonic clock, in millionths of simulated time.</summary>
    public long RatePpm
    {
        get => _ratePpm;
        set
        {
            (_localUs, _worldUs) = (LocalUs, scheduler.NowUs + StallUs);
            _ratePpm = value;
        }
    }

    public override long TimestampFrequency => Million;

    private long LocalUs => _localUs + ((scheduler.NowUs + StallUs - _worldUs) * _ratePpm / Million);

    public override long GetTimestamp() => LocalUs;

    public override DateTimeOffset GetUtcNow() => s_epoch.AddMicroseconds(LocalUs + WallOffsetUs);

    /// <summary>The process that new timers belong to.</summary>
    public IProcess? Process { get; set; }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        IProcess process = Process ?? throw new NotSupportedException("A simulated member cannot wait for a timer before it is put together.");
        var timer = new MemberTimer(process, scheduler, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Converts milliseconds of this clock to microseconds of simulated time.</summary>
    public long WorldUsOf(long localMs) => (localMs * 1000 * Million / _ratePpm) + 1;
}
