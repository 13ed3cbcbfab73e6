using System.Collections.Concurrent;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Testing.State;

/// <summary>A revision store in memory. Its contents can be replaced, as the installation of a snapshot does.</summary>
public sealed class MemoryRevisionStore : IRevisionStore
{
    private readonly Lock _compacting = new();
    private volatile ConcurrentDictionary<Revision, RevisionRecord> _records = new();
    private volatile ConcurrentDictionary<Revision, RevisionRecord>? _replaced;
    private volatile bool _isSwitching;
    private long _reads;

    public int Count => _records.Count;

    public long Reads => Interlocked.Read(ref _reads);

    public bool IsCompactionPaused { get; private set; }

    public long SizeBytes => _records.Values.Sum(static record => 64L + record.KeyValue.CalculateSize());

    /// <summary>Called before each record is dropped, so that a test can pause or observe a compaction.</summary>
    public Action<Revision>? BeforeDrop { get; set; }

    /// <summary>Called after each record is added, in the middle of its transaction.</summary>
    public Action? Appended { get; set; }

    public IEnumerable<Revision> Revisions => _records.Keys.Order();

    public void Append(in RevisionRecord record)
    {
        _records[record.Revision] = record;
        Appended?.Invoke();
    }

    public bool TryRead(Revision revision, out RevisionRecord record)
    {
        Interlocked.Increment(ref _reads);
        return _records.TryGetValue(revision, out record) || (_replaced is { } replaced && replaced.TryGetValue(revision, out record));
    }

    /// <summary>Called before each scan.</summary>
    public Action? OnScan { get; set; }

    public void Scan(IRevisionVisitor visitor)
    {
        OnScan?.Invoke();
        foreach (RevisionRecord record in _records.Values)
        {
            visitor.Visit(RevisionRecordView.Of(record));
        }
    }

    /// <summary>Copies the current contents of another store. The old records stay readable until they are dropped.</summary>
    public void ReplaceBy(MemoryRevisionStore other)
    {
        _isSwitching = true;
        lock (_compacting)
        {
            _replaced = _records;
            _records = new ConcurrentDictionary<Revision, RevisionRecord>(other._records);
            _isSwitching = false;
        }
    }

    public void DropReplaced() => _replaced = null;

    public CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy = false)
    {
        lock (_compacting)
        {
            IsCompactionPaused = _replaced is not null;
            return new CompactionResult(_replaced is null ? CompactHeld(isObsolete, () => _isSwitching || shouldStop()) : 0);
        }
    }

    /// <summary>
    /// Drops the newest values first, and then the deletions. In the store on disk, too, earlier compactions have moved old records behind newer ones.
    /// </summary>
    private long CompactHeld(Func<Revision, bool> isObsolete, Func<bool> shouldStop)
    {
        long dropped = 0;
        foreach (Revision revision in Revisions.Reverse().OrderBy(revision => _records[revision].IsTombstone).ToArray())
        {
            if (shouldStop())
            {
                break;
            }

            if (isObsolete(revision))
            {
                BeforeDrop?.Invoke(revision);
                _records.TryRemove(revision, out _);
                dropped++;
            }
        }

        return dropped;
    }
}
