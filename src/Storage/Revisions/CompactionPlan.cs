using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Decides how far a compaction goes, and what it has to read. The log can be freed only from its start, so each live record before the end of the compaction
/// is written again. Without a limit, one obsolete record at the end would make a store of 15 GB write 15 GB.
/// </summary>
internal sealed class CompactionPlan : ILogRecordVisitor
{
    /// <summary>A compaction moves up to this many live bytes to free one. So obsolete records that stay take less than half the space of the live ones.</summary>
    private const int MovedPerFreedByte = 2;

    /// <summary>The same limit if the store is larger than is tolerated. Its live records alone may make it so.</summary>
    private const int UrgentlyMovedPerFreedByte = 32;

    /// <summary>Up to this many records of a step are read one by one.</summary>
    private const int MaxSingleReads = 16;

    private readonly RevisionLayout _layout;
    private readonly CompactionRule _rule;
    private readonly long _begin;
    private readonly Step[] _steps;
    private (Revision Revision, int Step) _lastObsolete;
    private bool _isOutline;

    private CompactionPlan(RevisionLayout layout, CompactionRule rule, long begin, long end)
    {
        (_layout, _rule, _begin) = (layout, rule, begin);
        _steps = new Step[NumberOf(end) + 1];
        ObsoleteEnd = begin;
    }

    /// <summary>The compaction frees the log up to this address.</summary>
    internal long End { get; private set; }

    /// <summary>The address after the last obsolete record.</summary>
    internal long ObsoleteEnd { get; private set; }

    /// <summary>Reads the files of a range, or their outlines. Returns null if <paramref name="shouldStop"/>, which is called before each file, became true.</summary>
    /// <param name="end">The log must be on disk up to this address.</param>
    /// <param name="toleratedBytes">A larger log is compacted for a smaller gain. With 0, no obsolete record stays.</param>
    internal static CompactionPlan? Make(RevisionDevice device, RevisionLayout layout, CompactionRule rule, long begin, long end, long toleratedBytes, Func<bool> shouldStop)
    {
        var plan = new CompactionPlan(layout, rule, begin, end);
        var outline = new Outline();
        foreach (FilePart part in layout.FileParts(begin, end))
        {
            if (shouldStop())
            {
                return null;
            }

            plan._isOutline = part.ReachesEndOfFile && device.TryReadOutline(part.Segment, outline);
            if (plan._isOutline)
            {
                outline.Read(part, plan);
            }
            else
            {
                RawLog.Read(device.FileOf(part.Segment), part.Begin, part.End, layout, plan);
            }
        }

        plan.ChooseEnd(toleratedBytes, device.FreeBytes);
        return plan;
    }

    /// <summary>The ranges of a step that may contain records which stay.</summary>
    /// <param name="skippedRecords">The number of obsolete records outside of these ranges.</param>
    internal IEnumerable<(long Begin, long End)> RangesToRead(long begin, long end, out int skippedRecords)
    {
        Step step = _steps[NumberOf(begin)];
        bool isSparse = (step.ToRead?.Count ?? 0) <= MaxSingleReads && step.ObsoleteEnd <= end;
        skippedRecords = isSparse ? step.ObsoleteRecords : 0;
        return isSparse ? (step.ToRead ?? []).Where(record => record.Begin < end) : [(begin, end)];
    }

    /// <summary>Whether one of the records that are read singly begins at this address.</summary>
    internal bool HasRecordAt(long address) => _steps[NumberOf(address)].ToRead?.Exists(record => record.Begin == address) == true;

    void ILogRecordVisitor.Visit(long address, in LogRecord record)
    {
        RevisionKey key = record.Key;
        int bytes = LogRecord.SizeOf(LogRecord.ValueBytesOf(record.Bytes));
        bool mayDrop = _rule.MayDrop(key, record.Value);
        ref Step step = ref _steps[NumberOf(address)];

        // Whether a later part is dropped is decided when it is read.
        if ((!mayDrop || key.Part > 0) && (step.ToRead ??= []).Count <= MaxSingleReads)
        {
            step.ToRead.Add((address, address + bytes));
        }

        if (!mayDrop)
        {
            // Obsolete deletions do not count as live. A deletion stays until the older records of its key are gone, so it must not keep a compaction from dropping these records.
            bool isLive = key.Part > 0 || !RevisionCodec.IsDeletion(record.Value) || !_rule.IsObsolete(key.Revision);
            step.KeptBytes += bytes;
            step.LiveBytes += isLive ? bytes : 0;
            step.LiveRecords += isLive && key.Part == 0 ? 1 : 0;
            return;
        }

        // The compaction may drop this record without reading it again.
        if (!_isOutline)
        {
            _rule.ThrowIfDamaged(key, record.Value);
        }

        step.ObsoleteBytes += bytes;
        step.ObsoleteRecords += key.Part == 0 ? 1 : 0;
        ObsoleteEnd = address + bytes;
        if (key.Part == 0 || key.Revision != _lastObsolete.Revision)
        {
            _lastObsolete = (key.Revision, NumberOf(address));
        }

        // A compaction that drops a record also drops the parts that follow it.
        for (int number = _lastObsolete.Step; number <= NumberOf(address); number++)
        {
            _steps[number].ObsoleteEnd = ObsoleteEnd;
        }
    }

    private void ChooseEnd(long toleratedBytes, long freeDiskBytes)
    {
        // The number of obsolete records counts too, because each one delays a start.
        int worthwhileSteps = Math.Max(
            CountBestSteps(step => (MovedPerFreedByte * step.ObsoleteBytes) - step.LiveBytes), CountBestSteps(step => step.ObsoleteRecords - step.LiveRecords));
        Step[] rest = _steps[worthwhileSteps..(NumberOf(ObsoleteEnd - 1) + 1)];
        long leftBytes = rest.Sum(step => step.ObsoleteBytes);
        long movedBytes = rest.Sum(step => step.KeptBytes);
        bool isQuick = movedBytes <= _layout.PageBytes;
        bool isTooLarge = _steps.Sum(step => step.KeptBytes) + leftBytes > toleratedBytes;
        bool needsSpace = toleratedBytes == 0
            || freeDiskBytes < 2 * leftBytes
            || (isTooLarge && movedBytes <= UrgentlyMovedPerFreedByte * leftBytes);
        End = isQuick || needsSpace ? ObsoleteEnd : worthwhileSteps > 0 ? _steps[worthwhileSteps - 1].ObsoleteEnd : _begin;
    }

    /// <summary>The number of leading steps whose gains have the highest sum; 0 if no sum is positive.</summary>
    private int CountBestSteps(Func<Step, long> gainOf)
    {
        int best = 0;
        long sum = 0, bestSum = 0;
        for (int number = 0; number < _steps.Length; number++)
        {
            sum += gainOf(_steps[number]);
            (best, bestSum) = sum > bestSum ? (number + 1, sum) : (best, bestSum);
        }

        return best;
    }

    private int NumberOf(long address) => (int)((address / _layout.CompactionStepBytes) - (_begin / _layout.CompactionStepBytes));

    private struct Step
    {
        public long KeptBytes;
        public long LiveBytes;
        public int LiveRecords;
        public long ObsoleteBytes;
        public int ObsoleteRecords;
        public long ObsoleteEnd;

        /// <summary>The first records that may stay.</summary>
        public List<(long Begin, long End)>? ToRead;
    }
}
