namespace WebEtcd.Shared.Foundation;

/// <summary>
/// A value from a disk, for callers that must not hang with that disk. The constructor reads it. Later reads run on another thread, one at
/// a time, and callers get the last value meanwhile. Thread-safe.
/// </summary>
/// <param name="patience">How long the caller that begins a read waits for its result.</param>
public sealed class CachedRead<T>(Func<T> read, TimeSpan maxAge, TimeSpan patience, TimeProvider time)
{
    private readonly Lock _gate = new();
    private T _value = read();
    private DateTimeOffset _beganAt = time.GetUtcNow();
    private Task _reading = Task.CompletedTask;

    public T Value
    {
        get
        {
            BeginIfDue()?.Wait(patience);
            lock (_gate)
            {
                return _value;
            }
        }
    }

    private Task? BeginIfDue()
    {
        lock (_gate)
        {
            DateTimeOffset now = time.GetUtcNow();
            if (!_reading.IsCompleted || (now - _beganAt).Duration() < maxAge)
            {
                return null;
            }

            _beganAt = now;
            return _reading = LongWork.RunAsync(Read);
        }
    }

    private void Read()
    {
        T value = read();
        lock (_gate)
        {
            _value = value;
        }
    }
}
