using WebEtcd.Shared.Protos;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.Watch.WatchWorld;

namespace WebEtcd.StateMachine.Tests.Watch;

/// <summary>No event loses its previous value because memory is short.</summary>
public sealed class PreviousValueLimitTests
{
    private const int Limit = 4500;
    private const long Deletion = 4;

    private static readonly string[] Keys = ["a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2", "c3"];
    private static readonly string Value = new('v', 1000);

    [Theory]
    [InlineData(true, int.MaxValue)]
    [InlineData(false, int.MaxValue)]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    public void Watchers_take_turns_and_only_one_that_needs_too_much_alone_is_cancelled(bool isLive, int room)
    {
        var world = new WatchWorld(TestState.Watches with { MaxPreviousBytes = () => Limit });
        WatchCreateRequest[] requests =
        [
            Request("a", "z", start: 3, id: 1, prevKv: true),
            Request("a", "b", start: 3, id: 2, prevKv: true),
            Request("b", "c", start: 3, id: 3, prevKv: true, fragment: true),
            Request("c", "d", start: 3, id: 4, prevKv: true),
            Request("a", "z", start: 3, id: 5),
            Request("a", "z", start: 3, id: 6, prevKv: true, filters: WatchCreateRequest.Types.FilterType.Nodelete),
            Request("a", "z", start: Deletion + 1, id: 7, prevKv: true),
        ];
        world.Txn([.. Keys.Select(key => (key, (string?)Value))]);
        Array.ForEach(isLive ? requests : [], world.Watch);
        world.Put("a1", Value);
        world.Txn([.. Keys.Select(key => (key, (string?)null))]);
        world.Put("c1");
        Array.ForEach(isLive ? [] : requests, world.Watch);
        for (int round = 0; round < 50; round++)
        {
            world.Sink.Room = room;
            world.Settle();
        }

        ILookup<long, string> seen = world.Sink.Take()
            .SelectMany(Describe, static (response, text) => (response.WatchId, Text: text))
            .ToLookup(static pair => pair.WatchId, static pair => pair.Text);
        Assert.Equal(["a1@3<", "compacted to 5"], seen[1]);
        Assert.Equal(["a1@3<", "a1@4<", "a2@4<", "a3@4<"], seen[2]);
        Assert.Equal(["b1@4<", "b2@4<", "b3@4<"], seen[3]);
        Assert.Equal(["c1@4<", "c2@4<", "c3@4<", "c1@5"], seen[4]);
        Assert.Equal(["a1@3", .. Keys.Select(static key => $"{key}@4"), "c1@5"], seen[5]);
        Assert.Equal(["a1@3<", "c1@5"], seen[6]);
        Assert.Equal(["c1@5"], seen[7]);
        Assert.Equal((6, 0), (world.Store.Statistics().Watchers, world.Store.Statistics().SlowWatchers));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Keys_count_also_when_their_values_are_empty(bool isLive)
    {
        var world = new WatchWorld(TestState.Watches with { MaxPreviousBytes = () => Limit });
        string[] longKeys = [.. Keys.Select(static key => key + Value)];
        WatchCreateRequest[] requests = [Request("a", "z", start: 3, id: 1, prevKv: true), Request("a", "b", start: 3, id: 2, prevKv: true)];
        world.Txn([.. longKeys.Select(key => (key, (string?)""))]);
        Array.ForEach(isLive ? requests : [], world.Watch);
        world.Txn([.. longKeys.Select(key => (key, (string?)null))]);
        Array.ForEach(isLive ? [] : requests, world.Watch);
        world.Settle();

        ILookup<long, WatchResponse> seen = world.Sink.Take().ToLookup(static response => response.WatchId);
        Assert.Equal(["compacted to 4"], seen[1].SelectMany(Describe));
        Assert.Equal(longKeys[..3].Select(static key => $"{key}@3<"), seen[2].SelectMany(Describe));
    }

    [Fact]
    public void The_limit_is_for_each_revision_and_not_for_the_history()
    {
        var world = new WatchWorld(TestState.Watches with { MaxPreviousBytes = () => Limit });
        for (int i = 0; i < 20; i++)
        {
            world.Txn(("a1", Value), ("a2", Value));
        }

        world.Watch(Request("a", "b", start: 3, prevKv: true));
        world.Settle();
        Assert.Equal(
            Enumerable.Range(3, 19).SelectMany(static revision => new[] { $"a1@{revision}<", $"a2@{revision}<" }),
            world.Sink.Take().SelectMany(Describe));
    }

    /// <summary>An event with a previous value ends with an angle bracket.</summary>
    private static IEnumerable<string> Describe(WatchResponse response) => response.Canceled
        ? [$"compacted to {response.CompactRevision}"]
        : response.Events.Select(static one => $"{one.Kv.Key.ToStringUtf8()}@{one.Kv.ModRevision}{(one.PrevKv is null ? "" : "<")}");
}
