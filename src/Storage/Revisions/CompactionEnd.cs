namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Finds the end of the last record that a compaction drops. The compaction ends there, because copying the later records would free no space. In
/// Kubernetes these are at least the writes of the last five minutes.
/// </summary>
internal sealed class CompactionEnd(RevisionDevice device, RevisionLayout layout, CompactionRule rule) : ILogRecordVisitor
{
    private long? _end;

    /// <summary>Reads the files of a range, or their outlines, from the last one backwards. Returns <paramref name="begin"/> if nothing is dropped or the search was stopped.</summary>
    /// <param name="end">The log must be on disk up to this address.</param>
    internal long Find(long begin, long end, Func<bool> shouldStop)
    {
        for (long until = end; until > begin && _end is null && !shouldStop();)
        {
            int segment = (int)((until - 1) >> layout.SegmentBits);
            long fileAddress = (long)segment << layout.SegmentBits;
            long from = Math.Max(begin, fileAddress);
            if (until < end && device.ReadOutline(segment) is { } outline)
            {
                outline.Read(fileAddress, from - fileAddress, this);
            }
            else
            {
                RawLog.Read(device.FileOf(segment), from, until, layout, this);
            }

            until = from;
        }

        return _end ?? begin;
    }

    void ILogRecordVisitor.Visit(long address, in LogRecord record)
    {
        if (!record.Info.Invalid && rule.MayDrop(record.Key, record.Value))
        {
            _end = address + LogRecord.SizeOf(LogRecord.ValueBytesOf(record.Bytes));
        }
    }
}
