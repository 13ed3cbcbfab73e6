using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Bolt;

/// <summary>Writes the whole state as a bbolt database with the buckets of etcd's backend, like a backup of etcd.</summary>
public sealed class BackupWriter
{
    private const ulong FirstAuthRevision = 1;

    private readonly StateTables _tables;
    private readonly HistoryView _history;
    private readonly HistoryRecord[] _records;
    private readonly BoltLayout _layout;

    /// <summary>Computes the layout of the file from the key index, without reading any value.</summary>
    /// <param name="tables">The tables from the state machine.</param>
    /// <param name="history">The history at the moment of the tables.</param>
    public BackupWriter(ReadOnlyMemory<byte> tables, HistoryView history)
    {
        _tables = StateTables.Parser.ParseFrom(tables.Span);
        _history = history;
        _records = history.ListRecords();
        _layout = BoltFileWriter.Measure(WriteBuckets);
    }

    /// <summary>Length of the file, which does not contain the hash at the end of a saved backup.</summary>
    public long Length => _layout.Bytes;

    /// <param name="output">Receives the bytes of the file in order. It may block.</param>
    public void Write(Action<ReadOnlySpan<byte>> output) => BoltFileWriter.Write(_layout, WriteBuckets, output);

    private void WriteBuckets(BoltFileWriter writer)
    {
        StateTables state = _tables;
        writer.WriteBucket(BackupSchema.Alarm, Sorted(state.Alarms.Select(alarm => (alarm.ToByteArray(), Array.Empty<byte>()))));
        WriteAuth(writer, state.Auth);
        writer.WriteBucket(BackupSchema.Cluster, ClusterPairs(state));
        WriteHistory(writer);
        writer.WriteBucket(BackupSchema.Lease, Sorted(state.Leases.Select(lease => (BackupSchema.EncodeNumber((ulong)lease.Id), lease.ToByteArray()))));
        writer.WriteBucket(BackupSchema.Members, Sorted(state.Members.Select(member => (Utf8(BackupJson.MemberKey(member.Id)), BackupJson.EncodeMember(member)))));
        writer.WriteBucket(BackupSchema.MembersRemoved, Sorted(state.RemovedMemberIds.Select(id => (Utf8(BackupJson.MemberKey(id)), Utf8("removed")))));
        writer.WriteBucket(BackupSchema.Meta, MetaPairs(state));
        if (state.Limits.Count > 0)
        {
            writer.WriteBucket(BackupSchema.Limits, Sorted(state.Limits.Select(limit => (limit.Folder.ToByteArray(), limit.ToByteArray()))));
        }

        if (_history.Origins.Any())
        {
            // Encoded one by one: with notes, the blocks can take most of the memory for keys.
            IEnumerable<KeyValuePair<byte[], byte[]>> blocks =
                _history.Origins.Select(static (block, number) => KeyValuePair.Create(BackupSchema.EncodeNumber((ulong)number), block));
            writer.WriteBucket(BackupSchema.Origins, blocks);
        }
    }

    private void WriteHistory(BoltFileWriter writer)
    {
        BoltTreeWriter tree = writer.BeginBucket(BackupSchema.Key);
        var bucket = new HistoryBucket(tree, _records);
        if (writer.IsMeasuring)
        {
            bucket.AddLengths();
        }
        else
        {
            _history.Visit(_records, bucket, afterBatch: writer.FlushIfFull);
        }

        tree.Finish();
    }

    private static void WriteAuth(BoltFileWriter writer, AuthTables? auth)
    {
        var pairs = new List<(byte[], byte[])> { (Utf8(BackupSchema.AuthRevision), BackupSchema.EncodeNumber(auth?.Revision ?? FirstAuthRevision)) };
        if (auth is not null)
        {
            pairs.Add((Utf8(BackupSchema.AuthEnabled), [auth.Enabled ? (byte)1 : (byte)0]));
        }

        writer.WriteBucket(BackupSchema.Auth, Sorted(pairs));
        writer.WriteBucket(BackupSchema.AuthRoles, Sorted(auth?.Roles.Select(role => (role.Name.ToByteArray(), role.ToByteArray())) ?? []));
        writer.WriteBucket(BackupSchema.AuthUsers, Sorted(auth?.Users.Select(user => (user.Name.ToByteArray(), user.ToByteArray())) ?? []));
        if (auth is { Tokens.Count: > 0 })
        {
            var tokens = new AuthTables { Revision = auth.Revision, Tokens = { auth.Tokens } };
            writer.WriteBucket(BackupSchema.Tokens, [KeyValuePair.Create(Utf8("tokens"), tokens.ToByteArray())]);
        }
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> ClusterPairs(StateTables state)
    {
        var pairs = new List<(byte[], byte[])>();
        if (state.ClusterVersion.Length > 0)
        {
            pairs.Add((Utf8(BackupSchema.ClusterVersion), Utf8(state.ClusterVersion)));
        }

        if (state.HasDowngradeTarget)
        {
            pairs.Add((Utf8(BackupSchema.Downgrade), BackupJson.EncodeDowngrade(state.DowngradeTarget)));
        }

        return Sorted(pairs);
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> MetaPairs(StateTables state)
    {
        var pairs = new List<(byte[], byte[])>
        {
            (Utf8(BackupSchema.ConfState), BackupJson.EncodeConfState(state.Members)),
            (Utf8(BackupSchema.ConsistentIndex), BackupSchema.EncodeNumber(state.AppliedIndex)),
            (Utf8(BackupSchema.Term), BackupSchema.EncodeNumber(state.AppliedTerm)),
        };
        if (state.HasScheduledCompactRevision)
        {
            // The file contains only records that the compaction keeps, so in the file the compaction is finished.
            byte[] revision = BackupSchema.EncodeRevision(new Revision(state.ScheduledCompactRevision, 0));
            pairs.Add((Utf8(BackupSchema.ScheduledCompact), revision));
            pairs.Add((Utf8(BackupSchema.FinishedCompact), revision));
        }

        return Sorted(pairs);
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> Sorted(IEnumerable<(byte[] Key, byte[] Value)> pairs) => pairs
        .Select(pair => KeyValuePair.Create(pair.Key, pair.Value))
        .Order(Comparer<KeyValuePair<byte[], byte[]>>.Create(static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key)));

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}

/// <summary>Adds records to a tree in etcd's encoding, each under its revision.</summary>
/// <param name="records">The records, in the order in which they are visited.</param>
internal sealed class HistoryBucket(BoltTreeWriter tree, HistoryRecord[] records) : IKeyValueVisitor
{
    private int _visited;

    public void Visit(in KeyValueView keyValue)
    {
        // In etcd the record of a deletion contains only the key.
        HistoryRecord record = records[_visited++];
        KeyValueView message = record.IsDeletion ? new KeyValueView { Key = keyValue.Key } : keyValue;
        KeyValueWire.Write(Add(record, KeyValueWire.MessageBytes(message)), message);
    }

    /// <summary>Adds all records without their content.</summary>
    internal void AddLengths()
    {
        foreach (HistoryRecord record in records)
        {
            Add(record, record.Bytes);
        }
    }

    private Span<byte> Add(HistoryRecord record, int bytes)
    {
        Span<byte> key = stackalloc byte[RevisionWire.MaxBytes];
        return tree.Add(key[..RevisionWire.Write(key, record.Revision, record.IsDeletion)], bytes);
    }
}
