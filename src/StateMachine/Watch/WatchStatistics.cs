namespace WebEtcd.StateMachine.Watch;

/// <summary>Statistics of all watchers.</summary>
/// <param name="Streams">Open streams.</param>
/// <param name="SlowWatchers">Watchers that are behind, or whose sink is full.</param>
/// <param name="BlockedStreams">Streams whose sink is full, or whose watchers are not all resumed after that.</param>
/// <param name="PendingEvents">Events that wait for full sinks.</param>
/// <param name="EventsSent">Events that sinks have accepted since the start.</param>
/// <param name="PublishedRevision">Last revision that was sent to the watchers. Not updated while there are no watchers.</param>
public readonly record struct WatchStatistics(
    int Streams,
    int Watchers,
    int SlowWatchers,
    int BlockedStreams,
    long PendingEvents,
    long EventsSent,
    long PublishedRevision);
