using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Makes the reads of a standby linearizable: clients write to the source, so a read waits until this member has the
/// revision that the source has now. One call to the source serves all reads that wait when it is sent. Thread-safe.
/// </summary>
/// <param name="isCopy">Whether this cluster still follows the source.</param>
/// <param name="readSourceRevision">A linearizable read of the source. Throws <see cref="FollowSourceException"/>.</param>
internal sealed class SourceReadBarrier(Func<bool> isCopy, Func<Task<long>> readSourceRevision, RevisionWaits revisions, TimeProvider time)
{
    private const string Alternative =
        "A serializable read needs no source, but may return old data (etcdctl: --consistency=s, REST: ?serializable on /api/v1/keys)";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    private readonly Lock _gate = new();
    private Task _currentRound = Task.CompletedTask;
    private Task<long>? _nextRound;

    public static SourceReadBarrier For(IFollowSource source, EtcdStateMachine machine, TimeProvider time) => new(
        () => machine.Follow.ServiceError is not null,
        () => ReadRevisionAsync(source, machine),
        new RevisionWaits(() => machine.Kv.CurrentRevision, time),
        time);

    /// <summary>Call it after the read index, so that this member knows about a takeover that has ended before the read began.</summary>
    /// <exception cref="EtcdException">The source does not answer, or its revision does not arrive in time.</exception>
    public ValueTask WaitAsync(CancellationToken cancellation) => isCopy() ? new ValueTask(WaitForSourceAsync(cancellation)) : default;

    private static async Task<long> ReadRevisionAsync(IFollowSource source, EtcdStateMachine machine)
    {
        if (machine.Follow.State is null)
        {
            // The keys are from before --follow, and may never have been the source's.
            throw new FollowSourceException($"this cluster has not begun to replicate {source.Name}");
        }

        SourceState state = await HistoryGuard.ReadSameSourceAsync(source, machine, CancellationToken.None);
        return state.IsCopy ? await source.ReadRevisionAsClientAsync(CancellationToken.None) : state.Revision;
    }

    private async Task WaitForSourceAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            await revisions.WaitAsync(await JoinNextRound().WaitAsync(wait.Token), wait.Token);
        }
        catch (Exception error) when (error is FollowSourceException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // After a takeover, this member has all that the source has acknowledged.
            if (isCopy())
            {
                string reason = error is FollowSourceException ? error.Message : "its revision has not arrived in time";
                throw new EtcdException(
                    StatusCode.Unavailable, $"etcdserver: the followed cluster does not confirm the read: {reason.TrimEnd('.')}. {Alternative}");
            }
        }
    }

    /// <summary>A call that is under way may be older than the read, so the read needs the next one.</summary>
    private Task<long> JoinNextRound()
    {
        lock (_gate)
        {
            return _nextRound ??= RunRoundAsync(_currentRound);
        }
    }

    private async Task<long> RunRoundAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_gate)
        {
            _currentRound = _nextRound!;
            _nextRound = null;
        }

        return await readSourceRevision();
    }
}
