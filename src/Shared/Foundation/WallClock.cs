namespace WebEtcd.Shared.Foundation;

/// <summary>Compares stored times with the clock, which may have been wrong when they were stored.</summary>
public static class WallClock
{
    /// <summary>Clocks of different machines may differ by this much without being taken for wrong.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    /// <summary>Whether a stored time shows that a clock was ahead then, or is behind now.</summary>
    public static bool IsInFuture(DateTimeOffset stored, DateTimeOffset now) => stored - now > Tolerance;

    /// <summary>Whether repeated work is due again. A clock that was set back by more than the interval counts too, or the work would stop.</summary>
    public static bool HasPassed(TimeSpan interval, DateTimeOffset since, DateTimeOffset now) => (now - since).Duration() >= interval;
}
