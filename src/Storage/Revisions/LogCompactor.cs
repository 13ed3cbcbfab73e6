using FASTER.core;
using WebEtcd.Shared.Pacing;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Frees the start of the log step by step, after it has copied the records that stay to the end. FasterKV's own compaction would also search for newer versions of
/// each record, which never exist, and it failed beside appends (a null reference in TryCopyToTail). Used by one thread at a time.
/// </summary>
internal sealed class LogCompactor(
    LogAccessor<RevisionKey, SpanByte> log, RevisionDevice device, RevisionLayout layout, SpaceReclaimer space, PauseInterrupt interrupt)
{
    private const int MinFreeSteps = 16;

    private volatile CompactionPlan? _paused;

    /// <summary>True if the last run has stopped for lack of disk space or of addresses. The next run continues it.</summary>
    internal bool IsPaused => _paused is not null;

    /// <param name="end">The log must be on disk up to this address. Later records stay.</param>
    /// <param name="append">Appends a part of a record to the log. Throws if the disk has failed.</param>
    /// <param name="clients">The writes that the compaction must not delay; null for no pauses.</param>
    internal CompactionResult Run(
        CompactionRule rule, long end, bool isLazy, Action<RevisionKey, ReadOnlySpan<byte>> append, WritePressure? clients, Func<bool> shouldStop)
    {
        Pacer? planning = clients is null ? null : new Pacer(clients, clients.Options.Scan, interrupt);
        Action? pause = clients is null ? null : new Pacer(clients, clients.Options.Compaction, interrupt).Pause;
        bool PauseAndShouldStop()
        {
            planning?.Pause();
            return shouldStop();
        }

        if ((_paused ?? CompactionPlan.Make(device, layout, rule, log.BeginAddress, end, isLazy, PauseAndShouldStop)) is not { } plan)
        {
            return new CompactionResult(0, log.BeginAddress, ObsoleteEnd: long.MaxValue);
        }

        _paused = null;
        var writes = new CompactionWrites(device, pause, layout.PageBytes, log.SafeReadOnlyAddress, plan.End - log.BeginAddress);
        var mover = new RecordMover(log, rule, plan, append, writes);
        long stepBytes = layout.CompactionStepBytes;
        long skippedRecords = 0;
        for (long begin = log.BeginAddress; begin < plan.End && !shouldStop(); begin = log.BeginAddress)
        {
            long next = Math.Min(plan.End, ((begin / stepBytes) + 1) * stepBytes);
            FilePart[] parts = [.. plan.RangesToRead(begin, next, out int skipped).SelectMany(range => layout.FileParts(range.Begin, range.End))];

            // Live records are copied before their old space is freed. If the disk has little space, continue after the next checkpoint has freed space.
            bool isShortOfSpace = (parts.Length > 0 || plan.DeletionsToCopy.Count > 0) && device.FreeBytes < MinFreeSteps * stepBytes;
            if ((isShortOfSpace && begin > space.FreedUntil) || log.TailAddress >= AddressLimits.OfCompactions)
            {
                _paused = plan;
                break;
            }

            CopyDeletions(plan, mover, next, earlyBytes: isShortOfSpace ? 0 : stepBytes);

            foreach (FilePart part in parts)
            {
                long visited = mover.VisitedParts;
                RawLog.Read(device.FileOf(part.Segment), part.Begin, part.End, layout, mover);
                if (mover.VisitedParts == visited && plan.HasRecordAt(part.Begin))
                {
                    throw device.DamageAt(part.Begin, RecordChecker.OnlyZeros);
                }
            }

            log.ShiftBeginAddress(next);
            skippedRecords += skipped;
            if (parts.Sum(part => part.End - part.Begin) > stepBytes / 2)
            {
                // Reading takes time of the disk too.
                writes.Pause(log.SafeReadOnlyAddress);
            }
        }

        return new CompactionResult(skippedRecords + mover.DroppedRecords, log.BeginAddress, plan.ObsoleteEnd, plan.Left);
    }

    /// <summary>
    /// Copies the deletions before an address that must stay, and some later ones. The next pass must reach the copies to drop them. If they
    /// came behind the moved records, it would move all of these again.
    /// </summary>
    private void CopyDeletions(CompactionPlan plan, RecordMover mover, long until, long earlyBytes)
    {
        mover.IsCopying = true;
        while (plan.DeletionsToCopy.TryPeek(out RecordPlace place) && (place.Address < until || earlyBytes > 0))
        {
            FilePart part = layout.FileParts(place.Address, place.End).Single();
            long visited = mover.VisitedParts;
            RawLog.Read(device.FileOf(part.Segment), part.Begin, part.End, layout, mover);
            if (mover.VisitedParts == visited)
            {
                throw device.DamageAt(part.Begin, RecordChecker.OnlyZeros);
            }

            plan.DeletionsToCopy.Dequeue();
            earlyBytes -= place.Bytes;
        }

        mover.IsCopying = false;
    }

    private sealed class RecordMover(
        LogAccessor<RevisionKey, SpanByte> log,
        CompactionRule rule,
        CompactionPlan plan,
        Action<RevisionKey, ReadOnlySpan<byte>> append,
        CompactionWrites writes) : ILogRecordVisitor
    {
        /// <summary>While true, obsolete records are copied instead of dropped. Their originals are dropped later.</summary>
        internal bool IsCopying { get; set; }

        /// <summary>Less the copies of obsolete records, so it may be negative.</summary>
        internal long DroppedRecords { get; private set; }

        internal long VisitedParts { get; private set; }

        public void Visit(long address, in LogRecord record)
        {
            VisitedParts++;
            rule.ThrowIfDamaged(record.Key, record.Value);

            if (rule.IsObsolete(record.Key.Revision))
            {
                if (!IsCopying && !rule.AwaitsFirstPart(address, record.Key))
                {
                    DroppedRecords += record.Key.Part == 0 ? 1 : 0;
                    return;
                }

                DroppedRecords -= IsCopying ? 1 : 0;
                plan.CountAsLeft(record);
            }

            // A record that is marked as invalid is copied too: damage may have set the mark, and a second copy does no harm.
            append(record.Key, record.Value);
            writes.Written(record.Value.Length, log.SafeReadOnlyAddress);
        }
    }
}
