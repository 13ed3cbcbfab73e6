using FASTER.core;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Passes each record of a revision store once to a visitor. The records of a checkpoint come from the <see cref="Outline">outlines</see> of its files, or from the
/// files themselves, whose checksums are verified and whose outlines are written then.
/// </summary>
internal sealed class RecordScan(RevisionDevice device, RevisionReader reader, RevisionLayout layout, IRevisionVisitor visitor) : ILogRecordVisitor
{
    private readonly RevisionSet _seen = new();
    private readonly OutlineBuilder _outline = new(layout);
    private bool _isOutline;

    /// <summary>Number of records so far.</summary>
    internal long Records { get; private set; }

    /// <summary>Reads records that are on disk.</summary>
    internal void ReadFiles(long begin, long end)
    {
        var outline = new Outline();
        foreach (FilePart part in layout.FileParts(begin, end))
        {
            _isOutline = device.TryReadOutline(part, outline);
            if (_isOutline)
            {
                outline.Read(part, this);
                continue;
            }

            _outline.Clear();
            RawLog.Read(device.FileOf(part.Segment), part.Begin, part.End, layout, this);
            if (part.ReachesEndOfFile)
            {
                device.Outlines.Write(part.Segment, _outline);
            }
        }
    }

    /// <summary>Reads records that were appended after the store was opened, and may be only in memory.</summary>
    internal void ReadAppended(IFasterScanIterator<RevisionKey, SpanByte> iterator)
    {
        _isOutline = false;
        while (iterator.GetNext(out _))
        {
            Visit(iterator.GetKey(), iterator.GetValue().AsReadOnlySpan());
        }
    }

    void ILogRecordVisitor.Visit(long address, in LogRecord record)
    {
        if (!_isOutline)
        {
            _outline.Visit(address, record);
        }

        RecordChecker.ThrowIfHidden(record);
        if (!record.Info.Invalid)
        {
            Visit(record.Key, record.Value);
        }
        else if (record.Key.Part == 0 && reader.FindFirstPart(record.Key.Revision) is null)
        {
            // FasterKV marks a record as invalid only before it writes another copy. No checksum covers the mark.
            throw RecordChecker.Hidden(record.Key.Revision);
        }
    }

    private void Visit(RevisionKey key, ReadOnlySpan<byte> value)
    {
        bool isChecked = _isOutline && RevisionCodec.HasKey(value);
        if (!isChecked && !RecordChecker.TryCheckAlone(key, value))
        {
            value = reader.ReadChecked(key.Revision, RecordChecker.ChecksumIn(key, value)) ?? throw RevisionCodec.WrongChecksum(key.Revision);
            RevisionCodec.ThrowIfUnknownFormat(key.Revision, value);
        }

        if (key.Part > 0 || !_seen.Add(key.Revision))
        {
            return;
        }

        Records++;
        visitor.Visit(RevisionCodec.ViewWithoutValue(key.Revision, value));
    }
}
