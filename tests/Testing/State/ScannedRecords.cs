using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Testing.State;

/// <summary>Copies all records of a revision store or of a history.</summary>
public static class ScannedRecords
{
    /// <summary>The records that a backup would contain, without the indexes of their log entries.</summary>
    public static IReadOnlyList<RevisionRecord> Copy(this HistoryView history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var copies = new KeyValues();
        HistoryRecord[] records = history.ListRecords();
        history.Visit(records, copies);
        return [.. records.Zip(copies.Found, static (record, keyValue) => new RevisionRecord(record.Revision, 0, record.IsDeletion, keyValue))];
    }

    /// <summary>The records that a scan finds.</summary>
    public static IReadOnlyList<RevisionRecord> Scan(this IRevisionStore store)
    {
        ArgumentNullException.ThrowIfNull(store);
        var scanned = new Revisions();
        store.Scan(scanned);
        return [.. scanned.Found.Select(revision => store.TryRead(revision, out RevisionRecord record) ? record : throw new InvalidOperationException($"{revision} is scanned but not read"))];
    }

    private sealed class Revisions : IRevisionVisitor
    {
        internal List<Revision> Found { get; } = [];

        public void Visit(in RevisionRecordView record) => Found.Add(record.Revision);
    }

    private sealed class KeyValues : IKeyValueVisitor
    {
        internal List<KeyValue> Found { get; } = [];

        public void Visit(in KeyValueView keyValue)
        {
            byte[] message = new byte[KeyValueWire.MessageBytes(keyValue)];
            KeyValueWire.Write(message, keyValue);
            Found.Add(KeyValue.Parser.ParseFrom(message));
        }
    }
}
