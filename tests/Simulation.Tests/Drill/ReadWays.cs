using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Storage.Bolt;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Each way by which a stored value leaves a member. A way gets the pair to ask for, and returns all that the caller would receive.</summary>
internal static class ReadWays
{
    public static readonly (string Name, Func<DrillStore, KeyValue, byte[]> Read)[] All =
    [
        ("key", (store, pair) => store.Machine.Range(new RangeRequest { Key = pair.Key }).ToByteArray()),
        ("range", (store, _) => store.Machine.Range(Everything()).ToByteArray()),
        ("stream", (store, _) => [.. Stream(store, new WireBytes()).Bytes]),
        ("watch from history", (store, _) => Watch(store)),
        ("history of all keys", (store, _) => AllEvents(store.Machine.Kv)),
        ("compare", CompareValue),
        ("search", (store, _) => Search(store)),
        ("hash", (store, _) => store.Machine.HashKv(0).ToByteArray()),
        ("hash for members", (store, _) => store.Machine.HashKept(0).ToByteArray()),
        ("full backup", (store, _) => FullBackup(store)),
        ("continuous backup", (store, _) => Piece(store)),

        // It comes last, because it changes the store.
        ("prev_kv", (store, pair) => store.Apply(new InternalRaftRequest { Put = new PutRequest { Key = pair.Key, PrevKv = true } }).ToByteArray()),
    ];

    private static RangeRequest Everything() => new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };

    private static T Stream<T>(DrillStore store, T visitor)
        where T : IKeyValueVisitor
    {
        using RangeAnswer answer = store.Machine.OpenRange(Everything());
        while (answer.MoveNext())
        {
            answer.Read(visitor);
        }

        return visitor;
    }

    private static byte[] Watch(DrillStore store)
    {
        var sink = new SimulatedSink(int.MaxValue);
        using WatchStream stream = store.Machine.Watches.OpenStream(sink, new WatchStreamOptions());
        RangeRequest all = Everything();
        stream.Create(new WatchCreateRequest { Key = all.Key, RangeEnd = all.RangeEnd, StartRevision = store.Machine.Kv.CompactedRevision, PrevKv = true });
        while (store.Machine.Watches.FeedUnsynced(maxRevisions: 1000))
        {
        }

        return [.. Enumerable.Range(0, sink.Count).SelectMany(_ => sink.Take().ToByteArray())];
    }

    /// <summary>Watchers of many keys read the history without the key index.</summary>
    private static byte[] AllEvents(MvccStore keys)
    {
        var events = new List<Event>();
        keys.ReadEvents(keys.CompactedRevision, keys.CurrentRevision, int.MaxValue, events);
        return [.. events.SelectMany(change => change.ToByteArray())];
    }

    private static byte[] CompareValue(DrillStore store, KeyValue pair)
    {
        var isEqual = new Compare { Key = pair.Key, Target = Compare.Types.CompareTarget.Value, Value = pair.Value };
        return store.Machine.ReadOnlyTxn(new TxnRequest { Compare = { isEqual } }).ToByteArray();
    }

    private static byte[] Search(DrillStore store)
    {
        var query = new FindQuery(default, "balance=", FindQuery.MaxLimit) { InValues = true };
        using TextMatcher matcher = new(query.Text, query.IsPattern, query.MatchesCase, query.MatchesWholeWords);
        using NameMatcher names = new(query, matcher);
        HitCollector hits = Stream(store, new HitCollector(query, names, matcher) { LooksAtValues = true });
        return [.. hits.Take().SelectMany(hit => hit.Key.Concat(Encoding.UTF8.GetBytes($"{hit.ModRevision} {hit.Excerpt}")))];
    }

    private static byte[] FullBackup(DrillStore store)
    {
        using var file = new MemoryStream();
        new BackupWriter(store.Machine.DescribeTables(), store.Machine.Kv.OpenHistory()).Write(bytes => file.Write(bytes));
        return file.ToArray();
    }

    private static byte[] Piece(DrillStore store)
    {
        MvccStore keys = store.Machine.Kv;
        var encoder = new PieceEncoder(new HistoryTail(keys), store.Storage.Pressure);
        var slice = new JournalSlice(store.Machine.AppliedIndex, keys.CurrentRevision, []);
        return [.. encoder.EncodeAsync(keys.CompactedRevision, slice, CancellationToken.None).ToBlockingEnumerable().SelectMany(part => part.ToArray())];
    }

    private sealed class WireBytes : IKeyValueVisitor
    {
        public List<byte> Bytes { get; } = [];

        public void Visit(in KeyValueView keyValue)
        {
            byte[] message = new byte[KeyValueWire.MessageBytes(keyValue)];
            KeyValueWire.Write(message, keyValue);
            Bytes.AddRange(message);
        }
    }
}
