using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Reads one batch of <see cref="IEventHistory.ReadEvents"/>.</summary>
internal sealed class EventReader(MvccStore store, List<Event> events, int maxRevisions, long maxBytes)
{
    /// <summary>Revision of the first write in a new store.</summary>
    private const long FirstWriteRevision = 2;

    /// <summary>The memory of an event besides its key and value.</summary>
    private const int EventObjectBytes = 200;

    private int _revisions;
    private long _bytes;

    public long Read(long fromRevision, long toRevision, IEnumerable<(ByteString Key, ByteString RangeEnd)>? ranges)
    {
        int before = events.Count;
        long first = Math.Max(fromRevision, FirstWriteRevision);
        long last = Math.Min(toRevision, store.CurrentRevision);
        using var changes = new RangeChanges(store, first);
        bool hasFewKeys = ranges?.All(range => changes.TryAdd(range.Key, range.RangeEnd)) == true;
        long? next = hasFewKeys ? ReadListed(first, changes.Until(last)) : ReadAll(first, last);

        // The events are complete only if no compaction was accepted meanwhile.
        if (fromRevision < store.CompactedRevision)
        {
            events.RemoveRange(before, events.Count - before);
            return -1;
        }

        return next ?? toRevision + 1;
    }

    /// <summary>Returns the first revision that did not fit; null if all did.</summary>
    private long? ReadAll(long first, long last)
    {
        for (long main = first; main <= last; main++)
        {
            if (!TryBeginRevision(main, first, out int changeCount))
            {
                return main;
            }

            for (int sub = 0; sub < changeCount; sub++)
            {
                Add(new Revision(main, sub), changeCount);
            }
        }

        return null;
    }

    /// <inheritdoc cref="ReadAll"/>
    private long? ReadListed(long first, IEnumerable<Revision> changes)
    {
        long main = 0;
        int changeCount = 0;
        foreach (Revision change in changes)
        {
            if (change.Main != main && !TryBeginRevision(change.Main, first, out changeCount))
            {
                return change.Main;
            }

            // The index also has deletions that are no events; see CopiedRecordWriter.FirstCompactedDeletion.
            main = change.Main;
            if (change.Sub < changeCount)
            {
                Add(change, changeCount);
            }
        }

        return null;
    }

    private bool TryBeginRevision(long main, long first, out int changeCount)
    {
        changeCount = store.CountChanges(main);
        bool needsOwnBatch = changeCount > IEventHistory.LargeRevisionChanges && main > first && maxBytes < long.MaxValue;
        return _revisions++ < maxRevisions && _bytes < maxBytes && !needsOwnBatch;
    }

    private void Add(Revision revision, int changeCount)
    {
        if (store.Store.TryRead(revision, out RevisionRecord record))
        {
            events.Add(ToEvent(record, sharesName: changeCount > 1));
            _bytes += events[^1].PayloadBytes + EventObjectBytes;
        }
        else if (!IsCompacted(revision.Main))
        {
            throw store.Store.LossOf(revision);
        }
    }

    /// <summary>Read under the lock, because copied records can change both revisions at once.</summary>
    private bool IsCompacted(long revision)
    {
        using (store.Gate.Enter())
        {
            return revision <= store.CompactedRevision;
        }
    }

    /// <param name="sharesName">
    /// Whether a deletion takes its name from the index. No request limits the names of a deleted range, so a copy could be as large as the index.
    /// </param>
    private Event ToEvent(in RevisionRecord record, bool sharesName)
    {
        if (!record.IsTombstone)
        {
            return new Event { Type = Event.Types.EventType.Put, Kv = record.KeyValue };
        }

        KeyValue deleted = record.KeyValue;
        if (sharesName)
        {
            using (store.Gate.Enter())
            {
                if (store.Index.FindName(deleted.Key.Span) is { } name)
                {
                    // Even the empty value refers to the bytes of the record.
                    deleted = deleted.Clone();
                    deleted.Value = ByteString.Empty;
                    deleted.Key = UnsafeByteOperations.UnsafeWrap(name);
                }
            }
        }

        return new Event { Type = Event.Types.EventType.Delete, Kv = deleted };
    }
}
