namespace WebEtcd.Shared.Foundation;

/// <summary>A moment in the life of this process, whose age stays right when the wall clock is set. Thread-safe.</summary>
public sealed class MonotonicMoment(TimeProvider time)
{
    /// <summary>Smaller differences are ignored, so that <see cref="WallTime"/> can be compared between reports.</summary>
    private static readonly TimeSpan MinStep = TimeSpan.FromSeconds(1);

    private readonly long _timestamp = time.GetTimestamp();
    private long _wallTicks = time.GetUtcNow().UtcTicks;

    public TimeSpan Age => time.GetElapsedTime(_timestamp);

    /// <summary>The present time of the wall clock, minus <see cref="Age"/>.</summary>
    public DateTimeOffset WallTime
    {
        get
        {
            // The age is read twice, because a pause of this thread would otherwise look like a step of the clock.
            var known = new DateTimeOffset(Volatile.Read(ref _wallTicks), TimeSpan.Zero);
            TimeSpan minAge = Age;
            DateTimeOffset now = time.GetUtcNow();
            TimeSpan maxAge = Age;
            if (now - known >= minAge - MinStep && now - known <= maxAge + MinStep)
            {
                return known;
            }

            Volatile.Write(ref _wallTicks, (now - maxAge).UtcTicks);
            return now - maxAge;
        }
    }
}
