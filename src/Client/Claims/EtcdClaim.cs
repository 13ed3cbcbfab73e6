namespace WebEtcd.Client;

/// <summary>A lock or the leadership of an election, which one program at a time holds. Dispose it to release it.</summary>
public abstract class EtcdClaim : IAsyncDisposable
{
    private readonly EtcdLease _lease;

    private protected EtcdClaim(string name, QueuePlace place) => (Name, Key, FencingToken, _lease) = (name, place.Key, place.Revision, place.Lease);

    /// <summary>The name of the lock or the election.</summary>
    public string Name { get; }

    /// <summary>The key in the cluster that exists while the lock or the leadership is held.</summary>
    public EtcdKey Key { get; }

    /// <summary>
    /// A number that is higher for each next holder. Send it with every write to another system, and let that system refuse numbers lower than the highest it has seen: the
    /// programs that send them have lost the lock without noticing it yet. In transactions of the cluster itself, <see cref="EtcdCondition.Held"/> does the same.
    /// </summary>
    public long FencingToken { get; }

    /// <summary>
    /// Is canceled as soon as another program may hold the lock or the leadership, because the cluster could not be reached for too long,
    /// and shortly after its key was deleted or its lease revoked. Stop working then.
    /// </summary>
    public CancellationToken Lost => _lease.Lost;

    private protected EtcdLease Lease => _lease;

    /// <summary>Releases the lock or the leadership. The next program in the queue gets it at once.</summary>
    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _lease.DisposeAsync();
    }
}

/// <summary>A lock that is held until it is disposed, or until the cluster could not be reached for most of its time to live.</summary>
public sealed class EtcdLock : EtcdClaim
{
    /// <summary>Creates a lock for a fake client in tests.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="lease">The lease, whose <see cref="EtcdLease.Lost"/> is used; <see cref="EtcdLease(long, TimeSpan, CancellationToken)"/> creates a lease for tests.</param>
    /// <param name="fencingToken">The value of <see cref="EtcdClaim.FencingToken"/>.</param>
    public EtcdLock(string name, EtcdLease lease, long fencingToken = 1)
        : this(name, QueuePlace.CreateForTest(name, lease, fencingToken))
    {
    }

    internal EtcdLock(string name, QueuePlace place)
        : base(name, place)
    {
    }
}

/// <summary>The leadership of an election. Dispose it to resign.</summary>
public sealed class EtcdLeadership : EtcdClaim
{
    // The key has not been written after this revision, as far as this program knows.
    private long _knownRevision;

    /// <summary>Creates a leadership for a fake client in tests.</summary>
    /// <param name="client">The value of <see cref="Client"/>.</param>
    /// <param name="election">The name of the election.</param>
    /// <param name="lease">The lease, whose <see cref="EtcdLease.Lost"/> is used; <see cref="EtcdLease(long, TimeSpan, CancellationToken)"/> creates a lease for tests.</param>
    /// <param name="fencingToken">The value of <see cref="EtcdClaim.FencingToken"/>.</param>
    public EtcdLeadership(IEtcdClient client, string election, EtcdLease lease, long fencingToken = 1)
        : this(client, election, QueuePlace.CreateForTest(election, lease, fencingToken))
    {
    }

    internal EtcdLeadership(IEtcdClient client, string election, QueuePlace place)
        : base(election, place)
        => (Client, _knownRevision) = (client, place.Revision);

    /// <summary>The client that took part in the election.</summary>
    public IEtcdClient Client { get; }

    /// <summary>Changes the leader's value without a new election.</summary>
    /// <exception cref="EtcdException">The call failed. The kind is <see cref="EtcdErrorKind.LeaseLost"/> if this program no longer leads.</exception>
    public async Task ProclaimAsync(EtcdValue value, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            // A try that was left at a frozen member can arrive late. This condition keeps it from overwriting a newer value.
            var unchanged = EtcdCondition.NotWrittenSince(EtcdRange.Key(Key), Volatile.Read(ref _knownRevision));
            EtcdTransactionPlan plan = Client.Transaction().If(EtcdCondition.Held(this), unchanged).Then(EtcdOperation.Replace(Key, value));
            EtcdTransactionResult result = await plan.CommitAsync(true, cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _knownRevision, result.Revision);
            if (result.Succeeded)
            {
                return;
            }

            if (await HoldsAsync(cancellationToken, EtcdCondition.Held(this), EtcdCondition.ValueIs(Key, value)).ConfigureAwait(false))
            {
                // An earlier try has written the value, and its response was lost.
                return;
            }

            if (!await HoldsAsync(cancellationToken, EtcdCondition.Held(this)).ConfigureAwait(false))
            {
                throw new EtcdException(EtcdErrorKind.LeaseLost, $"the leadership of the election '{Name}' is lost");
            }
        }
    }

    // etcd evaluates a transaction without operations on the member's own state, so this one reads a key.
    private async Task<bool> HoldsAsync(CancellationToken cancellationToken, params EtcdCondition[] conditions)
        => (await Client.Transaction().If(conditions).Then(EtcdOperation.Get(Key)).CommitAsync(cancellationToken).ConfigureAwait(false)).Succeeded;
}

/// <summary>The leader of an election.</summary>
/// <param name="Value">The value that the leader has published, such as its address.</param>
/// <param name="FencingToken">A number that is higher for each next leader.</param>
public sealed record EtcdLeader(EtcdValue Value, long FencingToken);
