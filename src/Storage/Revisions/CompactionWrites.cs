namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Keeps a compaction from writing faster than the disk. Clients wait for syncs of the log, and these wait for earlier writes of the same disk: up to half a second if nothing
/// limits the compaction.
/// </summary>
/// <param name="pace">Says how long to pause; null to neither wait nor pause.</param>
/// <param name="pausesEnded">Ends a pause.</param>
/// <param name="pageBytes">The compaction waits each time after it has written this much.</param>
/// <param name="flushedUntil">The log was written to its files up to this address.</param>
internal sealed class CompactionWrites(RevisionDevice device, CompactionPace? pace, ManualResetEventSlim pausesEnded, int pageBytes, long flushedUntil)
{
    private long _waitedUntil = flushedUntil;
    private int _bytes;

    /// <summary>Call this after each record that the compaction has written.</summary>
    /// <param name="newFlushedUntil">The log was written to its files up to this address, with the records of clients.</param>
    internal void Written(int bytes, long newFlushedUntil)
    {
        _bytes += bytes;
        if (pace is null || _bytes < pageBytes)
        {
            return;
        }

        _bytes = 0;
        device.WaitForWriting(_waitedUntil, newFlushedUntil);
        _waitedUntil = newFlushedUntil;
        Pause();
    }

    /// <summary>Pauses if the syncs of the log are slow, or writes are late.</summary>
    internal void Pause()
    {
        if (pace is not null)
        {
            pausesEnded.Wait(pace.NextPause());
        }
    }
}
