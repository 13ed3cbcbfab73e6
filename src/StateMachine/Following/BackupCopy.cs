using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Following;

/// <summary>
/// Turns a backup of the source into log entries. Readers go on with the old state until the last entry is applied. Call <see cref="EarlierRecords"/>,
/// <see cref="CompactedDeletions"/> and <see cref="LaterRecords"/> in this order, and apply all entries of one before the next.
/// </summary>
/// <remarks>
/// The copy may already have a part of the history: its own old state, or what an earlier leader has copied. That part ends at the position of the next record.
/// Every record of the backup before that position is already there: it is the last change of a key that the source has not changed since.
/// <see cref="BackupAncestry"/> checks that first.
/// </remarks>
/// <param name="history">The records of the backup, ordered by revision.</param>
/// <param name="tables">The other state of the backup.</param>
/// <param name="store">The store of this cluster.</param>
/// <param name="next">Position of the next record in this cluster.</param>
public sealed class BackupCopy(IEnumerable<RevisionRecord> history, StateTables tables, MvccStore store, Revision next, int entryBytes = ChangeBatches.EntryBytes) : IDisposable
{
    private const int LeasesInEntry = 10_000;

    private readonly long _compactedRevision = tables.HasScheduledCompactRevision ? tables.ScheduledCompactRevision : -1;
    private readonly IEnumerator<RevisionRecord> _records = history.GetEnumerator();
    private readonly HashSet<Revision> _known = [];
    private Revision _next = next;
    private bool _hasRecord;

    /// <summary>Leaves out the revisions after this one, as far as the source has not compacted them.</summary>
    public long WantedRevision { get; init; } = long.MaxValue;

    /// <summary>The revision that the last entry makes visible.</summary>
    public long LastRevision => Math.Min(tables.CurrentRevision, Math.Max(WantedRevision, _compactedRevision));

    /// <summary>The leases of the backup. Apply them first, so that the records find them.</summary>
    public IEnumerable<LeaseChange> Leases() => tables.Leases.Chunk(LeasesInEntry).Select(static leases => new LeaseChange { Granted = { leases.Select(static lease => new CopiedLease { Id = lease.Id, TtlSeconds = lease.TtlSeconds }) } });

    /// <summary>Records up to the revision of the source's last compaction.</summary>
    public IEnumerable<CopiedRecords> EarlierRecords()
    {
        _hasRecord = _records.MoveNext();
        return Read(_compactedRevision);
    }

    /// <summary>
    /// Deletions of keys that exist in this cluster but not in the backup: the source has deleted them, and compacted their deletions. The result is empty if this
    /// cluster already has the changes since the compaction.
    /// </summary>
    public IEnumerable<CopiedRecords> CompactedDeletions()
    {
        if (_next.Main > _compactedRevision)
        {
            yield break;
        }

        long position = Math.Max(CopiedRecordWriter.FirstCompactedDeletion, _next.Sub);
        var batch = new BatchBuilder(_next);
        foreach (ByteString key in CopiedRecordWriter.FindOthers(store, _compactedRevision, _known))
        {
            var revision = new Revision(_compactedRevision, position++);
            batch.Add(revision, new KeyValue { Key = key, ModRevision = _compactedRevision });
            _next = revision with { Sub = position };
            if (batch.Bytes >= entryBytes)
            {
                yield return batch.Entry;
                batch = new BatchBuilder(_next);
            }
        }

        if (batch.Bytes > 0)
        {
            yield return batch.Entry;
        }
    }

    /// <summary>The remaining records. The last entry makes the whole backup visible.</summary>
    public IEnumerable<CopiedRecords> LaterRecords()
    {
        foreach (CopiedRecords entry in Read(LastRevision))
        {
            yield return entry;
        }

        CopiedRecords last = new BatchBuilder(_next).Entry;
        last.PublishRevision = LastRevision;
        last.Users = tables.Auth is null ? ByteString.Empty : CopiedUsers.Of(tables.Auth);
        if (_compactedRevision > 0)
        {
            last.CompactRevision = _compactedRevision;
        }

        yield return last;
    }

    public void Dispose() => _records.Dispose();

    private IEnumerable<CopiedRecords> Read(long lastRevision)
    {
        var batch = new BatchBuilder(_next);
        for (; _hasRecord && _records.Current.Revision.Main <= lastRevision; _hasRecord = _records.MoveNext())
        {
            RevisionRecord record = _records.Current;
            if (record.Revision.Main <= _compactedRevision)
            {
                _known.Add(record.Revision);
            }

            if (record.Revision < _next)
            {
                continue;
            }

            batch.Add(record.Revision, record.KeyValue);
            _next = record.Revision with { Sub = record.Revision.Sub + 1 };
            if (batch.Bytes >= entryBytes)
            {
                yield return batch.Entry;
                batch = new BatchBuilder(_next);
            }
        }

        if (batch.Bytes > 0)
        {
            yield return batch.Entry;
        }
    }

    private sealed class BatchBuilder(Revision next)
    {
        public CopiedRecords Entry { get; } = new() { NextRevision = next.Main, NextPosition = next.Sub, IsBackup = true };

        public long Bytes { get; private set; }

        public void Add(Revision revision, KeyValue record)
        {
            Entry.Records.Add(record);
            Entry.Positions.Add(revision.Sub);
            Bytes += WriteTransaction.RecordBytes(record);
        }
    }
}
