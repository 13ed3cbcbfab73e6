using WebEtcd.Shared.Protos.Origins;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The times of revisions when the leader's clock was set back. The format of blocks needs times that never decrease, so these go on rising,
/// and each origin says by how much they are ahead of the clock (<see cref="OriginRow.ClockOffsetMs"/>).
/// </summary>
internal static class OriginTimes
{
    /// <summary>After a smaller step back, as between two leaders, revisions keep the last time until the clock has passed it.</summary>
    private const long MaxSmoothedStepMs = 60_000;

    /// <summary>Returns the offset for a new revision.</summary>
    /// <param name="offsetMs">The offset of the previous revision.</param>
    /// <param name="storedMs">The stored time of the previous revision.</param>
    /// <param name="clockMs">The leader's clock at the new revision.</param>
    public static long NextOffset(long offsetMs, long storedMs, long clockMs)
    {
        if (clockMs >= storedMs)
        {
            return 0;
        }

        return storedMs - (clockMs + offsetMs) > MaxSmoothedStepMs ? storedMs - clockMs : offsetMs;
    }

    /// <summary>The offset of the last revision in a block; 0 without a block.</summary>
    public static long LastOffset(OriginBlock? block)
    {
        if (block is null)
        {
            return 0;
        }

        OriginBlock.Reader reader = block.Read();
        while (reader.MoveNext())
        {
        }

        return block.Origins[reader.Current.Origin].ClockOffsetMs;
    }

    /// <summary>
    /// Finds the revision that was current at a time; 0 if all known times are later. That is the revision with the latest time up to it, or
    /// the last of those that directly follow it and are not later. So a period with a wrong clock does not hide the revisions
    /// before or after it.
    /// </summary>
    public static long RevisionAt(List<OriginBlock> blocks, long timeMs)
    {
        var search = new Search(timeMs);
        foreach (OriginBlock block in blocks)
        {
            // Times with one offset never decrease, so the last entry stands for a block that lies on one side of the time.
            if (block.CommonOffsetMs is { } offset && (block.LastTimeMs - offset <= timeMs || block.FirstTimeMs - offset > timeMs))
            {
                search.Visit(block.LastRevision, block.LastTimeMs - offset);
                continue;
            }

            OriginBlock.Reader reader = block.Read();
            while (reader.MoveNext())
            {
                OriginEntry entry = reader.Current;
                search.Visit(entry.Revision, entry.TimeMs - block.Origins[entry.Origin].ClockOffsetMs);
            }
        }

        return search.Found;
    }

    /// <summary>The same for single revisions, in their order.</summary>
    public static long FindAmong(IEnumerable<RevisionTime> revisions, long timeMs)
    {
        var search = new Search(timeMs);
        foreach (RevisionTime revision in revisions)
        {
            search.Visit(revision.Revision, revision.TimeMs);
        }

        return search.Found;
    }

    /// <summary>The first revision with a known time after those that were made before a time; <see cref="long.MaxValue"/> for none.</summary>
    public static long FirstSince(List<OriginBlock> blocks, long timeMs)
    {
        long before = timeMs == long.MinValue ? 0 : RevisionAt(blocks, timeMs - 1);
        if (blocks.Find(block => block.LastRevision > before) is not { } first)
        {
            return long.MaxValue;
        }

        OriginBlock.Reader reader = first.Read();
        while (reader.MoveNext() && reader.Current.Revision <= before)
        {
        }

        return reader.Current.Revision;
    }

    private sealed class Search(long wantedMs)
    {
        private long _latestMs = long.MinValue;
        private bool _followsFound;

        public long Found { get; private set; }

        public void Visit(long revision, long timeMs)
        {
            _followsFound = timeMs <= wantedMs && (_followsFound || timeMs >= _latestMs);
            if (_followsFound)
            {
                _latestMs = Math.Max(_latestMs, timeMs);
                Found = revision;
            }
        }
    }
}

/// <param name="TimeMs">By the leader's clock, in milliseconds since 1970.</param>
public readonly record struct RevisionTime(long Revision, long TimeMs);

/// <summary>The leader's clock was set back between two revisions.</summary>
/// <param name="Revision">The first revision after the step.</param>
/// <param name="FromMs">Time of the revision before it, in milliseconds since 1970.</param>
/// <param name="ToMs">Time of <paramref name="Revision"/>.</param>
public sealed record ClockStep(long Revision, long FromMs, long ToMs);
