using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Backups.Chains;

/// <summary>
/// The end of a file, and a piece that goes on from there by its indexes. A clone of a data directory gives out the same indexes and revisions
/// as the original, but at other times. So the time of a revision is its mark, and the piece must show the mark of that end.
/// </summary>
/// <param name="EarlierMarkMs">The mark of the last revision of <paramref name="Earlier"/>; 0 if unknown.</param>
/// <param name="ShownMarkMs">The mark that <paramref name="Piece"/> has for that revision; 0 if unknown.</param>
internal sealed record ChainLink(ChainFile Earlier, long EarlierMarkMs, ChainFile Piece, long ShownMarkMs)
{
    /// <summary>An unknown mark passes, because pieces from before 0.26.12311955 have none for their beginning.</summary>
    public bool IsWrong => Piece.From.Revision > Earlier.To.Revision
        || Piece.To.Revision < Earlier.To.Revision
        || Differ(EarlierMarkMs, ShownMarkMs);

    public static bool Differ(long markMs, long otherMarkMs) => markMs != 0 && otherMarkMs != 0 && markMs != otherMarkMs;

    /// <summary>Returns 0 if the header does not have the mark of this revision.</summary>
    public static long MarkOf(long revision, PieceHeader header) =>
        revision == header.ToRevision && header.ToRevisionTimeMs != 0 ? header.ToRevisionTimeMs
        : revision == header.FromRevision ? header.FromRevisionTimeMs
        : 0;

    /// <summary>Returns 0 if the block does not have the mark of this revision.</summary>
    public static long MarkOf(long revision, OriginBlockRow block) =>
        revision >= block.FirstRevision && revision <= block.LastRevision
        && OriginSlices.Select([block], other => other == revision).FirstOrDefault() is { } single
            ? single.LastTimeMs - single.Origins[0].ClockOffsetMs
            : 0;

    /// <summary>Says why the piece cannot be used, and names the last good moment.</summary>
    public string Explain(ChainStore store) =>
        $"{store.AddressOf(Piece)} does not continue {store.AddressOf(Earlier)}: they belong to different timelines. "
            + "This can happen when a clone of a data directory has used this backup location. "
            + $"The last state before this change file is --at {Earlier.To.Revision}@{Earlier.To.Index}, and it may be the clone's state.";
}
