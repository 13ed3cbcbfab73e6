using WebEtcd.Shared.Memory;

namespace WebEtcd.StateMachine.Watch;

/// <summary>Settings for all watchers of a member.</summary>
public sealed record WatchOptions
{
    /// <summary>Shortest interval of progress notifications, in milliseconds.</summary>
    public const long MinProgressNotifyIntervalMs = 100;

    /// <summary>
    /// Milliseconds without events after which a watcher with progress_notify receives the current revision; at least
    /// <see cref="MinProgressNotifyIntervalMs"/>. Up to a tenth is added at random.
    /// </summary>
    public required long ProgressNotifyIntervalMs { get; init; }

    /// <summary>Maximum number of watchers in all streams together. Default: 1000000.</summary>
    public int MaxWatchers { get; init; } = 1_000_000;

    /// <summary>Counts the watchers. A watcher that does not fit is refused. Null for no limit.</summary>
    public required MemoryShare? Memory { get; init; }

    /// <summary>Returns the most changes of one revision that can be read from history now. Watchers that need a larger one are ended.</summary>
    public required Func<long> MaxRevisionChanges { get; init; }

    /// <summary>Random source for the interval of progress notifications. Used under the store's lock.</summary>
    public Random Jitter { get; init; } = new(1);

    /// <summary>
    /// Intended size of a batch of history, in bytes of keys and values. A batch contains whole revisions, so a large revision can exceed it.
    /// </summary>
    public required long FeedBatchBytes { get; init; }

    /// <summary>
    /// Returns the most bytes of previous values that are read at once. A watcher that alone needs more for one revision is cancelled as
    /// after a compaction.
    /// </summary>
    public required Func<long> MaxPreviousBytes { get; init; }
}
