using System.Text;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class BusyKeysTests
{
    private const long Begin = 1_000_000;
    private static readonly ChangesQuery All = new(default, 1000);

    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData(4, 0, false)]
    [InlineData(5, 0, true)]
    [InlineData(5, 60_000, true)]
    [InlineData(5, 60_001, false)]
    public void A_key_is_busy_with_five_changes_in_the_minute_before_the_newest_change(int changes, long newestMs, bool isBusy)
    {
        PutAt("key", 0);
        PutAt("key", [.. Enumerable.Repeat(newestMs / 2, changes - 1)]);
        PutAt("newest", newestMs);
        AssertBusy("key", isBusy);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void Only_the_fifth_newest_change_counts(int recentChanges, bool isBusy)
    {
        PutAt("key", 0, 1, 2, 3, 4, 5);
        PutAt("key", [.. Enumerable.Repeat(100_000L, recentChanges)]);
        AssertBusy("key", isBusy);
    }

    [Fact]
    public void A_deletion_ends_it_and_a_new_key_begins_anew()
    {
        PutAt("key", 0, 1, 2, 3, 4, 5);
        Apply(TestMachine.Of(TestMachine.DeleteOf("key")), 6);
        AssertBusy("key", false);
        PutAt("key", 7, 8, 9, 10);
        AssertBusy("key", false);
        PutAt("key", 11);
        AssertBusy("key", true);
    }

    [Theory]
    [InlineData(3, 4)]
    [InlineData(4, 1)]
    [InlineData(120, 1)]
    public void A_deleted_key_with_five_changes_shows_only_its_deletion(int puts, int listed)
    {
        PutAt("key", [.. Enumerable.Range(0, puts).Select(i => i * 100_000L)]);
        Assert.Equal(puts, List(All with { ExcludesBusyKeys = true }).Count);
        Apply(TestMachine.Of(TestMachine.DeleteOf("key")), puts * 100_000L);
        IReadOnlyList<RecordedChange> changes = List(All with { ExcludesBusyKeys = true });
        Assert.Equal((listed, ChangeKind.Deleted), (changes.Count, changes[0].Kind));
        Assert.Equal(puts + 1, List(All).Count);
    }

    [Theory]
    [InlineData(10_000, true)]
    [InlineData(70_000, false)]
    public void After_a_compaction_the_oldest_kept_change_counts_once_the_key_has_changed_again(long nextMs, bool isBusy)
    {
        PutAt("key", 0, 1, 2, 3, 4);
        PutAt("other", 5);
        _machine.Compact(_machine.Revision);
        _machine.CompactPhysically();
        AssertBusy("key", false);
        PutAt("key", nextMs);
        AssertBusy("key", isBusy);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Without_times_no_key_is_busy(bool keyHasTimes, bool newestHasTime)
    {
        for (int i = 0; i < 5; i++)
        {
            Apply(TestMachine.Of(TestMachine.PutOf("key")), keyHasTimes ? i : null);
        }

        Apply(TestMachine.Of(TestMachine.PutOf("newest")), newestHasTime ? 5 : null);
        AssertBusy("key", false);
    }

    [Fact]
    public void The_newest_changes_of_other_keys_are_found_among_many_busy_ones()
    {
        PutAt("a", 0);
        PutAt("z", 1, 2);
        PutAt("a", 3);
        for (int i = 0; i < 5 * 500; i++)
        {
            PutAt($"node/{i % 500}", 10 + i);
        }

        ChangesQuery others = All with { ExcludesBusyKeys = true };
        Assert.Equal(["a5", "z4", "z3", "a2"], Names(others));
        Assert.Equal(["a5", "z4"], Names(others with { OnlyNewestOfKeys = true }));
        Assert.Equal(["a5"], Names(others with { OnlyNewestOfKeys = true, SinceMs = Begin + 3 }));
        Assert.Equal(502, Names(All with { OnlyNewestOfKeys = true }).Length);

        string[] Names(ChangesQuery query) => [.. List(query).Select(change => $"{KeyOf(change)}{change.Place.Revision}")];
    }

    // The last ten records are read, so five of a busy key leave enough for this page and its next one, and six do not.
    [Theory]
    [InlineData(5, true)]
    [InlineData(6, false)]
    public void The_last_records_give_the_same_other_keys_as_the_search(int heartbeats, bool areEnough)
    {
        Array.ForEach(["a", "b", "c", "d", "e", "f"], key => PutAt(key, 0));
        PutAt("busy", new long[heartbeats]);
        ChangesQuery others = new(default, 4) { ExcludesBusyKeys = true, OnlyNewestOfKeys = true };
        MvccStore store = _machine.Machine.Kv;
        var busy = BusyKeys.At(_machine.Revision, store.Origins);
        Assert.Equal(areEnough, new ChangeLister(store).SearchLastKeys(others, _machine.Revision, busy) is not null);
        Assert.Equal(["f", "e", "d", "c"], List(others).Select(KeyOf));
    }

    private static string KeyOf(RecordedChange change) => Encoding.UTF8.GetString(change.Key.Span);

    private void AssertBusy(string key, bool isBusy)
    {
        Assert.Equal([isBusy], List(All with { DetectsBusyKeys = true }).Where(change => KeyOf(change) == key).Select(change => change.IsBusy).Distinct());
        Assert.Equal(!isBusy, List(All with { ExcludesBusyKeys = true }).Any(change => KeyOf(change) == key));
    }

    private IReadOnlyList<RecordedChange> List(ChangesQuery query) => _machine.Machine.Browser.ListChanges(query).Changes;

    private void PutAt(string key, params long[] times) => Array.ForEach(times, ms => Apply(TestMachine.Of(TestMachine.PutOf(key)), ms));

    private void Apply(InternalRaftRequest request, long? ms)
    {
        request.Origin = new CallOrigin(ChangeSource.Grpc, "", "", "").Encoded;
        request.TimeMs = (ulong)(Begin + ms ?? 0);
        Assert.Null(_machine.Apply(request).Error);
    }
}
