using System.Collections.Immutable;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <summary>All keys of a range at one revision, with the changes since the previous state.</summary>
public sealed record EtcdState
{
    /// <summary>The revision.</summary>
    public required long Revision { get; init; }

    /// <summary>All keys of the range.</summary>
    public required ImmutableSortedDictionary<EtcdKey, EtcdEntry> Entries { get; init; }

    /// <summary>The changes since the previous state.</summary>
    public required IReadOnlyList<EtcdEvent> Changes { get; init; }

    /// <summary>
    /// True if all keys were read again: at the beginning, and if the history since the previous state was compacted or lost in a restore.
    /// <see cref="Changes"/> then contains the differences between the two states, not each single change.
    /// </summary>
    public bool IsFresh { get; init; }

    /// <summary>Returns the value of a key as text; null if the key does not exist.</summary>
    public string? this[EtcdKey key] => Entries.TryGetValue(key, out EtcdEntry? entry) ? entry.Value.ToString() : null;

    internal EtcdState WithChanges(IReadOnlyList<EtcdEvent> changes)
    {
        var entries = Entries.ToBuilder();
        foreach (EtcdEvent change in changes)
        {
            if (change.Entry is { } entry)
            {
                entries[change.Key] = entry;
            }
            else
            {
                entries.Remove(change.Key);
            }
        }

        return new EtcdState { Revision = changes[^1].Revision, Entries = entries.ToImmutable(), Changes = changes };
    }

    /// <summary>Creates a state from a read of all keys. Its changes are the differences from the previous state.</summary>
    internal static EtcdState FromFullRead(long revision, ImmutableSortedDictionary<EtcdKey, EtcdEntry> entries, EtcdState? previousState)
    {
        ImmutableSortedDictionary<EtcdKey, EtcdEntry> previousEntries = previousState?.Entries ?? ImmutableSortedDictionary<EtcdKey, EtcdEntry>.Empty;
        IEnumerable<EtcdEvent> deleted = previousEntries.Values.Where(entry => !entries.ContainsKey(entry.Key))
            .Select(entry => new EtcdEvent { Key = entry.Key, Previous = entry, Revision = revision });
        IEnumerable<EtcdEvent> written = entries.Values.Where(entry => previousEntries.GetValueOrDefault(entry.Key) != entry)
            .Select(entry => new EtcdEvent { Key = entry.Key, Entry = entry, Previous = previousEntries.GetValueOrDefault(entry.Key), Revision = entry.ModRevision });
        return new EtcdState { Revision = revision, Entries = entries, Changes = [.. deleted, .. written], IsFresh = true };
    }
}

/// <summary>A change of one key.</summary>
public sealed record EtcdEvent
{
    /// <summary>The key.</summary>
    public required EtcdKey Key { get; init; }

    /// <summary>The key after the change; null if it was deleted.</summary>
    public EtcdEntry? Entry { get; init; }

    /// <summary>The key before the change. Null if it did not exist, or if <see cref="EtcdWatchOptions.WithPrevious"/> is not set.</summary>
    public EtcdEntry? Previous { get; init; }

    /// <summary>The revision of the change.</summary>
    public required long Revision { get; init; }

    /// <summary>True if the key was deleted or its lease ended.</summary>
    public bool IsDeletion => Entry is null;

    internal static EtcdEvent Of(Event change) => new()
    {
        Key = new EtcdKey(change.Kv.Key.Memory),
        Entry = change.Type == Event.Types.EventType.Delete ? null : EtcdEntry.Of(change.Kv),
        Previous = change.PrevKv is { } previous ? EtcdEntry.Of(previous) : null,
        Revision = change.Kv.ModRevision,
    };
}
