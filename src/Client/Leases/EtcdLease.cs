namespace WebEtcd.Client;

/// <summary>A lease that is kept alive in the background until it is disposed. Its keys are deleted when it ends.</summary>
public sealed class EtcdLease : IAsyncDisposable
{
    private readonly LeaseKeeper? _keeper;

    /// <summary>Creates a lease for a fake client in tests. It is not renewed.</summary>
    /// <param name="id">The ID of the lease.</param>
    /// <param name="timeToLive">The value of <see cref="TimeToLive"/>.</param>
    /// <param name="lost">The value of <see cref="Lost"/>.</param>
    public EtcdLease(long id, TimeSpan timeToLive, CancellationToken lost = default) => (Id, TimeToLive, Lost) = (id, timeToLive, lost);

    internal EtcdLease(LeaseKeeper keeper)
        : this(keeper.Id, keeper.TimeToLive, keeper.Lost)
        => _keeper = keeper;

    /// <summary>The ID of the lease in the cluster.</summary>
    public long Id { get; }

    /// <summary>The time that the lease lives after its last renewal.</summary>
    public TimeSpan TimeToLive { get; }

    /// <summary>
    /// Is canceled when the lease was revoked, or could not be renewed for nine tenths of its time to live. The time counts from before each
    /// renewal was sent, so the token is canceled before the lease expires in the cluster, unless this program itself was suspended.
    /// </summary>
    public CancellationToken Lost { get; }

    /// <summary>Ends the lease and deletes its keys. If no member can be reached, they expire after the time to live.</summary>
    public ValueTask DisposeAsync() => _keeper?.DisposeAsync() ?? default;

    /// <inheritdoc cref="LeaseKeeper.LoseWhen"/>
    internal void LoseWhen(Func<CancellationToken, Task<bool>> waitAsync) => _keeper?.LoseWhen(waitAsync);
}
