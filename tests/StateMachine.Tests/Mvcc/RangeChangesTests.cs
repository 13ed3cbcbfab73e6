using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Tests.Watch;
using WebEtcd.StateMachine.Watch;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>Watchers of few keys get their history through the key index.</summary>
public sealed class RangeChangesTests
{
    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData("k0100", "", 4)]
    [InlineData("k0050", "k0250", 601)]
    [InlineData("k0299", "\0", 3)]
    [InlineData("k0100/missing", "", 0)]
    public void An_old_watch_reads_only_its_own_values(string key, string end, int events)
    {
        PutKeys(300);
        _machine.Delete("k", "l");
        _machine.Put("k0100");
        PutKeys(300);
        Assert.Equal((events, events), Watch(key, end));
    }

    [Theory]
    [InlineData(RangeChanges.MaxKeys, 0)]
    [InlineData(RangeChanges.MaxKeys + 1, 1)]
    public void A_watch_of_too_many_keys_reads_the_whole_history(int keys, int foreignReads)
    {
        _machine.Put("foreign");
        PutKeys(keys);
        Assert.Equal((keys, keys + foreignReads), Watch("k", "l"));
    }

    [Fact]
    public void A_resumed_watch_of_20000_keys_gets_the_changes_of_the_first_and_the_last()
    {
        for (int i = 0; i < 20_000; i++)
        {
            _machine.Put($"k{i:00000}");
        }

        long start = _machine.Put("k00000").Header.Revision;
        _machine.Put("k19999");
        Assert.Equal(2, Watch("k", "l", start).Events);
    }

    [Fact]
    public void A_large_revision_begins_a_batch_also_after_skipped_revisions()
    {
        PutKeys(IEventHistory.LargeRevisionChanges + 1);
        long foreign = _machine.Put("foreign").Header.Revision;
        long large = _machine.Delete("k", "l").Header.Revision;
        var events = new List<Event>();
        long Read(long from) => _machine.Machine.Kv.ReadEvents(from, large, 1000, events, 1 << 20, [(Bytes("k"), Open)]);

        Assert.Equal((large, 0), (Read(foreign), events.Count));
        Assert.Equal((large + 1, IEventHistory.LargeRevisionChanges + 1), (Read(large), events.Count));
    }

    [Fact]
    public void A_quiet_key_is_compacted_like_any_other()
    {
        PutKeys(5);
        _machine.Compact(4);
        Assert.Equal(-1, _machine.Machine.Kv.ReadEvents(3, 6, 1000, [], ranges: [(Bytes("quiet"), ByteString.Empty)]));
    }

    [Fact]
    public void Later_writes_and_compactions_do_not_change_a_list()
    {
        for (int versions = 1; versions < 30; versions++)
        {
            long[] written = [.. Enumerable.Range(0, versions).Select(_ => _machine.Put("k").Header.Revision)];
            using var changes = new RangeChanges(_machine.Machine.Kv, written[0]);
            Assert.True(changes.TryAdd(Bytes("k"), ByteString.Empty));
            _machine.Put("k");
            _machine.Compact(written[^1]);
            _machine.CompactPhysically();
            _machine.Put("k");
            Assert.Equal(written, changes.Until(long.MaxValue).Select(change => change.Main));
        }
    }

    /// <summary>Compares small batches for overlapping ranges with the plain history, from the compacted revision on.</summary>
    internal static void AssertIndexListsAllEvents(TestMachine machine)
    {
        MvccStore store = machine.Machine.Kv;
        var all = new List<Event>();
        var listed = new List<Event>();
        long from = Math.Max(1, store.CompactedRevision);
        store.ReadEvents(from, store.CurrentRevision, int.MaxValue, all);
        while (from <= store.CurrentRevision)
        {
            long next = store.ReadEvents(from, store.CurrentRevision, 7, listed, ranges: [(Open, Open), (Bytes("b"), Open)]);
            Assert.True(next > from);
            from = next;
        }

        Assert.Equal(all, listed);
    }

    private void PutKeys(int count)
    {
        for (int i = 0; i < count; i++)
        {
            _machine.Put($"k{i:0000}");
        }
    }

    private (int Events, int Reads) Watch(string key, string end, long start = 1)
    {
        var sink = new RecordingSink();
        long before = _machine.Store.Reads;
        using WatchStream stream = _machine.Machine.Watches.OpenStream(sink, new WatchStreamOptions());
        stream.Create(WatchWorld.Request(key, end, start: start));
        while (_machine.Machine.Watches.FeedUnsynced(maxRevisions: 100))
        {
        }

        return (sink.Take().Sum(response => response.Events.Count), (int)(_machine.Store.Reads - before));
    }
}
