using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Replaces the whole state of this member with a received snapshot. The transport hands over the data first. Raft then accepts or rejects the snapshot, and
/// requests its installation with the next Ready. The transport receives no other snapshot until the task of <see cref="CreateResultTask"/> completes.
/// </summary>
internal sealed class SnapshotInstaller(
    NodeStorage storage,
    EtcdStateMachine stateMachine,
    ApplyLoop applyLoop,
    ConsensusState state,
    Divergence divergence,
    MonotonicClock clock,
    IEventSink events) : IDisposable
{
    private const string OtherHistory = "it has committed entries that the leader's snapshot lacks";

    private readonly Lock _gate = new();
    private (IncomingSnapshot Data, PreparedRestore State)? _received;
    private TaskCompletionSource? _resultTask;
    private volatile bool _isInstalling;
    private volatile bool _hasInstalled;
    private bool _isClosed;

    public bool IsInstalling => _isInstalling;

    /// <summary>Whether this process has replaced its state with a snapshot of another member.</summary>
    public bool HasInstalled => _hasInstalled;

    /// <summary>Called after an installation, which may have changed the members.</summary>
    public required Action Installed { get; init; }

    /// <summary>
    /// Returns a task that completes when the next snapshot is installed or rejected, and is cancelled when the node stops. Call before
    /// <see cref="PassToRaft"/>. Thread-safe, for one snapshot at a time.
    /// </summary>
    public Task CreateResultTask()
    {
        lock (_gate)
        {
            _resultTask = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_isClosed)
            {
                _resultTask.SetCanceled();
            }

            return _resultTask.Task;
        }
    }

    /// <summary>Passes the message of a received snapshot to Raft, and disposes the data if Raft rejects it. Raft thread only.</summary>
    public void PassToRaft(IncomingSnapshot snapshot, PreparedRestore preparedState, Message message, RaftNode node)
    {
        // A snapshot that Raft has already accepted is installed next.
        if (_received is not null || !MayReplaceState(preparedState, node))
        {
            snapshot.Dispose();
            CompleteResultTask();
            return;
        }

        _received = (snapshot, preparedState);
        if (node.Step(message) == RaftResult.HistoryConflict)
        {
            divergence.Declare(DivergenceProof.Log, OtherHistory);
        }

        if (!node.HasPendingSnapshot)
        {
            _received = null;
            snapshot.Dispose();
            CompleteResultTask();
        }
    }

    /// <summary>Installs the snapshot that has already replaced the log in memory. Raft thread only.</summary>
    public void Install(Snapshot snapshot, HardState hardState)
    {
        (IncomingSnapshot data, PreparedRestore preparedState) = _received is { } received && received.Data.Manifest.AppliedIndex == snapshot.Metadata.Index
            ? received
            : throw new InvalidOperationException($"Raft requests the snapshot at index {snapshot.Metadata.Index}, but its data was not received.");
        _received = null;
        state.SoleVoter.Invalidate();
        _isInstalling = true;
        applyLoop.RunExclusive(() =>
        {
            storage.InstallSnapshot(data, hardState);
            stateMachine.Restore(preparedState, clock.NowMs);
            state.SnapshotIndex = data.Manifest.AppliedIndex;
            state.AppliedIndex = data.Manifest.AppliedIndex;
            _hasInstalled = true;
            applyLoop.OnSnapshotInstalled(data.Manifest.AppliedTerm);
            applyLoop.AfterBatch?.Invoke(data.Manifest.AppliedIndex);
        });
        data.Dispose();
        _isInstalling = false;
        string wait = preparedState.HasIndex ? "" : "; reads waited for its key index, which did not fit into memory beside the old one";
        events.Add(ClusterEventKind.SnapshotInstalled, $"Snapshot at index {snapshot.Metadata.Index} installed{wait}");
        Installed();
        CompleteResultTask();
    }

    /// <summary>Cancels the task of a snapshot that is not installed yet. Call after the raft thread has stopped.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _resultTask?.TrySetCanceled();
        }
    }

    public void Dispose()
    {
        Close();
        _received?.Data.Dispose();
    }

    /// <summary>The installation deletes this member's store. So the snapshot must continue all that is committed here.</summary>
    private bool MayReplaceState(PreparedRestore snapshot, RaftNode node)
    {
        bool contradicts = false;
        applyLoop.RunExclusive(() => contradicts = stateMachine.Terms.Contradicts(snapshot));
        if (contradicts)
        {
            divergence.Declare(DivergenceProof.Snapshot, OtherHistory);
        }

        // Entries that are not applied yet were not compared. The leader sends the snapshot again.
        return !divergence.IsDeclared && state.AppliedIndex >= node.HardState.Commit;
    }

    private void CompleteResultTask()
    {
        lock (_gate)
        {
            _resultTask?.TrySetResult();
        }
    }
}
