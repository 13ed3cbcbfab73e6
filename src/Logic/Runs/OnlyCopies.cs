using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>One key of an undo.</summary>
/// <param name="Change">The change that is undone.</param>
/// <param name="Before">A hash of the value before the change; null if the key did not exist.</param>
/// <param name="Now">A hash of the current value; null if the key does not exist.</param>
internal sealed record UndoneKey(PlannedKey Planned, RecordedChange Change, string? Before, string? Now);

/// <summary>
/// Keeps an undo from destroying the only copy of a value. If a value has left one key and arrived at another, the second key is undone only
/// together with the first. If the first cannot come back, the second stays.
/// </summary>
internal static class OnlyCopies
{
    /// <param name="keys">In key order.</param>
    /// <param name="lostValues">Hashes of values that others have deleted since, and that the undo does not bring back.</param>
    /// <param name="kind">The kind of the undone run; null for a transaction.</param>
    public static PlannedKey[] Protect(IReadOnlyList<UndoneKey> keys, IEnumerable<string> lostValues, RunKind? kind)
    {
        Dictionary<UndoneKey, UndoneKey?> sources = new(ReferenceEqualityComparer.Instance);
        UndoneKey[] copies =
        [
            .. keys.Where(key => key is { Planned.Change: PlannedChange.Deleted or PlannedChange.Changed, Now: not null } && key.Now != key.Before),
        ];

        // A move writes a copy, and deletes its source next. Its undo does the same in the other direction.
        Dictionary<ChangePlace, UndoneKey> copyAt = copies.ToDictionary(copy => copy.Change.Place);
        List<UndoneKey> unpaired = [];

        // A promotion takes its values from another folder, so they do not come from the keys that it deletes.
        foreach (UndoneKey source in keys.Where(key => kind != RunKind.Promote && key is { Change.Kind: ChangeKind.Deleted, Before: not null }))
        {
            ChangePlace place = source.Change.Place;
            if (copyAt.TryGetValue(place with { Ordinal = place.Ordinal - 1 }, out UndoneKey? copy) && copy.Now == source.Before)
            {
                sources[copy] = source;
            }
            else
            {
                unpaired.Add(source);
            }
        }

        // Other writers have an order of their own. A new name keeps the order of keys with equal values.
        var free = copies.Where(copy => !sources.ContainsKey(copy)).GroupBy(copy => copy.Now!)
            .ToDictionary(equal => equal.Key, equal => new Queue<UndoneKey>(equal));
        foreach (UndoneKey source in unpaired)
        {
            if (free.GetValueOrDefault(source.Before!)?.TryDequeue(out UndoneKey? copy) == true)
            {
                sources[copy!] = source;
            }
        }

        // It is unknown which copy came from a key that someone else has deleted, so all with its value stay.
        // In a move, each written key had a source, also if the user may not read that.
        IEnumerable<string> valuesWithoutSource = kind is RunKind.Move or RunKind.Rename ? free.Keys : lostValues.Distinct().Where(free.ContainsKey);
        foreach (UndoneKey copy in valuesWithoutSource.SelectMany(value => free[value]))
        {
            sources[copy] = null;
        }

        return [.. keys.Select(key => sources.TryGetValue(key, out UndoneKey? source) ? Bind(key.Planned, source?.Planned) : key.Planned)];
    }

    private static PlannedKey Bind(PlannedKey copy, PlannedKey? source) => source?.Change switch
    {
        PlannedChange.Unchanged => copy,
        PlannedChange.New => copy with { Needs = source.Key },
        _ => copy with { Change = PlannedChange.OnlyCopy, Intended = copy.Change },
    };
}
