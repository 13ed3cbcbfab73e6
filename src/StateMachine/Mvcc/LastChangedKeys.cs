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

    private readonly IntervalSet _keys = new();
    private long _bytes;

    /// <returns>Null if fewer changes follow the compacted revision, or if their records are large.</returns>
    public static IntervalSet? Find(MvccStore store, long lastRevision, int count)
    {
        List<Revision> records = new(count);
        using (store.Gate.Enter())
        {
            for (long main = lastRevision; main > Math.Max(1, store.CompactedRevision) && records.Count < count; main--)
            {
                for (long sub = store.ChangeCounts.CountOf(main) - 1; sub >= 0 && records.Count < count; sub--)
                {
                    records.Add(new Revision(main, sub));
                }
            }
        }

        var found = new LastChangedKeys();
        bool isComplete = records.Count == count && records.TrueForAll(record => store.Store.Visit([record], found) == 1 && found._bytes <= MaxBytes);
        return isComplete ? found._keys : null;
    }

    public void Visit(in KeyValueView keyValue)
    {
        _bytes += keyValue.Key.Length + keyValue.Value.Length;
        _keys.Add(ByteString.CopyFrom(keyValue.Key), ByteString.Empty);
    }
}
