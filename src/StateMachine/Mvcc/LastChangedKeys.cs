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

    private readonly List<Revision> _records = [];
    private long _bytes;

    /// <summary>The changes, newest first.</summary>
    public IReadOnlyList<Revision> Records => _records;

    public IntervalSet Keys { get; } = new();

    /// <param name="maxPerRevision">Of each revision, only this many of the last changes count; 0 for all.</param>
    /// <returns>Null if fewer changes follow the compacted revision, or if their records are large.</returns>
    public static LastChangedKeys? Find(MvccStore store, long lastRevision, int count, int maxPerRevision)
    {
        var found = new LastChangedKeys();
        List<Revision> records = found._records;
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

        bool isComplete = records.Count == count && records.TrueForAll(record => store.Store.Visit([record], found) == 1 && found._bytes <= MaxBytes);
        return isComplete ? found : null;
    }

    public void Visit(in KeyValueView keyValue)
    {
        _bytes += keyValue.Key.Length + keyValue.Value.Length;
        Keys.Add(ByteString.CopyFrom(keyValue.Key), ByteString.Empty);
    }
}
