using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Watch;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.Watch.WatchWorld;

namespace WebEtcd.StateMachine.Tests.Watch;

/// <summary>Past events are sent in responses that fit the client's limit, however large the transactions were.</summary>
public sealed class CatchUpSizeTests
{
    private const int UsualLimitOfClients = 4 * 1024 * 1024;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Large_transactions_come_in_responses_that_clients_take(bool prevKv)
    {
        var world = new WatchWorld();
        for (int i = 0; i < 12; i++)
        {
            world.Put("k", new string('v', (1 << 20) - (i * 70_000)));
        }

        world.Watch(Request("k", start: 2, prevKv: prevKv));
        world.Settle();
        List<WatchResponse> responses = world.Sink.Take();
        Assert.All(responses, static response => Assert.InRange(response.CalculateSize(), 1, UsualLimitOfClients));
        Assert.Equal(Enumerable.Range(2, 12), responses.SelectMany(static response => response.Events).Select(static one => (int)one.Kv.ModRevision));
        Assert.True(responses.Count < 12, "small enough ones travel together");
    }

    [Theory]
    [InlineData(false, "#0 +k@2 rev=2", "#0 +k@3 rev=4", "#0 +k@5 rev=6")]
    [InlineData(true, "#0 fragment +k@2 rev=4", "#0 +k@3 rev=4", "#0 +k@5 rev=6")]
    public void A_response_names_the_revision_up_to_which_its_watcher_is_complete(bool fragment, params string[] expected)
    {
        var world = new WatchWorld(streamOptions: new WatchStreamOptions { MaxJoinedBytes = 400, MaxResponseBytes = 400 });
        foreach (string key in (string[])["k", "k", "other", "k", "other"])
        {
            world.Put(key, new string('v', 200));
        }

        world.Watch(Request("k", start: 2, fragment: fragment));
        world.Settle(maxRevisions: 3);

        Assert.Equal(expected, world.Sink.TakeTexts());
    }

    [Fact]
    public void Only_a_response_that_begins_before_the_current_revision_has_past_events()
    {
        var world = new WatchWorld();
        world.Put("k");
        world.Put("k");
        world.Watch(Request("k", start: 2));
        world.Settle(maxRevisions: 1);
        world.Put("k");

        Assert.Equal([true, false, false], world.Sink.Take().Select(static response => response.HasPastEvents));
    }

    [Fact]
    public void A_revision_that_never_fits_ends_only_the_watchers_that_need_it()
    {
        var world = new WatchWorld(TestState.Watches with { MaxRevisionChanges = static () => IEventHistory.LargeRevisionChanges });
        long large = world.Txn([.. Enumerable.Range(0, IEventHistory.LargeRevisionChanges + 1).Select(key => ($"k{key}", (string?)"v"))]);
        long next = world.Put("k7");
        world.Watch(Request("k7", start: large));
        world.Watch(Request("k7", start: next));
        world.Settle();

        Assert.Equal(
            [(0L, true, next, 0), (1L, false, 0L, 1)],
            world.Sink.Take().Select(static response => (response.WatchId, response.Canceled, response.CompactRevision, response.Events.Count)));
    }

    [Fact]
    public void A_large_revision_is_not_read_until_there_is_memory_and_no_event_is_lost()
    {
        var world = new WatchWorld();
        long large = world.Txn([.. Enumerable.Range(0, IEventHistory.LargeRevisionChanges + 1).Select(key => ($"k{key}", (string?)"v"))]);
        world.Sink.HasMemory = false;
        world.Watch(Request("k", "l", start: large));
        world.Watch(Request("k7", start: large));
        world.Settle();
        world.Watch(Request("live"));
        long next = world.Txn(("k7", "v"), ("live", "v"));
        world.Settle();
        Assert.Equal(0, world.History.ReadCalls);
        Assert.Equal([$"#2 +live@{next} rev={next}"], world.Sink.TakeTexts());

        world.Sink.HasMemory = true;
        world.Settle();
        ILookup<long, long> revisions = world.Sink.Take()
            .SelectMany(static response => response.Events.Select(change => (response.WatchId, change.Kv.ModRevision)))
            .ToLookup(static seen => seen.WatchId, static seen => seen.ModRevision);
        Assert.Equal([.. Enumerable.Repeat(large, IEventHistory.LargeRevisionChanges + 1), next], revisions[0]);
        Assert.Equal([large, next], revisions[1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Fragments_beyond_the_limit_are_counted_until_they_are_sent_or_the_stream_ends(bool closes)
    {
        var world = new WatchWorld(streamOptions: new WatchStreamOptions { MaxResponseBytes = 1500, MaxKeptBytes = 1000 });
        world.Watch(Request("k", "l", fragment: true));
        world.Sink.Room = 1;
        world.Txn([.. Enumerable.Range(0, 10).Select(key => ($"k{key}", (string?)new string('v', 1000)))]);
        Assert.InRange(world.Sink.FragmentBytes, 8000, 10_000);

        if (closes)
        {
            world.Stream.Close();
        }

        world.Sink.Room = int.MaxValue;
        world.Settle();
        Assert.Equal(0, world.Sink.FragmentBytes);
    }

    [Fact]
    public void No_transaction_is_split_and_none_waits_for_another_that_is_too_large()
    {
        var options = new WatchStreamOptions { MaxJoinedBytes = 400, MaxResponseBytes = 150 };
        for (int seed = 1; seed <= 50; seed++)
        {
            var random = new Random(seed);
            var world = new WatchWorld(streamOptions: options);
            for (int i = 0; i < 40; i++)
            {
                world.Txn([.. Enumerable.Range(0, random.Next(1, 7)).Select(key => ($"k{key}", (string?)new string('v', random.Next(120))))]);
            }

            world.Watch(Request("k", "l", start: 2 + random.Next(10), prevKv: random.Next(2) == 0));
            while (world.Sink.Responses is not [.., { Events: [.., { Kv.ModRevision: 41 }] }])
            {
                world.Sink.Room = random.Next(1, 4); // a client that reads in between
                world.Settle(random.Next(1, 50));
            }

            List<WatchResponse> responses = world.Sink.Take();
            long last = 0;
            foreach (WatchResponse response in responses)
            {
                long[] revisions = [.. response.Events.Select(static one => one.Kv.ModRevision).Distinct()];
                Assert.True(response.CalculateSize() <= options.MaxJoinedBytes || revisions.Length == 1, $"seed {seed}: {response.CalculateSize()} bytes of {revisions.Length} revisions");
                Assert.True(revisions[0] > last && !response.Fragment, $"seed {seed}: revision {revisions[0]} after {last}");
                last = revisions[^1];
            }

            Event[] sent = [.. responses.SelectMany(static response => response.Events)];
            Assert.Equal(world.History.AllEvents.Where(one => one.Kv.ModRevision >= sent[0].Kv.ModRevision).Select(static one => one.Kv), sent.Select(static one => one.Kv));
        }
    }
}
