using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Finds the checksums of large values in the <see cref="Outline">outlines</see>, so that a hash of 30 GB reads 400 MB of them. Each scan leaves out a few files, whose
/// values the hash then reads and verifies. The files take turns, so that damage is also found in values that no client reads. Thread-safe.
/// </summary>
internal sealed class ChecksumScan(RevisionDevice device, RevisionLayout layout, SpaceReclaimer space)
{
    private const int VerifiedFiles = 4;

    private readonly Lock _gate = new();

    /// <summary>The files that are still to be verified in this round. New files wait for the next round, so that fast writes cannot keep a round from ending.</summary>
    private readonly Queue<int> _unverified = new();

    internal void Run(long begin, long end, IChecksumVisitor visitor, Func<bool> shouldStop)
    {
        FilePart[] parts = [.. layout.FileParts(begin, end).Where(part => part.ReachesEndOfFile && device.Outlines.Contains(part.Segment))];
        List<int> verified = ChooseVerified(parts);
        var outline = new Outline();
        var records = new Records(visitor);
        foreach (FilePart part in parts.Where(part => !verified.Contains(part.Segment)).TakeWhile(_ => !shouldStop()))
        {
            if (TryReadOutline(part, outline))
            {
                outline.Read(part, records);
            }
        }
    }

    private List<int> ChooseVerified(FilePart[] parts)
    {
        var chosen = new List<int>();
        lock (_gate)
        {
            while (chosen.Count < Math.Min(VerifiedFiles, parts.Length))
            {
                if (!_unverified.TryDequeue(out int segment))
                {
                    Array.ForEach(parts, part => _unverified.Enqueue(part.Segment));
                }
                else if (segment >= parts[0].Segment && !chosen.Contains(segment))
                {
                    chosen.Add(segment);
                }
            }
        }

        return chosen;
    }

    private bool TryReadOutline(FilePart part, Outline outline)
    {
        space.Pin(part.Begin);
        try
        {
            return device.TryReadOutline(part, outline);
        }
        finally
        {
            space.Unpin(part.Begin);
        }
    }

    private sealed class Records(IChecksumVisitor visitor) : ILogRecordVisitor
    {
        public void Visit(long address, in LogRecord record)
        {
            if (!record.Info.Invalid && record.Key.Part == 0 && RevisionCodec.HasKey(record.Value))
            {
                RevisionCodec.VisitChecksum(record.Key.Revision, record.Value, visitor);
            }
        }
    }
}
