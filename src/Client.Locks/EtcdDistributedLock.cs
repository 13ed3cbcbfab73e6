using Medallion.Threading;
using WebEtcd.Client;

namespace WebEtcd.DistributedLock;

/// <summary>A lock in etcd or WebEtcd.</summary>
public sealed class EtcdDistributedLock : IDistributedLock
{
    private readonly IEtcdClient _client;
    private readonly TimeSpan? _timeToLive;

    /// <summary>Creates a lock object. It does not call the cluster yet.</summary>
    /// <param name="client">The client, which must live longer than the lock is held.</param>
    /// <param name="name">The name of the lock, which is the same in all programs.</param>
    /// <param name="timeToLive">The time after which the lock is released when this program has died; 30 seconds by default.</param>
    public EtcdDistributedLock(EtcdClient client, string name, TimeSpan? timeToLive = null)
        : this((IEtcdClient)client, name, timeToLive)
    {
    }

    /// <inheritdoc cref="EtcdDistributedLock(EtcdClient, string, TimeSpan?)"/>
    public EtcdDistributedLock(IEtcdClient client, string name, TimeSpan? timeToLive = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(name);
        (_client, Name, _timeToLive) = (client, name, timeToLive);
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default)
        => Task.Run(() => TryAcquireAsync(timeout, cancellationToken).AsTask(), CancellationToken.None).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
        => Task.Run(() => AcquireAsync(timeout, cancellationToken).AsTask(), CancellationToken.None).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public async ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        if (timeout == TimeSpan.Zero)
        {
            return await _client.TryLockAsync(Name, _timeToLive, cancellationToken).ConfigureAwait(false) is { } acquired ? new EtcdDistributedLockHandle(acquired) : null;
        }

        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeLimit.CancelAfter(timeout);
        // The timeout limits only the wait behind another holder. A slow or unreachable cluster does not mean that the lock is taken.
        if (timeout != Timeout.InfiniteTimeSpan && await TryFirstAsync(cancellationToken).ConfigureAwait(false) is { } free)
        {
            return new EtcdDistributedLockHandle(free);
        }

        try
        {
            return new EtcdDistributedLockHandle(await _client.LockAsync(Name, _timeToLive, timeLimit.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout = null, CancellationToken cancellationToken = default)
        => await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"the lock '{Name}' was not free within {timeout?.TotalSeconds:0.###} s");

    private async Task<EtcdLock?> TryFirstAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _client.TryLockAsync(Name, _timeToLive, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (_client is not EtcdClient && error is not (EtcdException or OperationCanceledException))
        {
            // A program's fake or strict mock may have only LockAsync.
            return null;
        }
    }
}

/// <summary>A held lock. Dispose it to release the lock.</summary>
public sealed class EtcdDistributedLockHandle : IDistributedSynchronizationHandle
{
    private readonly EtcdLock _lock;

    internal EtcdDistributedLockHandle(EtcdLock acquired) => _lock = acquired;

    /// <inheritdoc/>
    public CancellationToken HandleLostToken => _lock.Lost;

    /// <inheritdoc cref="EtcdClaim.FencingToken"/>
    public long FencingToken => _lock.FencingToken;

    /// <inheritdoc/>
    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _lock.DisposeAsync();
}
