using Google.Protobuf;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class LastChangedKeysTests
{
    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_shortcut_lists_the_same_changes_as_the_search(int seed)
    {
        Random random = new(seed);
        string Key() => $"k{random.Next(40)}";
        for (int step = 0; step < 600; step++)
        {
            long revision = _machine.Revision;
            Action change = random.Next(30) switch
            {
                0 when revision > _machine.Machine.Kv.CompactedRevision => () => _machine.Compact(revision),
                1 => _machine.CompactPhysicallyIfPending,
                2 => () => _machine.Delete("k1", "k3"),
                3 => _machine.Restart,
                < 8 => () => _machine.Delete(Key()),
                < 12 => () => Write([Key(), "other"]),
                < 18 => () => Write(Enumerable.Range(0, 6).Select(_ => Key()).Distinct()),
                _ => () => _machine.Put(Key()),
            };
            change();
            ChangesQuery query = new(random.Next(4) == 0 ? "k1"u8.ToArray() : default(ReadOnlyMemory<byte>), random.Next(1, 13))
            {
                OnlyNewestOfKeys = random.Next(2) == 0,
                MaxPerRevision = random.Next(3),
            };
            ChangeListPage expected = _machine.Machine.Browser.ListChanges(query);
            ChangeListPage actual = _machine.Machine.Browser.ListChanges(query with { DetectsBusyKeys = true });
            Assert.Equal(expected.Changes, actual.Changes);
            Assert.Equal(expected.Next, actual.Next);

            // A first revision keeps a query from the shortcut.
            ChangesQuery ofOthers = query with { ExcludesBusyKeys = true };
            ChangeListPage searched = _machine.Machine.Browser.ListChanges(ofOthers with { FromRevision = 1 });
            Assert.Equal(searched.Changes, _machine.Machine.Browser.ListChanges(ofOthers).Changes);
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Large_records_end_it(int excessBytes, bool isFound)
    {
        _machine.Put("a", "");
        _machine.Put("b", new string('v', LastChangedKeys.MaxBytes - 2 + excessBytes));
        Assert.Equal(isFound, Answers(new ChangesQuery(default, 1) { DetectsBusyKeys = true }));
    }

    // Each word is a revision, and each letter a key.
    [Theory]
    [InlineData("abc def ghi", 0, true)]
    [InlineData("abc def ghi", 2, true)]
    [InlineData("def ghi", 2, false)]
    [InlineData("abc def ghd", 2, true)]
    [InlineData("abc def ghe", 2, false)]
    [InlineData("abc def chi", 2, true)]
    [InlineData("xyz abc def ghe", 2, false)]
    [InlineData("abc def g g g g g", 2, true)]
    [InlineData("abc def g g g g g g", 2, true)]
    [InlineData("abc def g g g g g g g", 2, false)]
    public void It_answers_only_if_no_record_that_it_has_not_read_can_belong_on_the_page(string revisions, int maxPerRevision, bool answers)
    {
        Array.ForEach(revisions.Split(' '), keys => Write(keys.Select(key => $"{key}")));
        ChangesQuery query = new(default, 4) { DetectsBusyKeys = true, OnlyNewestOfKeys = true, MaxPerRevision = maxPerRevision };
        Assert.Equal(answers, Answers(query));
        Assert.Equal(answers, Answers(query with { DetectsBusyKeys = false, ExcludesBusyKeys = true }));
        Assert.False(Answers(query with { DetectsBusyKeys = false }));
        Assert.False(Answers(query with { ExcludesDeletes = true }));
    }

    [Fact]
    public void A_user_who_may_read_only_some_keys_gets_no_others()
    {
        Array.ForEach(["own", "other1", "other2"], key => _machine.Put(key));
        var readable = new IntervalSet();
        readable.Add(ByteString.CopyFromUtf8("own"), ByteString.Empty);
        ChangesQuery query = new(default, 1) { DetectsBusyKeys = true };
        Assert.True(Answers(query));
        Assert.Equal("own"u8, Assert.Single(new ChangeLister(_machine.Machine.Kv).List(query, readable).Changes).Key.Span);
    }

    private bool Answers(ChangesQuery query) => new ChangeLister(_machine.Machine.Kv).SearchLastKeys(query, _machine.Revision, BusyKeys.None) is not null;

    private void Write(IEnumerable<string> keys) => _machine.Txn(TestMachine.Ops([.. keys.Select(key => TestMachine.Op(TestMachine.PutOf(key)))]));
}
