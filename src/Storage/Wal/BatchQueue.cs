using WebEtcd.Raft;

namespace WebEtcd.Storage.Wal;

/// <summary>The batches that wait for the log, numbered from 1. Adding one never waits for the disk. Their owner limits their size.</summary>
internal sealed class BatchQueue
{
    private readonly Lock _gate = new();
    private List<LogBatch> _waiting = [];
    private List<LogBatch> _taken = [];
    private long _lastNumber;

    /// <summary>Returns the number of the batch. Any thread.</summary>
    internal long Add(HardState? hardState, IReadOnlyList<Entry> entries)
    {
        lock (_gate)
        {
            _waiting.Add(new LogBatch(++_lastNumber, hardState, entries));
            return _lastNumber;
        }
    }

    /// <summary>Takes all batches, in order. One thread at a time, which must clear the list before the next call.</summary>
    internal List<LogBatch> TakeAll()
    {
        lock (_gate)
        {
            (_taken, _waiting) = (_waiting, _taken);
            return _taken;
        }
    }
}

internal readonly record struct LogBatch(long Number, HardState? HardState, IReadOnlyList<Entry> Entries);
