namespace WebEtcd.Storage.Wal;

internal enum LogEndState
{
    /// <summary>Zeros follow the last record.</summary>
    Whole,

    /// <summary>A crash has interrupted the last write, which was never acknowledged.</summary>
    TornWrite,

    /// <summary>The last file ends within its records.</summary>
    Cut,

    /// <summary>META names a start behind records, or one that must have records, and the log has none of them.</summary>
    Lost,
}

/// <summary>What a scan has found, for the rule that decides whether acknowledged records are missing.</summary>
/// <param name="IsInFirstStore">Whether META names the first store, so that no snapshot has replaced the log.</param>
/// <param name="HasBytesBeforeStart">Whether the end of a record stands before the start.</param>
internal readonly record struct LogEndFacts(
    WalStart Start, WalGeometry Geometry, bool IsInFirstStore, WalScanResult Scan, bool HasBytesBeforeStart, bool EndsWithinRecords)
{
    /// <summary>
    /// Whether there is no checkpoint, and META or records in the store show that the log had entries. A member has synced its first
    /// term before it applies an entry.
    /// </summary>
    internal bool HasHadEntries { get; init; }

    internal LogEndState State => this switch
    {
        { EndsWithinRecords: true } => LogEndState.Cut,
        _ when Scan.End.NextLsn == Start.Position.NextLsn && MustHaveRecords => LogEndState.Lost,
        { Scan.HasIncompleteWrite: true } => LogEndState.TornWrite,
        _ => LogEndState.Whole,
    };

    /// <summary>
    /// A start at the beginning of a page may be in a segment that does not exist yet. A start before the first record and after the first entry
    /// is that of a checkpoint or a restore, which follow synced records. Only a snapshot leaves such a start without any.
    /// </summary>
    private bool MustHaveRecords => Start.Position.NextLsn > 1
        ? Geometry.OffsetInPage(Start.Position.Address) > 0 && !HasBytesBeforeStart
        : HasHadEntries || (Start.Index > 0 && IsInFirstStore);
}

/// <summary>How a log ended when it was read. Finding that out changes no file.</summary>
/// <param name="Discarded">The incomplete last write; null if there is none.</param>
/// <param name="Loss">Names the file of which acknowledged records may be missing; null if there is none.</param>
internal sealed record LogEnd(DiscardedLogEnd? Discarded, StorageException? Loss)
{
    internal static LogEnd Find(WalSegments segments, WalStart start, bool isInFirstStore, bool hasHadEntries, WalScanResult scan)
    {
        WalGeometry geometry = segments.Geometry;
        long begin = start.Position.Address;
        int first = geometry.SegmentOf(begin);
        WalSegment? last = segments.Active.LastOrDefault(segment => segment.Number >= first && segment.File.Length > 0);

        // Every record ends with a trailer that has no zero.
        Span<byte> before = stackalloc byte[1];
        segments.Read(geometry.SegmentOf(begin - 1), geometry.OffsetInSegment(begin - 1), before);
        var facts = new LogEndFacts(start, geometry, isInFirstStore, scan, before[0] != 0, last is not null && EndsWithinRecords(last, geometry, scan))
        {
            HasHadEntries = hasHadEntries,
        };
        string PathAt(long address) => segments.PathOf(geometry.PageOf(address));
        return facts.State switch
        {
            LogEndState.Cut => Lacks(StorageException.Damage("the WAL is cut: this file ends within its records", last!.File.Path, last.File.Length)),
            LogEndState.Lost when segments.Active.Any(segment => segment.Number == first) =>
                Lacks(StorageException.Damage("the WAL lacks the records that META names here", PathAt(begin), geometry.OffsetInSegment(begin))),
            LogEndState.Lost => Lacks(new StorageException("is missing, although META says that the WAL begins there", PathAt(begin))),
            LogEndState.TornWrite => new(new DiscardedLogEnd(PathAt(scan.End.Address), geometry.OffsetInSegment(scan.End.Address)), Loss: null),
            _ => new(Discarded: null, Loss: null),
        };
    }

    private static LogEnd Lacks(StorageException loss) => new(Discarded: null, loss);

    private static bool EndsWithinRecords(WalSegment segment, WalGeometry geometry, WalScanResult scan)
    {
        long length = segment.File.Length;
        if (length >= geometry.SegmentBytes)
        {
            return false;
        }

        // A file of releases up to 0.26.12290459 can end with the unused part of its last record's sector.
        long endAddress = ((long)segment.Number << geometry.SegmentBits) + length;
        if (!scan.HasIncompleteWrite && scan.End.Address < endAddress && length % WalGeometry.SectorBytes == 0)
        {
            return false;
        }

        Span<byte> sector = stackalloc byte[WalGeometry.SectorBytes];
        return length < sector.Length || sector[..segment.File.Read(length - sector.Length, sector)].ContainsAnyExcept((byte)0);
    }
}

/// <summary>Where the incomplete write began that a crash has left at the end of the log.</summary>
public sealed record DiscardedLogEnd(string Path, long Offset);
