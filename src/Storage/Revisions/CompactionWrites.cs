using WebEtcd.Shared.Pacing;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Keeps a compaction from writing faster than the disk. Clients wait for syncs of the log, and these wait for earlier writes of the same
/// disk: up to half a second if nothing limits the compaction.
/// </summary>
/// <param name="pause">Gives way to clients; null to neither wait nor pause.</param>
/// <param name="pageBytes">The compaction waits each time after it has written this much.</param>
/// <param name="flushedUntil">The log was written to its files up to this address.</param>
/// <param name="totalBytes">Length of the part of the log that the compaction frees.</param>
internal sealed class CompactionWrites(RevisionDevice device, Action? pause, int pageBytes, long flushedUntil, long totalBytes)
{
    /// <summary>A smaller compaction gives way as long as one of this many pages.</summary>
    private const int MinPages = 256;

    private readonly long _startAddress = flushedUntil;
    private long _waitedUntil = flushedUntil;
    private long _movedBytes;
    private int _bytes;

    /// <summary>Call this after each record that the compaction has written.</summary>
    /// <param name="newFlushedUntil">The log was written to its files up to this address, with the records of clients.</param>
    internal void Written(int bytes, long newFlushedUntil)
    {
        _bytes += bytes;
        _movedBytes += bytes;
        if (pause is null || _bytes < pageBytes)
        {
            return;
        }

        _bytes = 0;
        device.WaitForWriting(_waitedUntil, newFlushedUntil);
        _waitedUntil = newFlushedUntil;
        Pause(newFlushedUntil);
    }

    /// <summary>Gives way to clients, unless they write so much that each compaction would be longer than the one before.</summary>
    internal void Pause(long newFlushedUntil)
    {
        long clientBytes = newFlushedUntil - _startAddress - _movedBytes;
        if (Pacer.BytesToKeepUpWith(clientBytes) <= Math.Max(totalBytes, (long)MinPages * pageBytes))
        {
            pause?.Invoke();
        }
    }
}
