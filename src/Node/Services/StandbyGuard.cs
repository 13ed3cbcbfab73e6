using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services;

/// <summary>
/// The restrictions for the clients of a standby cluster: it refuses their writes, has no keys before its first copy, and asks its
/// source before a linearizable read. Every node has a guard, which restricts nothing without a source. Thread-safe.
/// </summary>
internal sealed class StandbyGuard
{
    /// <summary>The gRPC metadata that sets <see cref="CallContext.IsReplication"/>.</summary>
    public const string ReplicationHeader = "webetcd-replication";

    private readonly EtcdStateMachine _machine;
    private readonly string? _source;
    private readonly Func<CancellationToken, ValueTask>? _sourceBarrier;
    private readonly bool _forwardsWrites;

    private StandbyGuard(EtcdStateMachine machine, string? source, Func<CancellationToken, ValueTask>? sourceBarrier, bool forwardsWrites)
    {
        _machine = machine;
        _source = source;
        _sourceBarrier = sourceBarrier;
        _forwardsWrites = forwardsWrites;
    }

    /// <summary>The wait of the health checks for the source. Null unless writes are forwarded: a standby must stay ready for a takeover.</summary>
    public Func<CancellationToken, ValueTask>? HealthBarrier => _forwardsWrites ? _sourceBarrier : null;

    /// <summary>
    /// False until the first copy is complete, because the store would look empty and has no users. The phase alone does not tell:
    /// a cluster can have keys before it begins to follow.
    /// </summary>
    public bool HasKeys => _source is null
        || _machine.Follow.State is { Phase: not FollowTables.Types.Phase.Copying }
        || _machine.Kv.CurrentRevision > 1;

    public static StandbyGuard WithoutSource(EtcdStateMachine machine) => new(machine, source: null, sourceBarrier: null, forwardsWrites: false);

    /// <summary>Refuses writes from now on, although the log may not have an entry about the source yet.</summary>
    /// <param name="sourceBarrier">Waits for the writes that the source has acknowledged.</param>
    public static StandbyGuard ForSource(EtcdStateMachine machine, string source, Func<CancellationToken, ValueTask> sourceBarrier, bool forwardsWrites)
    {
        machine.Follow.Expect(source);
        return new StandbyGuard(machine, source, sourceBarrier, forwardsWrites);
    }

    /// <summary>
    /// Returns the wait of a linearizable read for the source; null if this cluster's own state is enough for the caller.
    /// Pages show the lag, and a watch delivers what it lacks later. Downloads, traces and the start of a watch therefore wait only where
    /// clients move between both clusters, which is when writes are forwarded.
    /// </summary>
    public Func<CancellationToken, ValueTask>? FindSourceBarrier(CallContext context) =>
        context.AcceptsLocalState || context.IsReplication || ((context.IsFromPage || context.IsInternal) && !_forwardsWrites)
            ? null
            : _sourceBarrier;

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
