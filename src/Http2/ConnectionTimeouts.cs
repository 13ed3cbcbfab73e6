namespace WebEtcd.Http2;

/// <summary>
/// Decides when a connection gets a ping, is dead, or has been idle for too long. Data and calls only move these
/// moments later, so the connection needs no check before the earliest of them. Any thread may report data and calls.
/// </summary>
internal sealed class ConnectionTimeouts(Http2Options options, long openedMs)
{
    private long _lastDataMs = openedMs;
    private long _lastUseMs = openedMs;
    private long _pingSentMs;
    private long _nextCheckMs;
    private volatile bool _isAlwaysDue;

    /// <summary>A check has no effect until this moment has passed.</summary>
    public long NextCheckMs => _isAlwaysDue ? 0 : Volatile.Read(ref _nextCheckMs);

    /// <summary>Called after <see cref="KeepDue"/> has changed <see cref="NextCheckMs"/>.</summary>
    public Action? BecameDue { get; set; }

    /// <summary>For the rare connections with further timeouts: those that close, or that have stopped an upload.</summary>
    public void KeepDue()
    {
        _isAlwaysDue = true;
        BecameDue?.Invoke();
    }

    public void OnReceived(long nowMs)
    {
        Volatile.Write(ref _lastDataMs, nowMs);
        Volatile.Write(ref _pingSentMs, 0);
    }

    /// <summary>Call when a call begins or ends.</summary>
    public void OnUsed(long nowMs) => Volatile.Write(ref _lastUseMs, nowMs);

    public TimeoutAction Check(long nowMs, bool hasCalls)
    {
        if (hasCalls)
        {
            OnUsed(nowMs);
        }

        long pingAtMs = Volatile.Read(ref _lastDataMs) + (long)options.PingDelay.TotalMilliseconds;
        long idleAtMs = Volatile.Read(ref _lastUseMs) + (long)options.IdleTimeout.TotalMilliseconds;
        long pingSentMs = Volatile.Read(ref _pingSentMs);

        // While a ping is unanswered, this lies in the past.
        Volatile.Write(ref _nextCheckMs, Math.Min(pingAtMs, idleAtMs));
        if (pingSentMs > 0 && nowMs - pingSentMs > options.PingTimeout.TotalMilliseconds)
        {
            return TimeoutAction.Abort;
        }

        if (nowMs > idleAtMs)
        {
            return TimeoutAction.GoAway;
        }

        if (nowMs > pingAtMs && pingSentMs == 0)
        {
            Volatile.Write(ref _pingSentMs, nowMs);
            return TimeoutAction.Ping;
        }

        return TimeoutAction.None;
    }
}

internal enum TimeoutAction
{
    None,
    Ping,
    GoAway,
    Abort,
}
