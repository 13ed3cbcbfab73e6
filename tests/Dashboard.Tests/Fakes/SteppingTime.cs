namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>A clock that only the test moves. Timers run in real time, and measured durations are zero.</summary>
internal sealed class SteppingTime : TimeProvider
{
    private long _ticks = Views.Start.UtcTicks;

    public override DateTimeOffset GetUtcNow() => new(Interlocked.Read(ref _ticks), TimeSpan.Zero);

    public override long GetTimestamp() => 0;

    public void Step(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);
}
