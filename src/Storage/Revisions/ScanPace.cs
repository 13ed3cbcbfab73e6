namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Pauses a scan of all keys or records while clients write, because the raft thread would otherwise wait for a processor on a small machine. The pauses are longer
/// while the syncs of the log are slow or writes are late. Used by one thread.
/// </summary>
internal sealed class ScanPace(ClientWrites writes, TimeProvider time)
{
    /// <summary>While clients write, the scan pauses this many times as long as it has worked.</summary>
    private const int PausePerWork = 2;

    private static readonly TimeSpan MinWork = TimeSpan.FromMilliseconds(2);

    private readonly CompactionPace _forSlowWrites = new(writes);
    private long _workingSince = time.GetTimestamp();
    private long _seenSyncs = writes.Syncs.Count;

    /// <summary>Call this after each small piece of work.</summary>
    internal void Pause()
    {
        if (NextPause() is { } pause)
        {
            Thread.Sleep(pause);
            _workingSince = time.GetTimestamp();
        }
    }

    /// <summary>Returns null until the scan has worked for a while.</summary>
    internal TimeSpan? NextPause()
    {
        TimeSpan work = time.GetElapsedTime(_workingSince);
        if (work < MinWork)
        {
            return null;
        }

        bool areClientsWriting = writes.Syncs.Count != _seenSyncs;
        _seenSyncs = writes.Syncs.Count;
        long forProcessor = areClientsWriting ? Math.Min(PausePerWork * work.Ticks, CompactionPace.MaxPause.Ticks) : 0;
        return TimeSpan.FromTicks(Math.Max(forProcessor, _forSlowWrites.NextPause().Ticks));
    }
}
