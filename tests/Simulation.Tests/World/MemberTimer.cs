namespace WebEtcd.Simulation.Tests.World;

/// <summary>A timer that runs by the member's clock. While the member is paused it waits, and after the end of its process it never fires.</summary>
internal sealed class MemberTimer(IProcess process, Scheduler scheduler, Action callback) : ITimer
{
    private int _setting;

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        int setting = ++_setting;
        if (dueTime != Timeout.InfiniteTimeSpan)
        {
            FireAfter(dueTime, period, setting);
        }

        return true;
    }

    public void Dispose() => _setting++;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private void FireAfter(TimeSpan dueTime, TimeSpan period, int setting) =>
        scheduler.After(process.Member.Time.WorldUsOf((long)dueTime.TotalMilliseconds), () => process.Member.Arrive(process, () =>
        {
            if (setting != _setting)
            {
                return;
            }

            if (period > TimeSpan.Zero)
            {
                FireAfter(period, period, setting);
            }

            process.Enter(callback);
        }));
}
