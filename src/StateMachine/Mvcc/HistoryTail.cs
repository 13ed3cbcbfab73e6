using System.Runtime.InteropServices;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Reads the latest revisions for a continuous backup. Unlike a watcher, it also reads compacted revisions until the deletion of their
/// records begins. One thread at a time may call <see cref="Visit"/>; any thread may call the other members.
/// </summary>
public sealed class HistoryTail(MvccStore store)
{
    private readonly List<Revision> _batch = [];

    /// <summary>Number of records of the last <see cref="Visit"/>.</summary>
    public int VisitedRecords => _batch.Count;

    /// <summary>Whether all revisions after this one can be read. Ask after reading them, because a compaction may begin at any time.</summary>
    public bool Reaches(long revision) => revision >= store.Compactor.IncompleteRevision;

    /// <summary>The leader's time of a revision, in milliseconds since 1970; 0 if unknown.</summary>
    public long TimeMsOf(long revision) => store.Origins.Find(revision)?.TimeMs ?? 0;

    /// <summary>Passes the next records to a visitor without copying them. Returns the position after them; null if one is missing.</summary>
    public Revision? Visit(Revision from, long lastRevision, int maxRecords, IKeyValueVisitor visitor)
    {
        Revision next;
        using (store.Gate.Enter())
        {
            next = store.ChangeCounts.Collect(_batch, from, lastRevision, maxRecords);
        }

        return store.Store.Visit(CollectionsMarshal.AsSpan(_batch), visitor) == _batch.Count ? next : null;
    }

    /// <summary>The position of a record of the last <see cref="Visit"/>.</summary>
    public Revision PositionOf(int number) => _batch[number];

    /// <summary>Times and origins of the revisions after one revision, up to another one.</summary>
    public IEnumerable<OriginBlockRow> Origins(long afterRevision, long lastRevision) => OriginSlices.Select(
        store.Origins.Blocks().Where(block => block.LastRevision > afterRevision && block.FirstRevision <= lastRevision),
        revision => revision > afterRevision && revision <= lastRevision);
}

/// <summary>Cuts and joins blocks of times and origins.</summary>
public static class OriginSlices
{
    /// <summary>Returns full blocks with the wanted revisions. A revision that comes again is left out.</summary>
    public static IEnumerable<OriginBlockRow> Select(IEnumerable<OriginBlockRow> blocks, Func<long, bool> isWanted) =>
        Select(blocks.Select(OriginBlock.FromRow), isWanted);

    /// <summary>The revision that a read at this time gets; 0 if all revisions are later.</summary>
    public static long RevisionAt(IEnumerable<RevisionTime> revisions, long timeMs) => OriginTimes.FindAmong(revisions, timeMs);

    public static IEnumerable<RevisionTime> TimesOf(OriginBlockRow row)
    {
        var block = OriginBlock.FromRow(row);
        List<OriginEntry> entries = [];
        Decode(block, entries);
        return entries.Select(entry => new RevisionTime(entry.Revision, entry.TimeMs - block.Origins[entry.Origin].ClockOffsetMs));
    }

    internal static IEnumerable<OriginBlockRow> Select(IEnumerable<OriginBlock> blocks, Func<long, bool> isWanted)
    {
        var builder = new OriginBlockBuilder();
        var entries = new List<OriginEntry>();
        long lastRevision = 0;
        long lastTimeMs = 0;
        foreach (OriginBlock block in blocks)
        {
            Decode(block, entries);
            int origin = -1;
            int position = 0;
            foreach (OriginEntry entry in entries)
            {
                if (entry.Revision <= lastRevision || !isWanted(entry.Revision))
                {
                    continue;
                }

                if (builder.IsFull)
                {
                    yield return builder.Build().ToRow();
                    builder = new OriginBlockBuilder();
                    origin = -1;
                }

                if (entry.Origin != origin)
                {
                    origin = entry.Origin;
                    position = builder.GetOrAddOrigin(block.Origins[origin]);
                }

                lastRevision = entry.Revision;
                lastTimeMs = Math.Max(lastTimeMs, entry.TimeMs);
                builder.Add(lastRevision, lastTimeMs, position);
            }
        }

        if (builder.Count > 0)
        {
            yield return builder.Build().ToRow();
        }
    }

    private static void Decode(OriginBlock block, List<OriginEntry> entries)
    {
        entries.Clear();
        OriginBlock.Reader reader = block.Read();
        while (reader.MoveNext())
        {
            entries.Add(reader.Current);
        }
    }
}
