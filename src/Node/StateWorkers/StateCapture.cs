using System.Collections.Concurrent;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.StateWorkers;

/// <summary>Captures the state at one moment for other threads. The thread that applies entries does so between two batches, and on ticks.</summary>
internal sealed class StateCapture(EtcdStateMachine stateMachine) : IDisposable
{
    private readonly ConcurrentQueue<TaskCompletionSource<CapturedState>> _requests = new();
    private volatile bool _disposed;

    /// <summary>Called with each request, so that an idle member need not wait for its next tick.</summary>
    public required Action Requested { get; init; }

    /// <summary>Returns the state at some moment after this call. The caller must hold off compactions from before the call until it has read the history.</summary>
    public Task<CapturedState> CaptureAsync()
    {
        var request = new TaskCompletionSource<CapturedState>(TaskCreationOptions.RunContinuationsAsynchronously);
        _requests.Enqueue(request);
        if (_disposed)
        {
            FailRequests();
        }

        Requested();
        return request.Task;
    }

    /// <summary>Completes the waiting requests with the current state. Only the thread that applies entries may call this method.</summary>
    public void CompleteRequests()
    {
        if (_requests.IsEmpty)
        {
            return;
        }

        var state = new CapturedState(
            stateMachine.AppliedIndex,
            stateMachine.Kv.CurrentRevision,
            stateMachine.Kv.KeyCount,
            stateMachine.DescribeTables(),
            stateMachine.Kv.OpenHistory());
        while (_requests.TryDequeue(out TaskCompletionSource<CapturedState>? request))
        {
            request.TrySetResult(state);
        }
    }

    public void Dispose()
    {
        _disposed = true;
        FailRequests();
    }

    private void FailRequests()
    {
        while (_requests.TryDequeue(out TaskCompletionSource<CapturedState>? request))
        {
            request.TrySetException(new EtcdException(EtcdErrors.Stopped));
        }
    }
}

/// <summary>The state between two batches of entries.</summary>
/// <param name="Tables">Everything except the history of the keys.</param>
internal sealed record CapturedState(ulong AppliedIndex, long Revision, long KeyCount, byte[] Tables, HistoryView History);
