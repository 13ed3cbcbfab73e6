using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Keeps the newest of many changes that are added in any order.</summary>
/// <param name="before">Only changes before this place are collected.</param>
/// <param name="maxPerRevision">Of each revision, only this many of the newest changes are kept; 0 for all.</param>
internal sealed class NewestChanges(int capacity, ChangePlace before, long firstRevision, long lastRevision, int maxPerRevision)
{
    public static readonly Comparison<FoundChange> NewestFirst = static (left, right) => right.Place.CompareTo(left.Place);

    private readonly PriorityQueue<FoundChange, ChangePlace> _found = new();
    private ChangePlace _lowestPlace = new(firstRevision, -1);

    /// <summary>Changes before this revision are not needed. Increases when newer changes are added.</summary>
    public long FirstRevision => _lowestPlace.Revision;

    public bool IsNeeded(ChangePlace place) => place.Revision <= lastRevision && place < before && place > _lowestPlace;

    public void Add(in FoundChange change)
    {
        if (maxPerRevision > 0 && !TryMakeRoomInRevision(change))
        {
            return;
        }

        if (_found.Count < capacity)
        {
            _found.Enqueue(change, change.Place);
        }
        else
        {
            _found.EnqueueDequeue(change, change.Place);
        }

        if (_found.Count == capacity)
        {
            _lowestPlace = _found.Peek().Place;
        }
    }

    /// <summary>The kept changes, newest first.</summary>
    public List<FoundChange> SortNewestFirst()
    {
        List<FoundChange> changes = [.. _found.UnorderedItems.Select(static item => item.Element)];
        changes.Sort(NewestFirst);
        return changes;
    }

    /// <summary>A full revision gives up its oldest change. Returns false if the new change is older still.</summary>
    private bool TryMakeRoomInRevision(in FoundChange change)
    {
        (int count, FoundChange oldest) = (0, change);
        foreach ((FoundChange kept, ChangePlace place) in _found.UnorderedItems)
        {
            if (place.Revision == change.Place.Revision)
            {
                count++;
                oldest = place < oldest.Place ? kept : oldest;
            }
        }

        return count < maxPerRevision || _found.Remove(oldest, out _, out _);
    }
}
