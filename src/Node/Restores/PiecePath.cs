using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Restores;

/// <summary>
/// The pieces that a restore has yet to read. A running cluster merges and deletes the newest pieces within minutes, so the path is
/// found again from the position reached. Its target stays the same.
/// </summary>
/// <param name="isUnusable">The files that the restore has already failed to use.</param>
internal sealed class PiecePath(ChainStore store, RestorePlan plan, Predicate<ChainFile> isUnusable)
{
    private Queue<ChainFile> _pieces = new(plan.Pieces);
    private BackupPosition? _stuckAt;

    /// <summary>The listings whose pieces have not led on from <see cref="_stuckAt"/>.</summary>
    private int _listingCount;

    /// <summary>Returns null at the target.</summary>
    public ChainFile? TakeNext() => _pieces.TryDequeue(out ChainFile? piece) ? piece : null;

    /// <summary>Lists the place again, because a piece is gone. Returns false if no pieces lead to the target any more.</summary>
    public async Task<bool> TryReplaceAsync(ChainFile gone, BackupPosition reached, CancellationToken cancellation)
    {
        _listingCount = reached == _stuckAt ? _listingCount : 1;
        _stuckAt = reached;
        ulong target = Math.Min(plan.MaxIndex, plan.Pieces[^1].To.Index);

        // Another writer may know the leases and users only as they were at the end of its piece, and not at the target.
        bool IsUnfit(ChainFile piece) => isUnusable(piece) || (piece.Writer != gone.Writer && piece.To.Index > target);

        while (_listingCount < FileCheck.MaxListings)
        {
            _listingCount++;
            BackupChain? chain = (await store.ListAsync(cancellation)).Chains.FirstOrDefault(chain => chain.Id == gone.Chain);

            // If the listing still has the piece, and nothing replaces it, the answer to its download may have been wrong.
            IReadOnlyList<ChainFile>? path = chain?.FindPath(reached.Index, target, piece => piece == gone || IsUnfit(piece))
                ?? chain?.FindPath(reached.Index, target, IsUnfit);
            if (path is not null)
            {
                _pieces = new Queue<ChainFile>(path);
                return true;
            }
        }

        return false;
    }
}
