using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Decides how far a compaction goes, and what it has to read. The log can be freed only from its start, so each live record before the end of the compaction
/// is written again. Without a limit, one obsolete record at the end would make a store of 15 GB write 15 GB.
/// </summary>
internal sealed class CompactionPlan : ILogRecordVisitor
{
    /// <summary>A compaction moves up to this many live bytes to free one. So obsolete records that stay take less than half the space of the live ones.</summary>
    private const int MovedPerFreedByte = 2;

    /// <summary>Up to this many records of a step are read one by one.</summary>
    private const int MaxSingleReads = 16;

    private readonly RevisionLayout _layout;
    private readonly CompactionRule _rule;
    private readonly long _begin;
    private readonly Step[] _steps;
    private DeletionOrder? _deletions;
    private (Revision Revision, int Step) _lastObsolete;
    private bool _isOutline;

    private CompactionPlan(RevisionLayout layout, CompactionRule rule, long begin, long end)
    {
        (_layout, _rule, _begin) = (layout, rule, begin);
        _steps = new Step[NumberOf(end) + 1];
        _deletions = new DeletionOrder(layout);
        ObsoleteEnd = begin;
    }

    /// <summary>The compaction frees the log up to this address.</summary>
    internal long End { get; private set; }

    /// <summary>The address after the last obsolete record.</summary>
    internal long ObsoleteEnd { get; private set; }

    /// <summary>The obsolete records after <see cref="End"/>, and those that the compaction has moved so far.</summary>
    internal ObsoleteRecords Left { get; private set; }

    /// <summary>
    /// The deletions that must be copied before the log is freed at their address, in the order of the log; see <see cref="DeletionOrder"/>.
    /// </summary>
    internal Queue<RecordPlace> DeletionsToCopy { get; } = new();

    /// <summary>Reads the files of a range, or their outlines. Returns null if <paramref name="shouldStop"/>, which is called before each file, became true.</summary>
    /// <param name="end">The log must be on disk up to this address.</param>
    /// <param name="isLazy">If false, the compaction goes to the last obsolete record, whatever that costs.</param>
    internal static CompactionPlan? Make(
        RevisionDevice device, RevisionLayout layout, CompactionRule rule, long begin, long end, bool isLazy, Func<bool> shouldStop)
    {
        var plan = new CompactionPlan(layout, rule, begin, end);
        if (!plan.TryScan(device, end, plan, shouldStop))
        {
            return null;
        }

        plan.ChooseEnd(isLazy);
        DeletionOrder deletions = plan._deletions!;

        // A paused plan may live long, and does not need this memory.
        plan._deletions = null;
        return !deletions.HasLateValues || plan.TryScan(device, plan.End, new DeletionFinder(plan, deletions), shouldStop) ? plan : null;
    }

    /// <summary>The ranges of a step that may contain records which stay.</summary>
    /// <param name="skippedRecords">The number of obsolete records outside of these ranges.</param>
    internal IEnumerable<(long Begin, long End)> RangesToRead(long begin, long end, out int skippedRecords)
    {
        Step step = _steps[NumberOf(begin)];
        bool isSparse = (step.ToRead?.Count ?? 0) <= MaxSingleReads && step.ObsoleteEnd <= end;
        skippedRecords = isSparse ? step.ObsoleteCount : 0;
        return isSparse ? (step.ToRead ?? []).Where(record => record.Begin < end) : [(begin, end)];
    }

    /// <summary>Whether one of the records that are read singly begins at this address.</summary>
    internal bool HasRecordAt(long address) => _steps[NumberOf(address)].ToRead?.Exists(record => record.Begin == address) == true;

    /// <summary>Call it for each obsolete record that is moved.</summary>
    internal void CountAsLeft(in LogRecord record) => Left = Left.Plus(Measure(record));

    void ILogRecordVisitor.Visit(long address, in LogRecord record)
    {
        RevisionKey key = record.Key;
        int bytes = BytesOf(record);
        bool isObsolete = _rule.IsObsolete(key.Revision);
        ref Step step = ref _steps[NumberOf(address)];

        // Whether a later part is dropped is decided when it is read.
        if ((!isObsolete || key.Part > 0) && (step.ToRead ??= []).Count <= MaxSingleReads)
        {
            step.ToRead.Add((address, address + bytes));
        }

        if (!isObsolete)
        {
            step.LiveBytes += bytes;
            step.LiveCount += key.Part == 0 ? 1 : 0;
            return;
        }

        // The compaction may drop this record without reading it again.
        if (!_isOutline)
        {
            _rule.ThrowIfDamaged(key, record.Value);
        }

        if (key.Part == 0)
        {
            _deletions!.Add(address, key.Revision.Main, record.Value);
            step.ObsoleteCount++;
        }

        step.Obsolete = step.Obsolete.Plus(Measure(record));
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

    private static int BytesOf(in LogRecord record) => LogRecord.SizeOf(LogRecord.ValueBytesOf(record.Bytes));

    private static ObsoleteRecords Measure(in LogRecord record) => record.Key.Part == 0 && RevisionCodec.IsDeletion(record.Value)
        ? new ObsoleteRecords(BytesOf(record), Deletions: 1, RevisionCodec.KeyBytes(record.Value))
        : new ObsoleteRecords(BytesOf(record));

    private bool TryScan(RevisionDevice device, long end, ILogRecordVisitor visitor, Func<bool> shouldStop)
    {
        var outline = new Outline();
        foreach (FilePart part in _layout.FileParts(_begin, end))
        {
            if (shouldStop())
            {
                return false;
            }

            _isOutline = device.TryReadOutline(part, outline);
            if (_isOutline)
            {
                outline.Read(part, visitor);
            }
            else
            {
                RawLog.Read(device.FileOf(part.Segment), part.Begin, part.End, _layout, visitor);
            }
        }

        return true;
    }

    private void ChooseEnd(bool isLazy)
    {
        // The number of obsolete records counts too, because each one delays a start.
        int worthwhileSteps = Math.Max(
            CountBestSteps(step => (MovedPerFreedByte * step.Obsolete.DiskBytes) - step.LiveBytes),
            CountBestSteps(step => step.ObsoleteCount - step.LiveCount));
        Step[] rest = _steps[worthwhileSteps..(NumberOf(ObsoleteEnd - 1) + 1)];
        bool isQuick = rest.Sum(step => step.LiveBytes) <= _layout.PageBytes;
        End = isQuick || !isLazy ? ObsoleteEnd : worthwhileSteps > 0 ? _steps[worthwhileSteps - 1].ObsoleteEnd : _begin;
        if (End < ObsoleteEnd)
        {
            Left = rest.Aggregate(default(ObsoleteRecords), static (sum, step) => sum.Plus(step.Obsolete));
        }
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

    private sealed class DeletionFinder(CompactionPlan plan, DeletionOrder deletions) : ILogRecordVisitor
    {
        public void Visit(long address, in LogRecord record)
        {
            bool isDeletion = record.Key.Part == 0 && RevisionCodec.IsDeletion(record.Value);
            if (isDeletion && plan._rule.IsObsolete(record.Key.Revision) && deletions.MustCopy(address, record.Value))
            {
                plan.DeletionsToCopy.Enqueue(new RecordPlace(address, BytesOf(record)));
            }
        }
    }

    private struct Step
    {
        public long LiveBytes;
        public int LiveCount;
        public ObsoleteRecords Obsolete;
        public int ObsoleteCount;
        public long ObsoleteEnd;

        /// <summary>The first records that may stay.</summary>
        public List<(long Begin, long End)>? ToRead;
    }
}
