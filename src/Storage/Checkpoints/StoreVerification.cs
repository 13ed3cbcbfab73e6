using WebEtcd.Shared.Values;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>The part of a revision store that a pass still has to read.</summary>
/// <param name="Store">The number of the store; 0 before the first page.</param>
internal readonly record struct StoreCursor(int Store, long Address, long End);

/// <summary>
/// Verifies the records of the last checkpoint, one page in each step. Files are pinned only during a step, so a slow pass keeps no space
/// that a compaction has freed.
/// </summary>
internal sealed class StoreVerification(IDisk disk, DirectoryLayout layout, Checkpointer checkpoints, StoreCursor from) : ILogRecordVisitor
{
    /// <summary>The records with several parts of which some parts are still to come.</summary>
    private readonly Dictionary<Revision, PartedRecord> _parted = [];
    private readonly List<(RevisionKey Key, long Address)> _invalidOfPage = [];
    private StoreCursor _cursor = from;

    /// <summary>Where another process, or another attempt, has to continue.</summary>
    public StoreCursor Cursor => _cursor with { Address = _parted.Values.Select(record => record.Address).Append(_cursor.Address).Min() };

    /// <summary>Returns false when all records are verified.</summary>
    /// <exception cref="StorageException">A record is damaged.</exception>
    public bool Step()
    {
        using StoredSnapshot? pinned = checkpoints.OpenSnapshot(0);
        if (pinned is null)
        {
            return false;
        }

        RefCountedStore store = pinned.Store;
        if (_cursor.Store != store.Number || _cursor.End > pinned.Manifest.End)
        {
            _parted.Clear();
            _cursor = new StoreCursor(store.Number, 0, pinned.Manifest.End);
        }

        long begin = Math.Max(_cursor.Address, pinned.Manifest.Begin);
        if (begin >= _cursor.End)
        {
            // Compactions move parts one by one, so some records have theirs in another order, or beyond the end.
            foreach ((Revision revision, PartedRecord record) in _parted)
            {
                store.Revisions.VerifyUnlessCompacted(revision, record.Address, record.Expected);
            }

            return false;
        }

        long end = Math.Min(store.Layout.PageEnd(begin), _cursor.End);
        VerifyPage(store, begin, end);
        _cursor = _cursor with { Address = end };
        return true;
    }

    private void VerifyPage(RefCountedStore store, long begin, long end)
    {
        string name = RevisionDevice.NameOf((int)(begin >> store.Layout.SegmentBits));
        using var file = new UncachedFile(disk, Path.Combine(layout.StorePath(store.Number), name));
        _invalidOfPage.Clear();
        RawLog.Read(file, begin, end, store.Layout, this);
        foreach ((RevisionKey key, long address) in _invalidOfPage)
        {
            store.Revisions.VerifyOtherCopy(key, address);
        }
    }

    void ILogRecordVisitor.Visit(long address, in LogRecord record)
    {
        RevisionKey key = record.Key;
        ReadOnlySpan<byte> bytes = record.Value;
        RecordChecker.ThrowIfHidden(record);
        if (record.Info.Invalid)
        {
            _invalidOfPage.Add((key, address));
            return;
        }

        if (key.Part > 0)
        {
            AddPart(key, address, bytes);
            return;
        }

        int parts = RevisionCodec.PartCount(bytes);
        if (parts > 1)
        {
            // All copies of a record are equal. Otherwise the revision of the earlier one is damaged, or that of this one.
            uint expected = RevisionCodec.StoredChecksum(bytes);
            if (_parted.TryGetValue(key.Revision, out PartedRecord earlier) && earlier.Parts > 0 && earlier.Expected != expected)
            {
                throw RevisionCodec.WrongChecksum(key.Revision);
            }

            _parted[key.Revision] = new PartedRecord(address, parts, expected, NextPart: 1, RevisionCodec.Checksum(key.Revision, bytes));
        }
        else
        {
            RevisionCodec.ThrowIfDamaged(key.Revision, bytes);
        }
    }

    private void AddPart(RevisionKey key, long address, ReadOnlySpan<byte> bytes)
    {
        if (!_parted.TryGetValue(key.Revision, out PartedRecord record))
        {
            // No checksum covers the number of a part. If damage has changed it, the record cannot be read.
            if (RevisionCodec.LooksLikeFirstPart(key.Revision, bytes))
            {
                _parted[key.Revision] = new PartedRecord(address, Parts: 0, RevisionCodec.StoredChecksum(bytes), NextPart: 0, Checksum: 0);
            }

            return;
        }

        if (record.NextPart != key.Part)
        {
            return;
        }

        record = record with { NextPart = key.Part + 1, Checksum = Crc32C.Compute(bytes, record.Checksum) };
        if (record.NextPart < record.Parts)
        {
            _parted[key.Revision] = record;
        }
        else if (record.Checksum == record.Expected)
        {
            _parted.Remove(key.Revision);
        }
        else
        {
            throw RevisionCodec.WrongChecksum(key.Revision);
        }
    }

    /// <param name="Address">Of its first part.</param>
    /// <param name="Checksum">Of the parts before <paramref name="NextPart"/>.</param>
    private readonly record struct PartedRecord(long Address, int Parts, uint Expected, int NextPart, uint Checksum);
}
