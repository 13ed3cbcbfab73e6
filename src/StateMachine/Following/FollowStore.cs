using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Following;

/// <summary>Whether and how this cluster copies another one, the source. Changed on the apply thread, read on any thread.</summary>
public sealed class FollowStore
{
    private volatile FollowTables? _state;
    private volatile EtcdError? _writeError;
    private volatile EtcdError? _expectedError;

    /// <summary>Null if this cluster has never followed another one. Must not be modified.</summary>
    public FollowTables? State => _state;

    /// <summary>The error for every write of a client; null if this cluster accepts writes. The same on every member.</summary>
    public EtcdError? WriteError => _writeError;

    /// <summary>
    /// Like <see cref="WriteError"/>, for services: they must refuse writes already before this cluster has reached the source for the first time. Known only to nodes that
    /// were started with --follow.
    /// </summary>
    public EtcdError? ServiceError => _writeError ?? (_state is null ? _expectedError : null);

    /// <summary>The position after the last copied record, which can be ahead of the current revision.</summary>
    public Revision NextPosition(long currentRevision) =>
        _state is { NextRevision: > 0 } state ? new Revision(state.NextRevision, state.NextPosition) : new Revision(currentRevision + 1, 0);

    /// <summary>Refuses writes in services until the first log entry about following is applied.</summary>
    public void Expect(string source) => _expectedError = EtcdErrors.FollowsAnotherCluster(source);

    internal void Replace(FollowTables? state)
    {
        _state = state;
        _writeError = state switch
        {
            null or { Phase: FollowTables.Types.Phase.Independent } => null,
            { Phase: FollowTables.Types.Phase.TakingOver } => EtcdErrors.TakesOver(state.Source),
            _ => EtcdErrors.FollowsAnotherCluster(state.Source),
        };
    }

    /// <summary>Records the position after records that readers do not see yet; null if readers see all records.</summary>
    internal void SetHiddenPosition(Revision? next)
    {
        FollowTables state = _state!;
        if (next is not null || state.NextRevision != 0)
        {
            FollowTables changed = state.Clone();
            (changed.NextRevision, changed.NextPosition) = (next?.Main ?? 0, next?.Sub ?? 0);
            _state = changed;
        }
    }
}
