using System.Diagnostics;
using Microsoft.Extensions.Logging;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Configuration;

/// <summary>
/// Follows the keys of a configuration through every error, and knows when they were last current. A quiet watch does not prove that,
/// so the keys are also compared with the cluster. That finds a restore too, if its revision had caught up before the watch came back.
/// </summary>
/// <param name="name">The prefix or the key, for messages.</param>
internal sealed class RangeFollower(EtcdClient client, EtcdRange range, string name, TimeSpan checkInterval, ILogger log)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private volatile EtcdState? _state;
    private volatile Exception? _error;
    private long _confirmedAt;

    /// <summary>The time since the keys were known to be current; null if they were never read.</summary>
    public TimeSpan? Age => Volatile.Read(ref _confirmedAt) is not 0 and var at ? Stopwatch.GetElapsedTime(at) : null;

    /// <summary>The last error since then.</summary>
    public Exception? Error => _error;

    /// <summary>Follows until it is stopped, and never throws.</summary>
    /// <param name="apply">Gets each state, one at a time.</param>
    /// <param name="failStart">Gets a refusal that comes before the first state, or the last error when the time for the start is over.</param>
    public async Task RunAsync(Action<EtcdState> apply, Action<Exception> failStart, TimeSpan startTimeout, CancellationToken stop)
    {
        using CancellationTokenSource start = new(startTimeout);
        bool isStarting = true;
        Exception? cause = null;
        while (!stop.IsCancellationRequested)
        {
            using var round = CancellationTokenSource.CreateLinkedTokenSource(stop);
            using CancellationTokenRegistration startLimit = isStarting ? start.Token.Register(round.Cancel) : default;
            Task? checks = null;
            try
            {
                await foreach (EtcdState state in client.FollowAsync(range, round.Token).ConfigureAwait(false))
                {
                    startLimit.Unregister();
                    Accept(state, apply);
                    isStarting = false;
                    checks ??= CancelAtDifferenceAsync(round);
                }
            }
            catch (Exception error) when (isStarting)
            {
                cause = BestCause(error, cause);
                if (error is not EtcdException { IsTransient: true })
                {
                    isStarting = false;
                    failStart(cause);
                    RecordError(cause, stop);
                }
            }
            catch (Exception error)
            {
                RecordError(error, round.Token);
            }

            await Task.Delay(RetryDelay, round.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await round.CancelAsync().ConfigureAwait(false);
            await (checks ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    // The end of the start cancels a call. An earlier call that has failed says more than that call's last error.
    private static Exception BestCause(Exception error, Exception? earlier) => error is OperationCanceledException
        ? earlier ?? error.InnerException ?? new EtcdException(EtcdErrorKind.Timeout, "no member has answered")
        : error;

    private void Accept(EtcdState state, Action<EtcdState> apply)
    {
        _state = state;
        if (state.IsFresh)
        {
            Confirm();
        }

        apply(state);
    }

    // A change that is still on its way counts as a difference too. That costs only one more read of all keys.
    private async Task CancelAtDifferenceAsync(CancellationTokenSource round)
    {
        while (!round.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(checkInterval, round.Token).ConfigureAwait(false);
                if (await IsCurrentAsync(round.Token).ConfigureAwait(false))
                {
                    Confirm();
                }
                else
                {
                    await round.CancelAsync().ConfigureAwait(false);
                }
            }
            catch (Exception error)
            {
                RecordError(error, round.Token);
            }
        }
    }

    private async Task<bool> IsCurrentAsync(CancellationToken cancellationToken)
    {
        // An outage may have been a restore, after which the same revision of a key can have another value.
        EtcdListOptions options = new() { KeysOnly = _error is null };
        EtcdState state = _state!;
        int count = 0;
        await foreach (EtcdEntry entry in client.ListAsync(range, options, cancellationToken).ConfigureAwait(false))
        {
            count++;
            EtcdEntry? known = state.Entries.GetValueOrDefault(entry.Key);
            if (known is null || known.ModRevision != entry.ModRevision || known.Version != entry.Version || !options.KeysOnly && known.Value != entry.Value)
            {
                return false;
            }
        }

        return count == state.Entries.Count;
    }

    private void Confirm()
    {
        Volatile.Write(ref _confirmedAt, Stopwatch.GetTimestamp());
        if (Interlocked.Exchange(ref _error, null) is not null)
        {
            log.UpdatedAgain(name);
        }
    }

    // Logs once for each kind of error in an outage.
    private void RecordError(Exception error, CancellationToken ended)
    {
        if (ended.IsCancellationRequested)
        {
            return;
        }

        Exception? last = Interlocked.Exchange(ref _error, error);
        if (last is null || (last as EtcdException)?.Kind != (error as EtcdException)?.Kind)
        {
            log.NotUpdated(name, error.Message);
        }
    }
}
