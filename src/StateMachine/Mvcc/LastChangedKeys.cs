using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// Finds the keys of the store's last few changes in their records. Without them, a search for these changes begins with a look at
/// every leaf of the key index, which each open Overview would repeat several times a second.
/// </summary>
internal sealed class LastChangedKeys : IKeyValueVisitor
{
    /// <summary>Large records may have to be read from the disk, which costs more than the search.</summary>
    internal const int MaxBytes = 64 * 1024;

    /// <summary>The changes whose keys were read, newest first.</summary>
    private readonly List<Revision> _records = [];
    private long _bytes;

    public IntervalSet Keys { get; } = new();

    /// <summary>Ends early at the compacted revision, or if the records are large.</summary>
    /// <param name="maxPerRevision">Of each revision, only this many of the last changes count; 0 for all.</param>
    public static LastChangedKeys Find(MvccStore store, long lastRevision, int count, int maxPerRevision)
    {
        List<Revision> records = new(count);
        using (store.Gate.Enter())
        {
            for (long main = lastRevision; main > Math.Max(1, store.CompactedRevision) && records.Count < count; main--)
            {
                int end = maxPerRevision > 0 ? Math.Min(count, records.Count + maxPerRevision) : count;
                for (long sub = store.ChangeCounts.CountOf(main) - 1; sub >= 0 && records.Count < end; sub--)
                {
                    records.Add(new Revision(main, sub));
                }
            }
        }

        var found = new LastChangedKeys();
        found._records.AddRange(records.TakeWhile(record => store.Store.Visit([record], found) == 1 && found._bytes <= MaxBytes));
        return found;
    }

    /// <summary>Whether the newest matches among <see cref="Keys"/> are also the newest among all keys.</summary>
    /// <param name="matches">Newest first; not empty.</param>
    public bool Covers(List<Revision> matches)
    {
        // If a revision was read only in part, a record that is no match leaves room for one that was not read.
        IEnumerable<Revision> ofCutRevisions = _records.Where(record => record.Main > matches[^1].Main && !_records.Contains(record with { Sub = 0 }));
        return matches.TrueForAll(_records.Contains) && ofCutRevisions.All(matches.Contains);
    }

    public void Visit(in KeyValueView keyValue)
    {
        _bytes += keyValue.Key.Length + keyValue.Value.Length;
        Keys.Add(ByteString.CopyFrom(keyValue.Key), ByteString.Empty);
    }
}
