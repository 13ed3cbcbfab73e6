namespace WebEtcd.Shared.Foundation;

/// <summary>
/// The calls to something outside the process that have not returned yet. A call that hangs reports nothing itself, so other threads read
/// its age here. Thread-safe; the lock is never held during a call.
/// </summary>
public sealed class OpenWaits(TimeProvider time)
{
    /// <summary>A call that lasts this long is reported as hanging.</summary>
    public static readonly TimeSpan HangTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly List<(long Since, string Target)> _oldestFirst = [];

    /// <summary>The oldest call; a time of zero and an empty target if no call is open.</summary>
    public (TimeSpan Time, string Target) Longest
    {
        get
        {
            lock (_gate)
            {
                return _oldestFirst is [var oldest, ..] ? (time.GetElapsedTime(oldest.Since), oldest.Target) : (TimeSpan.Zero, "");
            }
        }
    }

    public bool IsHanging => Longest.Time >= HangTime;

    /// <summary>Dispose the result when the call has returned.</summary>
    /// <param name="target">The file of the call, if there are several.</param>
    public OpenWait Begin(string target = "")
    {
        long since = time.GetTimestamp();
        lock (_gate)
        {
            _oldestFirst.Add((since, target));
        }

        return new OpenWait(this, since, target);
    }

    internal void End(long since, string target)
    {
        lock (_gate)
        {
            _oldestFirst.Remove((since, target));
        }
    }
}

/// <summary>A call in <see cref="OpenWaits"/>.</summary>
public readonly struct OpenWait(OpenWaits waits, long since, string target) : IDisposable
{
    public void Dispose() => waits.End(since, target);
}
