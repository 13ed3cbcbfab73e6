namespace WebEtcd.Logic.Messages;

/// <summary>
/// A timeout for what a client sends, counted in checks of one second. After a pause of the process, the clock would blame a client whose
/// bytes only wait to be read. A timer fires once after a pause, however long that was. Thread-safe.
/// </summary>
internal sealed class CountedTimeout : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _expiry = new();
    private readonly ITimer _timer;
    private int _checksLeft;

    public CountedTimeout(TimeSpan timeout, TimeProvider time)
    {
        _checksLeft = (int)(timeout / CheckInterval);
        Expired = _expiry.Token;
        _timer = time.CreateTimer(static self => ((CountedTimeout)self!).Check(), this, CheckInterval, CheckInterval);
    }

    public CancellationToken Expired { get; }

    public void Dispose()
    {
        _timer.Dispose();
        _expiry.Dispose();
    }

    private void Check()
    {
        try
        {
            if (Interlocked.Decrement(ref _checksLeft) == 0)
            {
                _expiry.Cancel();
            }
        }
        catch (ObjectDisposedException)
        {
            // The awaited bytes arrived during this check.
        }
    }
}
