using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services;

/// <summary>
/// The restrictions for the clients of a standby cluster: it refuses their writes, has no keys before its first copy, and may have to ask
/// its source before a read. Every node has a guard, which restricts nothing without a source. Thread-safe.
/// </summary>
internal sealed class StandbyGuard
{
    private readonly EtcdStateMachine _machine;
    private readonly string? _source;

    private StandbyGuard(EtcdStateMachine machine, string? source, Func<CancellationToken, ValueTask>? sourceBarrier)
    {
        _machine = machine;
        _source = source;
        SourceBarrier = sourceBarrier;
    }

    /// <summary>Waits for the writes that the source has acknowledged. Null unless this node forwards writes to the source.</summary>
    public Func<CancellationToken, ValueTask>? SourceBarrier { get; }

    /// <summary>
    /// False until the first copy is complete, because the store would look empty and has no users. The phase alone does not tell:
    /// a cluster can have keys before it begins to follow.
    /// </summary>
    public bool HasKeys => _source is null
        || _machine.Follow.State is { Phase: not FollowTables.Types.Phase.Copying }
        || _machine.Kv.CurrentRevision > 1;

    public static StandbyGuard WithoutSource(EtcdStateMachine machine) => new(machine, source: null, sourceBarrier: null);

    /// <summary>Refuses writes from now on, although the log may not have an entry about the source yet.</summary>
    public static StandbyGuard ForSource(EtcdStateMachine machine, string source, Func<CancellationToken, ValueTask>? sourceBarrier)
    {
        machine.Follow.Expect(source);
        return new StandbyGuard(machine, source, sourceBarrier);
    }

    /// <summary>Refuses a client's request that the state machine would refuse, and so spares its log entry.</summary>
    /// <exception cref="EtcdException">This cluster is a standby, and the request would change what it copies.</exception>
    public void RequireWritable(InternalRaftRequest request)
    {
        if (_source is not null && _machine.Follow.ServiceError is { } refusal && EtcdStateMachine.IsRefusedByCopy(request))
        {
            throw new EtcdException(refusal);
        }
    }

    /// <exception cref="EtcdException">The first copy is not complete, so the store would look empty.</exception>
    public void RequireKeys()
    {
        if (!HasKeys)
        {
            throw new EtcdException(EtcdErrors.StillCopying(_source!));
        }
    }
}
