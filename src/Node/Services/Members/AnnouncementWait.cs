namespace WebEtcd.Node.Services.Members;

/// <summary>
/// Delays the opening of the client port and the first health checks until this member has announced its name, client URLs and version.
/// Otherwise a client could find a healthy member listed as unstarted. etcd waits for its name and client URLs too. Thread-safe.
/// </summary>
internal sealed class AnnouncementWait(TimeProvider time)
{
    /// <summary>The announcement is a write, so it hangs if the disks of a quorum do. The member must still serve reads and the dashboard then.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _announced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _ended;

    public bool IsAnnounced => _announced.Task.IsCompleted;

    public void MarkAnnounced() => _announced.TrySetResult();

    /// <summary>Call it only after a quorum has responded, because the first call starts the <see cref="Limit"/> of all calls.</summary>
    public Task WaitAsync(CancellationToken cancellation) =>
        LazyInitializer.EnsureInitialized(ref _ended, () => Task.WhenAny(_announced.Task, Task.Delay(Limit, time))).WaitAsync(cancellation);
}
