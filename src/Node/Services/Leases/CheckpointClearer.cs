using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Leases;

/// <summary>
/// Clears the checkpoints of renewed leases through the log. One entry is on its way at a time, and the renewals that arrive meanwhile share
/// the next ones. A lease waits in at most one batch. Thread-safe.
/// </summary>
internal sealed class CheckpointClearer(EtcdStateMachine stateMachine, Proposer proposer)
{
    /// <summary>etcd's limit for the checkpoints in an entry.</summary>
    public const int MaxLeasesPerEntry = 1000;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Task<EtcdError?>> _waitingLeases = [];
    private Task<EtcdError?> _lastBatch = Task.FromResult<EtcdError?>(null);

    /// <summary>The leases of the last batch; null once it has begun.</summary>
    private List<long>? _openBatch;

    /// <summary>Returns when the checkpoints that the log had for this lease at the call are cleared.</summary>
    /// <exception cref="EtcdException">This member is not the leader, or the entry was not applied in time.</exception>
    public async Task ClearAsync(long id, CancellationToken cancellation)
    {
        EtcdError? error = await Join(id).WaitAsync(cancellation);

        // The renewals of a batch must not run on the thread that begins the next one.
        await Task.Yield();
        if (error is not null)
        {
            throw new EtcdException(error);
        }
    }

    private Task<EtcdError?> Join(long id)
    {
        lock (_gate)
        {
            if (_waitingLeases.TryGetValue(id, out Task<EtcdError?>? batch))
            {
                return batch;
            }

            if (_openBatch is not { Count: < MaxLeasesPerEntry })
            {
                _openBatch = [];
                _lastBatch = RunAsync(_openBatch, _lastBatch.IsCompleted ? null : _lastBatch);
            }

            _openBatch.Add(id);
            return _waitingLeases[id] = _lastBatch;
        }
    }

    private async Task<EtcdError?> RunAsync(List<long> ids, Task<EtcdError?>? previous)
    {
        await Task.Yield();

        // A failure ends the waiting batches too. Otherwise their timeouts would add up.
        EtcdError? error = previous is null ? null : await previous;
        lock (_gate)
        {
            ids.ForEach(id => _waitingLeases.Remove(id));
            _openBatch = _openBatch == ids ? null : _openBatch;
        }

        return error ?? await ProposeAsync(ids);
    }

    private async Task<EtcdError?> ProposeAsync(List<long> ids)
    {
        // The previous batch may have cleared some of them.
        ulong appliedIndex = stateMachine.AppliedIndex;
        ids.RemoveAll(id => !stateMachine.Leases.HasCheckpoint(id, appliedIndex));
        if (ids.Count == 0)
        {
            return null;
        }

        var clearing = new LeaseCheckpointRequest();
        clearing.Checkpoints.AddRange(ids.Select(static id => new LeaseCheckpoint { ID = id, RemainingTTL = 0 }));
        try
        {
            var request = new InternalRaftRequest { LeaseCheckpoint = clearing };
            await proposer.ProposeAsLeaderAsync<LeaseCheckpointResponse>(request, CancellationToken.None, isPriority: true);
            return null;
        }
        catch (EtcdException failure)
        {
            return failure.Error;
        }
    }
}
