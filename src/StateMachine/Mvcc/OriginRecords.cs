using System.Collections.Frozen;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Stores the full blocks of times and origins as records of the revision store, so that snapshots contain them. The records are written before a checkpoint
/// and never change. A compaction creates new blocks with new numbers. <see cref="Save"/> and <see cref="Load"/> may be called only on the apply thread.
/// </summary>
internal sealed class OriginRecords(IRevisionStore store, OriginLog log)
{
    /// <summary>Records at this position or a higher position are blocks, because no transaction has that many changes.</summary>
    private const long FirstSub = 1L << 40;

    /// <summary>Higher than any log index. Older versions of WebEtcd, which do not know origins, skip these records, because they seem to be newer than the checkpoint.</summary>
    private const ulong HighestIndex = ulong.MaxValue;

    private long _nextNumber;

    /// <summary>Numbers of the blocks that the last checkpoint contains, or the next checkpoint will contain.</summary>
    private volatile FrozenSet<long> _neededNumbers = FrozenSet<long>.Empty;

    /// <summary>Number of blocks that the last <see cref="Load"/> has missed.</summary>
    public int MissingBlocks { get; private set; }

    public static bool IsOriginBlock(Revision record) => record.Sub >= FirstSub;

    public static long NumberOf(Revision record) => record.Sub - FirstSub;

    public static RevisionRecord RecordOf(OriginBlockRow block, long number) => new(
        new Revision(block.LastRevision, FirstSub + number), HighestIndex, IsTombstone: false, new KeyValue { Value = block.ToByteString(), ModRevision = block.LastRevision });

    /// <summary>True if neither the last nor the next checkpoint needs the block.</summary>
    public bool IsObsolete(Revision record) => !_neededNumbers.Contains(NumberOf(record));

    /// <summary>Writes new blocks to the store. Returns the entry for the tables of a checkpoint; null if there are no origins yet.</summary>
    public OriginTables? Save()
    {
        // Use the same list throughout this method: a compaction may replace blocks meanwhile, and the new blocks belong to the next checkpoint.
        List<OriginBlock> full = log.FullBlocks();
        List<OriginBlock> unstored = full.FindAll(static block => !block.IsStored);
        long first = _nextNumber;
        _nextNumber += unstored.Count;

        // Mark the numbers as needed before the records are written, so that a compaction does not delete the records.
        _neededNumbers = _neededNumbers.Concat(Numbers(first, unstored.Count)).ToFrozenSet();
        for (int i = 0; i < unstored.Count; i++)
        {
            store.Append(RecordOf(unstored[i].ToRow(), first + i));
            unstored[i].Number = first + i;
        }

        OriginTables? tables = log.ToTables(full, _nextNumber);
        _neededNumbers = (tables?.Numbers ?? []).ToFrozenSet();
        return tables;
    }

    /// <summary>Takes over the blocks of a checkpoint or snapshot.</summary>
    /// <param name="tables">Null if a release without origins has written the checkpoint.</param>
    /// <param name="blocks">The blocks that the tables name, by number.</param>
    /// <param name="lastNumber">The highest number of any block in the store of the checkpoint.</param>
    public void Load(OriginTables? tables, IReadOnlyDictionary<long, OriginBlock> blocks, long lastNumber)
    {
        // Blocks that an older release has left behind may still exist. Their numbers must not be used again.
        _nextNumber = Math.Max(tables?.NextNumber ?? 0, lastNumber + 1);
        _neededNumbers = (tables?.Numbers ?? []).ToFrozenSet();
        MissingBlocks = _neededNumbers.Count(number => !blocks.ContainsKey(number));
        if (tables is null)
        {
            log.MarkUnstored();
        }
        else
        {
            log.Load(tables, tables.Numbers.Where(blocks.ContainsKey).Select(number => blocks[number]));
        }
    }

    public static OriginBlock Read(ByteString content, long number)
    {
        var block = OriginBlock.FromRow(OriginBlockRow.Parser.ParseFrom(content));
        block.Number = number;
        return block;
    }

    private static IEnumerable<long> Numbers(long first, int count)
    {
        for (long number = first; number < first + count; number++)
        {
            yield return number;
        }
    }
}

/// <summary>Restores the times and origins of a history from a backup.</summary>
public static class OriginBackup
{
    /// <summary>Whether a block can be decoded, and its entries agree with its other fields.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return IsIntact(OriginBlock.FromRow(OriginBlockRow.Parser.ParseFrom(bytes)));
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or OverflowException or IndexOutOfRangeException)
        {
            // The reader of entries runs past the end of a number that is cut.
            return false;
        }
    }

    /// <summary>Adds the blocks to the store of a new state. Returns the entry for its tables; null if there are no blocks.</summary>
    /// <exception cref="InvalidProtocolBufferException">A block is damaged.</exception>
    public static OriginTables? Restore(IEnumerable<ReadOnlyMemory<byte>> blocks, IRevisionStore store)
    {
        ArgumentNullException.ThrowIfNull(blocks);
        ArgumentNullException.ThrowIfNull(store);
        var tables = new OriginTables();
        foreach (ReadOnlyMemory<byte> bytes in blocks)
        {
            OriginBlockRow block = OriginBlockRow.Parser.ParseFrom(bytes.Span);
            store.Append(OriginRecords.RecordOf(block, tables.NextNumber));
            tables.LastRevisions.Add(block.LastRevision);
            tables.Numbers.Add(tables.NextNumber++);
            tables.LastTimeMs = block.LastTimeMs;
            tables.NoteBytes += block.Origins.Sum(static row => NoteSize.Of(row).Bytes);
        }

        return tables.NextNumber == 0 ? null : tables;
    }

    private static bool IsIntact(OriginBlock block)
    {
        var last = new OriginEntry(block.FirstRevision - 1, block.FirstTimeMs, Origin: 0);
        int count = 0;
        for (OriginBlock.Reader reader = block.Read(); reader.MoveNext(); count++)
        {
            OriginEntry entry = reader.Current;
            if (entry.Revision <= last.Revision || (uint)entry.Origin >= block.Origins.Count
                || !IsTime(entry.TimeMs) || !IsTime(entry.TimeMs - block.Origins[entry.Origin].ClockOffsetMs))
            {
                return false;
            }

            last = entry;
        }

        return (count, last.Revision, last.TimeMs) == (block.Count, block.LastRevision, block.LastTimeMs);
    }

    /// <summary>Whether it lies in the years 1 to 9999, which can be shown as dates.</summary>
    private static bool IsTime(long timeMs) => timeMs is >= -62_135_596_800_000 and <= 253_402_300_799_999;
}
