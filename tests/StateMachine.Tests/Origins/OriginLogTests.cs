using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;

namespace WebEtcd.StateMachine.Tests.Origins;

/// <summary>The authors of revisions, as the state machine records them.</summary>
public sealed class OriginLogTests
{
    private readonly TestMachine _machine = new();

    private OriginLog Log => _machine.Machine.Kv.Origins;

    [Fact]
    public void Each_revision_has_the_time_and_the_origin_of_its_entry()
    {
        Put("a", 1000, "ann", "10.0.0.7", "curl/8");
        Put("b", 1500, "bob", "10.0.0.8", "");
        _machine.Put("c");
        Put("d", 1700, "ann", "10.0.0.7", "curl/8");

        Assert.Equal(new ChangeOrigin(1000, ChangeSource.Rest, "ann", "10.0.0.7", "curl/8"), Log.Find(2));
        Assert.Equal(new ChangeOrigin(1500, ChangeSource.Rest, "bob", "10.0.0.8", ""), Log.Find(3));
        Assert.Null(Log.Find(4));
        Assert.Equal(1700, Log.Find(5)?.TimeMs);
        Assert.Null(Log.Find(1));
        Assert.Null(Log.Find(6));
    }

    [Fact]
    public void Time_does_not_follow_a_small_step_back_of_the_clock()
    {
        Put("a", 5000);
        Put("b", 3000);
        Put("c", 6000);

        Assert.Equal([5000L, 5000, 6000], Times(2, 4));
    }

    [Fact]
    public void The_user_that_was_checked_counts_and_root_does_not_for_the_servers_own_work()
    {
        _machine.Apply(Entry("a", 1, new OriginRow { Way = (uint)ChangeSource.Grpc, User = "from-certificate" }, "checked"));
        _machine.Apply(Entry("a", 2, new OriginRow { Way = (uint)ChangeSource.LeaseExpiry }, "root"));
        _machine.Apply(Entry("a", 3, new OriginRow { Way = (uint)ChangeSource.Grpc, User = "from-certificate" }, null));

        Assert.Equal(["checked", "", "from-certificate"], Enumerable.Range(2, 3).Select(revision => Log.Find(revision)!.User));
    }

    [Fact]
    public void An_origin_that_cannot_be_read_is_unknown_and_stops_nothing()
    {
        InternalRaftRequest broken = Entry("a", 77, new OriginRow(), null);
        broken.Origin = ByteString.CopyFrom(0xFF, 0xFF);
        Assert.Null(_machine.Apply(broken).Error);
        Assert.Equal(new ChangeOrigin(77, ChangeSource.Unknown, "", "", ""), Log.Find(2));
    }

    [Fact]
    public void A_time_finds_the_last_revision_made_until_then()
    {
        Assert.Equal(0, Log.RevisionAt(long.MaxValue));
        for (int i = 0; i < 5000; i++)
        {
            Put("a", 1000 + (i * 10));
        }

        Assert.Equal(0, Log.RevisionAt(999));
        Assert.Equal(2, Log.RevisionAt(1000));
        Assert.Equal(2, Log.RevisionAt(1009));
        Assert.Equal(3, Log.RevisionAt(1010));
        Assert.Equal(2 + 3000, Log.RevisionAt(1000 + 30005));
        Assert.Equal(5001, Log.RevisionAt(long.MaxValue));
    }

    [Fact]
    public void Missing_times_around_a_time_are_reported()
    {
        Assert.Equal(new RevisionAtTime(0, 1, 0), _machine.Machine.Browser.RevisionAt(long.MaxValue - 1));
        _machine.Put("by an older release");
        Put("a", 1000);
        Put("b", 2000);
        _machine.Put("by an older release");
        Put("c", 3000);
        Assert.Equal(new RevisionAtTime(0, 2, 0), _machine.Machine.Browser.RevisionAt(999));
        Assert.Equal(new RevisionAtTime(3, 3, 0), _machine.Machine.Browser.RevisionAt(1999));
        Assert.Equal(new RevisionAtTime(4, 5, 0), _machine.Machine.Browser.RevisionAt(2999));
        Assert.Equal(new RevisionAtTime(6, 6, 0), _machine.Machine.Browser.RevisionAt(3000));
        _machine.Put("by an older release");
        Assert.Equal(new RevisionAtTime(6, 7, 0), _machine.Machine.Browser.RevisionAt(4000));
        _machine.Compact(5);
        Assert.Equal(5, _machine.Machine.Browser.RevisionAt(4000).CompactRevision);
    }

    [Fact]
    public void All_origins_survive_a_restart_and_recording_continues()
    {
        Dictionary<long, ChangeOrigin?> expected = Fill(6000);
        _machine.Restart();
        AssertAll(expected);
        Put("after", 1, "late");
        Assert.Equal("late", Log.Find(6002)?.User);
        Assert.Equal(Log.Find(6001)!.TimeMs, Log.Find(6002)!.TimeMs);
        _machine.Restart();
        AssertAll(expected);
        Assert.Equal("late", Log.Find(6002)?.User);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Equal_states_have_equal_tables_with_origins_too()
    {
        Fill(5000);
        byte[] tables = _machine.Machine.SerializeTables();
        Assert.Equal(tables, _machine.Machine.SerializeTables());
        _machine.RestartFrom(tables, _machine.Machine.AppliedIndex);
        Assert.Equal(tables, _machine.Machine.SerializeTables());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_compaction_removes_exactly_the_origins_of_compacted_revisions()
    {
        Dictionary<long, ChangeOrigin?> expected = Fill(10_000, keys: 100);
        int records = _machine.Store.Count;
        for (int compaction = 1; compaction <= 4; compaction++)
        {
            long at = 2400 * compaction;
            _machine.Compact(at);
            _machine.CompactPhysically();

            // The open block keeps all its entries; a later compaction removes them.
            long open = Log.Blocks()[^1].FirstRevision;
            Assert.All(expected.Where(one => one.Key > at || one.Key > at - 100), one => Assert.Equal(one.Value, Log.Find(one.Key)));
            Assert.All(expected.Keys.Where(revision => revision <= at - 100 && revision < open), revision => Assert.Null(Log.Find(revision)));
            _machine.Restart();
            Assert.All(expected.Where(one => one.Key > at - 100), one => Assert.Equal(one.Value, Log.Find(one.Key)));
        }

        Assert.True(_machine.Store.Count < records / 10);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_backup_takes_the_origins_along()
    {
        Dictionary<long, ChangeOrigin?> expected = Fill(5000);
        HistoryView history = _machine.Machine.Kv.OpenHistory();
        var restored = new TestMachine();
        foreach (RevisionRecord record in history.Copy())
        {
            restored.Store.Append(record with { RaftIndex = 1 });
        }

        StateTables tables = StateTables.Parser.ParseFrom(_machine.Machine.DescribeTables());
        tables.AppliedIndex = 1;
        tables.Origins = OriginBackup.Restore(history.Origins.Select(block => (ReadOnlyMemory<byte>)block), restored.Store);
        restored.RestartFrom(tables.ToByteArray(), 1);

        Assert.All(expected, one => Assert.Equal(one.Value, restored.Machine.Kv.Origins.Find(one.Key)));
        Assert.Null(OriginBackup.Restore([], restored.Store));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_start_counts_the_blocks_that_its_store_lacks()
    {
        Fill(5000);
        _machine.Restart();
        Assert.Equal(0, _machine.Machine.MissingOriginBlocks);

        _machine.Store.Compact(record => OriginRecords.IsOriginBlock(record) && OriginRecords.NumberOf(record) == 0, () => false);
        _machine.Restart();
        Assert.Equal(1, _machine.Machine.MissingOriginBlocks);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_release_without_origins_passes_over_the_records_of_blocks()
    {
        Fill(5000);
        byte[] tables = _machine.Machine.SerializeTables();
        Assert.Equal(2, _machine.Store.Scan().Count(record => record.KeyValue.Key.IsEmpty));
        Assert.All(_machine.Store.Scan(), record => Assert.Equal(record.KeyValue.Key.IsEmpty, record.RaftIndex > _machine.Machine.AppliedIndex));

        // An older release writes the tables without the origins that it does not know. The next release finds none, and records new ones.
        StateTables older = StateTables.Parser.ParseFrom(tables);
        older.Origins = null;
        _machine.RestartFrom(older.ToByteArray(), _machine.Machine.AppliedIndex);
        Assert.Null(Log.Find(100));
        Dictionary<long, ChangeOrigin?> later = Fill(5000);
        _machine.Restart();
        AssertAll(later);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_snapshot_of_a_leader_without_origins_keeps_the_known_ones()
    {
        Dictionary<long, ChangeOrigin?> expected = Fill(5000);
        StateTables older = StateTables.Parser.ParseFrom(_machine.Machine.SerializeTables());
        older.Origins = null;
        _machine.Machine.Restore(older.ToByteArray(), _machine.Machine.AppliedIndex, 0);
        AssertAll(expected);
        _machine.Restart();
        AssertAll(expected);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Many_compactions_leave_few_blocks()
    {
        for (int round = 0; round < 60; round++)
        {
            for (int i = 0; i < 300; i++)
            {
                Put($"{round % 10}/{i % 30}", (round * 1000) + i);
            }

            _machine.Compact(_machine.Revision);
            _machine.CompactPhysically();
        }

        _machine.CompactPhysically();
        Assert.InRange(Log.Blocks().Count, 1, 4);
        Assert.InRange(_machine.Store.Revisions.Count(revision => revision.Sub > 0), 0, 8);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_million_revisions_take_less_than_four_bytes_each()
    {
        var log = new OriginLog();
        ByteString[] origins = [.. Enumerable.Range(0, 4).Select(user => Row("user" + user, "10.0.0." + user, "etcd-client/3.5.9").ToByteString())];
        var random = new Random(5);
        long time = 1_700_000_000_000;
        for (int revision = 2; revision <= 1_000_001; revision++)
        {
            time += random.Next(0, 40);
            log.SetOrigin(origins[random.Next(4)], "", time);
            log.Record(revision);
        }

        Assert.InRange(log.Blocks().Sum(block => block.ToRow().CalculateSize()), 1_000_000, 4_000_000);
    }

    private static OriginRow Row(string user, string address, string client) => new() { Way = (uint)ChangeSource.Rest, User = user, Address = address, Client = client };

    private static InternalRaftRequest Entry(string key, long timeMs, OriginRow origin, string? user) => new()
    {
        Put = TestMachine.PutOf(key),
        Origin = origin.ToByteString(),
        TimeMs = (ulong)timeMs,
        Header = user is null ? null : new RequestHeader { Username = user },
    };

    private void Put(string key, long timeMs, string user = "", string address = "", string client = "") =>
        Assert.Null(_machine.Apply(Entry(key, timeMs, Row(user, address, client), null)).Error);

    private IEnumerable<long> Times(long from, long to)
    {
        for (long revision = from; revision <= to; revision++)
        {
            yield return Log.Find(revision)!.TimeMs;
        }
    }

    /// <summary>Changes keys in turn, with gaps in which no author is given.</summary>
    private Dictionary<long, ChangeOrigin?> Fill(int count, int keys = 7)
    {
        var expected = new Dictionary<long, ChangeOrigin?>();
        for (int i = 0; i < count; i++)
        {
            string key = "k" + (i % keys);
            if (i % 13 == 5)
            {
                _machine.Put(key);
            }
            else
            {
                Put(key, 1000 + (i * 3), "user" + (i % 3), "10.0.0." + (i / 1000), "client");
            }

            expected[_machine.Revision] = Log.Find(_machine.Revision);
        }

        return expected;
    }

    private void AssertAll(Dictionary<long, ChangeOrigin?> expected) => Assert.All(expected, one => Assert.Equal(one.Value, Log.Find(one.Key)));
}
