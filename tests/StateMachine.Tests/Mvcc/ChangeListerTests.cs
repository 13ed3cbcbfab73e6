using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>Compares the recorded author of each change with a simple list of all requests.</summary>
public sealed class ChangeListerTests
{
    private const long Begin = 1_000_000;
    private readonly TestMachine _machine = new();
    private readonly List<RecordedChange> _all = [];

    [Fact]
    public void A_part_of_a_name_can_be_the_whole_name()
    {
        foreach (string key in (string[])["a", "ab", "abc", "ba"])
        {
            _machine.Put(key);
        }

        var query = new ChangesQuery(default, 10) { Contains = "ab"u8.ToArray() };
        Assert.Equal([4, 3], List(query).Select(change => change.Place.Revision));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_update_is_alone_only_if_its_transaction_has_changed_no_unlisted_key(bool detects)
    {
        _machine.Put("a");
        _machine.Put("a");
        _machine.Txn(new TxnRequest { Success = { PutOf("a"), PutOf("b") } });
        _machine.Txn(new TxnRequest { Success = { PutOf("b"), PutOf("a") } });

        var query = new ChangesQuery("a"u8.ToArray(), 10) { DetectsTransactions = detects };
        Assert.Equal([false, false, detects, false], List(query).Select(change => change.IsAlone));

        static RequestOp PutOf(string key) => new() { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key) } };
    }

    [Theory]
    [InlineData(3)]
    [InlineData(ChangeLister.MaxChangesPerLock)]
    [InlineData(ChangeLister.MaxChangesPerLock + 50)]
    public void Each_change_of_a_long_history_is_listed_once(int versions)
    {
        for (int i = 0; i < versions; i++)
        {
            _machine.Put("a");
            _machine.Put("b");
        }

        List<long> revisions = [];
        var query = new ChangesQuery(default, ChangesQuery.MaxLimit);
        while (List(query) is { Count: > 0 } page)
        {
            revisions.AddRange(page.Select(change => change.Place.Revision));
            query = query with { Before = page[^1].Place };
        }

        Assert.Equal(Enumerable.Range(2, 2 * versions).Reverse().Select(revision => (long)revision), revisions);
    }

    [Theory]
    [InlineData("a+")]
    [InlineData("c+")]
    public void A_search_by_name_resumes_a_long_history_in_any_slot(string busy)
    {
        string[] written = ["a+", "b", "c+", "d", .. Enumerable.Repeat(busy, ChangeLister.MaxChangesPerLock + 1), "e+"];
        Array.ForEach(written, key => _machine.Put(key));

        var query = new ChangesQuery(default, ChangesQuery.MaxLimit) { Contains = "+"u8.ToArray() };
        IEnumerable<long> expected = written.Index().Where(put => put.Item.EndsWith('+')).Select(put => put.Index + 2L);
        Assert.Equal(expected.Reverse(), List(query).Select(change => change.Place.Revision));
    }

    [Fact]
    public void A_transaction_shows_all_its_changes_in_one_revision()
    {
        _machine.Put("a");
        _machine.Txn(TestMachine.Ops(TestMachine.Op(TestMachine.PutOf("a")), TestMachine.Op(TestMachine.PutOf("b")), TestMachine.Op(TestMachine.PutOf("z"))));
        _machine.Delete("a", "c");
        Assert.Equal(["4.1 delete b", "4.0 delete a", "3.2 create z", "3.1 create b", "3.0 update a", "2.0 create a"], Texts(List(new ChangesQuery(default, 10))));
        Assert.Equal(["3.2 create z"], Texts(List(new ChangesQuery("z"u8.ToArray(), 10))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_page_can_have_only_the_last_matches_of_each_revision(int maxPerRevision)
    {
        var random = new Random(maxPerRevision);
        for (int revision = 0; revision < 40; revision++)
        {
            IEnumerable<int> keys = Enumerable.Range(0, 2000).OrderBy(_ => random.Next()).Take(random.GetItems([1, 3, 4, 5, 100], 1)[0]);
            _machine.Txn(TestMachine.Ops([.. keys.Select(key => TestMachine.Op(TestMachine.PutOf($"k{key}")))]));
        }

        ChangesQuery all = new(default, ChangesQuery.MaxLimit);
        foreach (ChangesQuery query in (ChangesQuery[])[all, all with { OnlyNewestOfKeys = true, Contains = "1"u8.ToArray() }])
        {
            string[] expected = Texts([.. List(query).GroupBy(change => change.Place.Revision).SelectMany(group => group.Take(maxPerRevision))]);
            for (int limit = 1; limit <= expected.Length + 1; limit++)
            {
                Assert.Equal(expected.Take(limit), Texts(List(query with { Limit = limit, MaxPerRevision = maxPerRevision })));
            }
        }
    }

    [Fact]
    public void A_compaction_keeps_only_the_changes_that_made_the_current_values()
    {
        _machine.Put("old");
        _machine.Put("gone");
        _machine.Delete("gone");
        _machine.Put("old");
        _machine.Put("new");
        _machine.Compact(5);
        string[] expected = ["6.0 create new", "5.0 update old"];
        Assert.Equal(expected, Texts(List(new ChangesQuery(default, 10))));
        _machine.CompactPhysically();
        Assert.Equal(expected, Texts(List(new ChangesQuery(default, 10))));
    }

    [Fact]
    public void A_compaction_does_not_change_the_kind_of_a_change()
    {
        string[] keys = ["updated", "deleted", "again", "old"];
        Array.ForEach(keys, key => _machine.Put(key));
        _machine.Put("old");
        _machine.Put("updated");
        _machine.Delete("deleted");
        _machine.Delete("again");
        _machine.Put("again");
        _machine.Delete("old");
        string[] expected = [.. Texts(List(new ChangesQuery(default, 20))).Where(text => text != "5.0 create old")];
        _machine.Compact(6);
        _machine.CompactPhysically();
        Assert.Equal(expected, Texts(List(new ChangesQuery(default, 20))));
        foreach (ChangeKind kind in Enum.GetValues<ChangeKind>())
        {
            IEnumerable<string> ofKind = expected.Where(text => text.Split(' ')[1] == ChangeWords.Of(kind));
            Assert.Equal(ofKind, Texts(List(new ChangesQuery(default, 20) { Kind = kind })));
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void One_call_finds_a_match_behind_more_changes_than_the_largest_page()
    {
        Put("gone", 1, "ann");
        _machine.Delete("gone");
        for (int i = 0; i <= ChangesQuery.MaxLimit; i++)
        {
            Put($"k{i % 1000}", 2, "bob");
        }

        ChangesQuery one = new(default, 1);
        Assert.Equal(["3.0 delete gone"], Texts(List(one with { Kind = ChangeKind.Deleted })));
        Assert.Equal(["2.0 create gone"], Texts(List(one with { Origin = new OriginFilter("ann") })));
        ChangeListPage none = _machine.Machine.Browser.ListChanges(one with { Origin = new OriginFilter("eve") });
        Assert.Empty(none.Changes);
        Assert.Null(none.Next);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Kinds_that_only_records_show_are_filtered_in_several_batches()
    {
        const int Keys = 20_000;
        _machine.Put("k00000");
        for (int i = 0; i < Keys; i++)
        {
            _machine.Put($"k{i:D5}");
        }

        _machine.Compact(_machine.Revision);
        _machine.CompactPhysically();
        _machine.Delete("k", "l");

        ChangesQuery all = new(default, ChangesQuery.MaxLimit);
        Assert.Equal(["3.0 update k00000"], Texts(List(all with { Kind = ChangeKind.Updated })));
        Assert.Equal(Keys - 1, List(all with { Kind = ChangeKind.Created }).Count);
        Assert.Equal(["20002.0 create k19999"], Texts(List(all with { Kind = ChangeKind.Created, Limit = 1 })));
    }

    [Fact]
    public void Every_query_returns_the_same_as_a_plain_list()
    {
        var random = new Random(3);
        for (int i = 0; i < 6000; i++)
        {
            Change(random, i);
        }

        var byPlace = _all.ToDictionary(change => change.Place);
        for (int i = 0; i < 200; i++)
        {
            ChangesQuery query = RandomQuery(random);
            List<RecordedChange> found = [];
            ChangeListPage page;
            do
            {
                page = _machine.Machine.Browser.ListChanges(query);
                Assert.InRange(page.Changes.Count, page.Next is null ? 0 : query.Limit, query.Limit);
                found.AddRange(page.Changes);
                query = query with { Before = page.Next };
            }
            while (page.Next is not null);
            Assert.Equal(Texts(_all.Where(change => Fits(change, query)).OrderByDescending(change => change.Place)), Texts(found));
            Assert.All(found, change => Assert.Equal(byPlace[change.Place].Origin, change.Origin));
        }
    }

    [Fact]
    public void A_user_sees_the_changes_of_all_readable_parts_and_no_others()
    {
        foreach (string key in new[] { "a/1", "b/1", "c", "c/1", "d/1", "a/2", "b/2" })
        {
            _machine.Put(key);
        }

        (ByteString Key, ByteString RangeEnd)[] readable = [(Bytes("a/"), Bytes("a0")), (Bytes("c"), ByteString.Empty), (Bytes("d/1"), Bytes("\0"))];
        Assert.Equal(["7.0 create a/2", "6.0 create d/1", "4.0 create c", "2.0 create a/1"], Texts(_machine.Machine.Browser.ListChanges(new ChangesQuery(default, 10), readable).Changes));
        ChangeListPage page = _machine.Machine.Browser.ListChanges(new ChangesQuery(default, 3), readable);
        Assert.Equal(["2.0 create a/1"], Texts(_machine.Machine.Browser.ListChanges(new ChangesQuery(default, 3) { Before = page.Next }, readable).Changes));
    }

    [Fact]
    public void Time_limits_exclude_changes_without_a_time_except_between_matching_ones()
    {
        _machine.Put("unknown-before");
        Put("a", 10, "ann");
        _machine.Put("unknown-between");
        Put("b", 20, "ann");
        _machine.Put("unknown-after");
        Assert.Equal(["5.0 create b", "4.0 create unknown-between", "3.0 create a"], Texts(List(new ChangesQuery(default, 10) { SinceMs = Begin, UntilMs = 2 * Begin })));
        Assert.Equal(["6.0 create unknown-after", "5.0 create b"], Texts(List(new ChangesQuery(default, 10) { SinceMs = Begin + 11 })));
        Assert.Empty(List(new ChangesQuery(default, 10) { SinceMs = Begin + 21 }));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(ChangesQuery.MaxLimit + 1)]
    public void A_page_of_a_senseless_size_is_refused(int limit) =>
        Assert.Equal(StatusCode.InvalidArgument, Assert.Throws<EtcdException>(() => _machine.Machine.Browser.ListChanges(new ChangesQuery(default, limit))).Error.Code);

    private static ChangesQuery RandomQuery(Random random)
    {
        long from = random.Next(6000);
        return new ChangesQuery(random.Next(3) switch { 0 => default(ReadOnlyMemory<byte>), 1 => "k1"u8.ToArray(), _ => "k/7"u8.ToArray() }, random.Next(1, 700))
        {
            FromRevision = random.Next(2) == 0 ? from : 0,
            ToRevision = random.Next(2) == 0 ? from + random.Next(1000) : 0,
            Origin = random.Next(3) switch { 0 => OriginFilter.None, 1 => new OriginFilter("user1"), _ => new OriginFilter(Way: ChangeSource.Rest) },
            Kind = random.Next(6) switch { 0 => ChangeKind.Deleted, 1 => ChangeKind.Created, 2 => ChangeKind.Updated, _ => null },
            Contains = random.Next(3) == 0 ? "7"u8.ToArray() : default(ReadOnlyMemory<byte>),
            ExcludesDeletes = random.Next(4) == 0,
            FirstKey = random.Next(4) == 0 ? "k/72"u8.ToArray() : default(ReadOnlyMemory<byte>),
            EndKey = random.Next(4) == 0 ? "k15"u8.ToArray() : default(ReadOnlyMemory<byte>),
        };
    }

    private static bool Fits(RecordedChange change, ChangesQuery query) =>
        change.Key.Span.StartsWith(query.Prefix.Span)
        && change.Key.Span.IndexOf(query.Contains.Span) >= 0
        && change.Place.Revision >= query.FromRevision
        && (query.ToRevision == 0 || change.Place.Revision <= query.ToRevision)
        && change.Key.Span.SequenceCompareTo(query.FirstKey.Span) >= 0
        && (query.EndKey.IsEmpty || change.Key.Span.SequenceCompareTo(query.EndKey.Span) < 0)
        && !(query.ExcludesDeletes && change.Kind == ChangeKind.Deleted)
        && query.Origin.Fits(change.Origin)
        && (query.Kind is null || query.Kind == change.Kind);

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static string[] Texts(IEnumerable<RecordedChange> changes) =>
        [.. changes.Select(change => $"{change.Place.Revision}.{change.Place.Ordinal} {ChangeWords.Of(change.Kind)} {System.Text.Encoding.UTF8.GetString(change.Key.Span)}")];

    private IReadOnlyList<RecordedChange> List(ChangesQuery query) => _machine.Machine.Browser.ListChanges(query).Changes;

    private void Put(string key, long ms, string user) => Apply(new InternalRaftRequest { Put = TestMachine.PutOf(key) }, ms, user, ChangeSource.Grpc);

    private void Apply(InternalRaftRequest request, long ms, string user, ChangeSource way)
    {
        request.Origin = new CallOrigin(way, "", "", user).Encoded;
        request.TimeMs = (ulong)(Begin + ms);
        Assert.Null(_machine.Apply(request).Error);
    }

    private void Change(Random random, int at)
    {
        string key = random.Next(4) == 0 ? $"k/{random.Next(20)}" : $"k{random.Next(300)}";
        bool exists = _machine.Value(key) is not null;
        bool deletes = exists && random.Next(3) == 0;
        InternalRaftRequest request = deletes ? TestMachine.Of(TestMachine.DeleteOf(key)) : TestMachine.Of(TestMachine.PutOf(key));
        if (random.Next(10) == 0)
        {
            Assert.Null(_machine.Apply(request).Error);
        }
        else
        {
            Apply(request, at, "user" + random.Next(3), random.Next(2) == 0 ? ChangeSource.Rest : ChangeSource.Grpc);
        }

        ChangeKind kind = deletes ? ChangeKind.Deleted : exists ? ChangeKind.Updated : ChangeKind.Created;
        _all.Add(new RecordedChange(System.Text.Encoding.UTF8.GetBytes(key), new ChangePlace(_machine.Revision, 0), kind, _machine.Machine.Browser.OriginOf(_machine.Revision)));
    }
}
