using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Filters changes by kind and origin during the pass over the key index, so that one pass fills a page.</summary>
internal sealed class ChangeSelector(MvccStore store, ChangesQuery query, NewestChanges newest)
{
    private const int MaxUndecided = 16_384;

    private readonly OriginMatches? _origins = query.Origin.IsNone ? null : new(store.Origins.Blocks(), query.Origin);

    /// <summary>Changes for which only the record shows whether they have the wanted kind; at most one per key.</summary>
    private readonly List<FoundChange> _undecided = [];

    /// <inheritdoc cref="NewestChanges.FirstRevision"/>
    public long FirstRevision => newest.FirstRevision;

    /// <summary>May decode a block of origins, so do not hold the store's lock.</summary>
    public void Offer(in FoundChange change)
    {
        if (!MayFit(change.Kind) || !newest.IsNeeded(change.Place) || _origins?.Contains(change.Place.Revision) == false)
        {
            return;
        }

        if (change.Kind is null && query.Kind is not null)
        {
            _undecided.Add(change);
        }
        else
        {
            newest.Add(change);
        }
    }

    /// <summary>Call between batches, without the store's lock.</summary>
    public void LimitUndecided()
    {
        if (_undecided.Count >= MaxUndecided)
        {
            Decide();
        }
    }

    /// <summary>Returns the newest matches, newest first. Call without the store's lock.</summary>
    public List<FoundChange> Finish()
    {
        Decide();
        return newest.SortNewestFirst();
    }

    private bool MayFit(ChangeKind? kind) => kind is null
        ? query.Kind != ChangeKind.Deleted
        : (query.Kind ?? kind) == kind && !(query.ExcludesDeletes && kind == ChangeKind.Deleted);

    /// <summary>Begins with the newest, so that the records of changes beyond the page are not read.</summary>
    private void Decide()
    {
        _undecided.Sort(NewestChanges.NewestFirst);
        foreach (FoundChange change in _undecided)
        {
            if (newest.IsNeeded(change.Place) && change.ReadKind(store) == query.Kind)
            {
                newest.Add(change with { Kind = query.Kind });
            }
        }

        _undecided.Clear();
    }
}
