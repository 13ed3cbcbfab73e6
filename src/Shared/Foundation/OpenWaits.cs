using System.Runtime.CompilerServices;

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
    private readonly List<(long Since, string Target, string Operation)> _oldestFirst = [];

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

    /// <summary>All open calls, oldest first.</summary>
    public IReadOnlyList<(TimeSpan Time, string Target, string Operation)> List()
    {
        lock (_gate)
        {
            return [.. _oldestFirst.Select(call => (time.GetElapsedTime(call.Since), call.Target, call.Operation))];
        }
    }

    /// <summary>Dispose the result when the call has returned.</summary>
    /// <param name="target">The file of the call, if there are several.</param>
    public OpenWait Begin(string target = "", [CallerMemberName] string operation = "")
    {
        long since = time.GetTimestamp();
        lock (_gate)
        {
            _oldestFirst.Add((since, target, operation));
        }

        return new OpenWait(this, since, target, operation);
    }

    internal void End(long since, string target, string operation)
    {
        lock (_gate)
        {
            _oldestFirst.Remove((since, target, operation));
        }
    }
}

/// <summary>A call in <see cref="OpenWaits"/>.</summary>
public readonly struct OpenWait(OpenWaits waits, long since, string target, string operation) : IDisposable
{
    public void Dispose() => waits.End(since, target, operation);
}
