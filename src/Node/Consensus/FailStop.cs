using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Stops the node after a failure from which it cannot recover: a disk error, a broken invariant, a dead thread or background service. After the first
/// failure no request is acknowledged, and the process ends with a non-zero code.
/// </summary>
internal sealed partial class FailStop(IHostApplicationLifetime lifetime, ILogger<FailStop> logger)
{
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _isTripped;
    private Exception? _firstFailure;
    private ProposalTracker? _tracker;
    private ReadIndexCoordinator? _reads;

    public bool HasFailed => Volatile.Read(ref _firstFailure) is not null;

    public Exception? Failure => Volatile.Read(ref _firstFailure);

    /// <summary>Completes with the first failure.</summary>
    public Task Failed => _failed.Task;

    /// <summary>Called with the first failure, before it is logged, on the thread that has failed.</summary>
    public Action<Exception>? Tripped { get; set; }

    /// <summary>Waits for background work, which never ends after a failure.</summary>
    /// <exception cref="EtcdException">The node has failed.</exception>
    public async Task WaitAsync(Task work, CancellationToken cancellation)
    {
        await Task.WhenAny(work, Failed).WaitAsync(cancellation);
        if (HasFailed)
        {
            throw new EtcdException(EtcdErrors.Stopped);
        }

        await work;
    }

    /// <summary>
    /// Closes this tracker after a failure, so that waiting writes end and new writes are rejected. If the node has already failed, closes it at once.
    /// </summary>
    public void Guard(ProposalTracker tracker)
    {
        Interlocked.Exchange(ref _tracker, tracker);
        CloseIfTripped();
    }

    /// <summary>Closes this coordinator after a failure, so that reads are rejected, because the state may be inconsistent.</summary>
    public void Guard(ReadIndexCoordinator reads)
    {
        Interlocked.Exchange(ref _reads, reads);
        CloseIfTripped();
    }

    public bool IsGuarding(ProposalTracker tracker, ReadIndexCoordinator reads) => _tracker == tracker && _reads == reads;

    public void Trip(Exception error)
    {
        if (Interlocked.Exchange(ref _isTripped, 1) != 0)
        {
            return;
        }

        // Close before the failure becomes visible, so that nothing is acknowledged after it.
        CloseIfTripped();
        Volatile.Write(ref _firstFailure, error);
        Environment.ExitCode = 1;
        Tripped?.Invoke(error);
        _failed.SetResult();
        if (error is not LostDataException)
        {
            LogStopping(error);
        }

        lifetime.StopApplication();
    }

    private void CloseIfTripped()
    {
        if (Volatile.Read(ref _isTripped) != 0)
        {
            Volatile.Read(ref _reads)?.Close(EtcdErrors.Stopped);
            Volatile.Read(ref _tracker)?.Close(EtcdErrors.Stopped);
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "Stopping after an unrecoverable failure")]
    private partial void LogStopping(Exception error);
}
