namespace WebEtcd.Client.Calls;

/// <summary>
/// The delay between retries: no delay until each member has been tried once, then increasing up to a second.
/// The count starts again if a member has responded and the last failure is two seconds ago.
/// </summary>
internal sealed class Backoff(int memberCount)
{
    private const int FirstDelayMilliseconds = 25;
    private const int MaxDelayMilliseconds = 1_000;
    private const int ResetAfterMilliseconds = 2 * MaxDelayMilliseconds;
    private int _failures;
    private long _lastFailureAt;
    private bool _hasResponse;

    /// <summary>Whether there were enough recent failures for each member to have failed once.</summary>
    public bool HasTriedAllMembers => _failures >= memberCount;

    public void RecordResponse() => _hasResponse = true;

    public Task WaitAsync(CancellationToken cancellationToken)
    {
        long now = Environment.TickCount64;
        _failures = _hasResponse && now - _lastFailureAt > ResetAfterMilliseconds ? 1 : _failures + 1;
        (_lastFailureAt, _hasResponse) = (now, false);
        int round = _failures / memberCount;
        int maxDelay = Math.Min(MaxDelayMilliseconds, FirstDelayMilliseconds << Math.Min(round, 6));
        // A random delay, so that clients that failed together do not retry together.
        return round == 0 ? Task.CompletedTask : Task.Delay(Random.Shared.Next(maxDelay / 2, maxDelay), cancellationToken);
    }
}
