using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class RangeAnswerTests
{
    private const int Keys = 50;

    private readonly TestMachine _machine = new();

    public RangeAnswerTests()
    {
        for (int i = 0; i < Keys; i++)
        {
            _machine.Put($"k{i:d2}", "first");
        }
    }

    private MvccStore Kv => _machine.Machine.Kv;

    [Fact]
    public void An_answer_under_way_is_whole_whatever_is_written_and_compacted_meanwhile()
    {
        long revision = _machine.Revision;
        using (RangeAnswer answer = Open())
        {
            Assert.False(answer.IsLastPiece);
            Change();
            Assert.True(Kv.IsCompactionHeldByReaders);
            Assert.False(Kv.CompactPhysically(static () => false));
            RangeResponse response = AnswerReader.Read(answer, measures: true);
            Assert.Equal(Keys, response.Kvs.Count);
            Assert.All(response.Kvs, static one => Assert.Equal("first", one.Value.ToStringUtf8()));
            Assert.Equal((revision, Keys), (response.Header.Revision, response.Count));
        }

        Assert.False(Kv.IsCompactionHeldByReaders);
        Assert.True(Kv.CompactPhysically(static () => false));
        Assert.Single(_machine.Store.Scan(), static record => !record.IsTombstone);
    }

    [Fact]
    public void An_abandoned_answer_does_not_delay_a_compaction_and_an_active_one_does()
    {
        using RangeAnswer stalled = Open();
        using RangeAnswer read = Open();
        Assert.True(stalled.MoveNext());
        Change();
        Kv.AbortReads(stalledOnly: true);
        Assert.True(read.MoveNext());
        Kv.AbortReads(stalledOnly: true);
        Assert.Equal(EtcdErrors.Compacted, Assert.Throws<EtcdException>(() => stalled.MoveNext()).Error);
        Assert.True(read.MoveNext());
        Assert.True(Kv.IsCompactionHeldByReaders);
        Kv.AbortReads(stalledOnly: false);
        Assert.False(Kv.IsCompactionHeldByReaders);
        Assert.Equal(EtcdErrors.Compacted, Assert.Throws<EtcdException>(() => read.MoveNext()).Error);
        Assert.True(Kv.CompactPhysically(static () => false));
    }

    [Fact]
    public void Readers_of_the_compacted_revision_itself_hold_nothing_up()
    {
        using RangeAnswer answer = Open();
        _machine.Compact(_machine.Revision);
        Assert.False(Kv.IsCompactionHeldByReaders);
        _machine.CompactPhysically();
        Assert.Equal(Keys, AnswerReader.Read(answer, measures: true).Kvs.Count);
    }

    /// <summary><see cref="AnswerReader"/> checks each piece.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void The_piece_with_the_last_key_ends_the_answer_at_every_limit(bool isKeysOnly, bool isOlder)
    {
        RangeRequest request = RangeOf("k", "l");
        request.KeysOnly = isKeysOnly;
        request.Revision = _machine.Revision;
        if (isOlder)
        {
            _machine.Put("k99");
        }

        foreach (int pieceBytes in (int[])[1, 100, 300])
        {
            for (request.Limit = 0; request.Limit <= Keys + 1; request.Limit++)
            {
                Assert.Equal(_machine.Machine.Range(request), AnswerReader.Read(_machine.Machine, request, pieceBytes, measures: false));
            }
        }
    }

    [Theory]
    [InlineData(1023, true)]
    [InlineData(1024, true)]
    [InlineData(1025, false)]
    public void A_piece_that_is_full_of_keys_ends_the_answer_at_the_limit(int limit, bool isOnePiece)
    {
        RangeRequest request = RangeOf("m", "n");
        request.Limit = limit;
        foreach (long revision in (long[])[PutMany(1500), 0])
        {
            request.Revision = revision;
            using var answer = RangeAnswer.Open(Kv, request, pieceBytes: int.MaxValue);
            Assert.Equal(isOnePiece, answer.IsLastPiece);
            Assert.Equal(_machine.Machine.Range(request), AnswerReader.Read(answer, measures: false));
        }
    }

    [Fact]
    public void Counting_behind_a_full_piece_takes_several_turns_of_the_lock()
    {
        long revision = PutMany(1500);
        _machine.Delete("m", "n");
        RangeRequest range = RangeOf("m", "n");
        var walk = new RangeWalk(new KeySpan(range.Key, range.RangeEnd), revision, maxKeys: 1);
        using var batch = new RangeBatch(maxRecordBytes: 1);
        while (!walk.IsDone)
        {
            long before = walk.FoundKeys;
            Assert.True(walk.Fill(Kv.Index, batch));
            Assert.InRange(walk.FoundKeys - before, 0, 256);
        }

        Assert.Equal((1, 1500), (batch.Count, walk.Count));
    }

    /// <summary>Returns a revision that has these keys, and is not the newest.</summary>
    private long PutMany(int count)
    {
        for (int i = 0; i < count; i++)
        {
            _machine.Put($"m{i:d4}");
        }

        _machine.Put("other");
        return _machine.Revision - 1;
    }

    private RangeAnswer Open() => RangeAnswer.Open(Kv, RangeOf("k", "l"), pieceBytes: 300);

    /// <summary>Deletes nearly all keys and compacts, so that no older state is kept.</summary>
    private void Change()
    {
        _machine.Delete("k", "l");
        _machine.Put("other");
        _machine.Compact(_machine.Revision);
        _machine.Machine.SerializeTables();
    }
}
