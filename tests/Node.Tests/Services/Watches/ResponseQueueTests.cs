using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services.Watches;

public sealed class ResponseQueueTests
{
    private readonly QueuedEvents _events = ClientMemory.CreateDefault().Events;
    private readonly WatcherWakeQueue _line = new();

    [Fact]
    public async Task Readers_get_everything_in_order()
    {
        const int Responses = 20_000;
        const int Readers = 20;
        ResponseQueue[] queues = [.. Enumerable.Range(0, Readers).Select(_ => new ResponseQueue(Responses, _events, _line, static _ => { }))];
        Task<List<long>>[] reading = [.. queues.Select(ReadAllAsync)];
        for (int i = 0; i < Responses; i++)
        {
            Assert.True(queues[i % Readers].TryAdd(new WatchResponse { WatchId = i }));
        }

        Array.ForEach(queues, queue => queue.Complete());
        for (int reader = 0; reader < Readers; reader++)
        {
            int first = reader;
            Assert.Equal(Enumerable.Range(0, Responses / Readers).Select(i => (long)(first + (i * Readers))), await reading[reader].Soon());
        }
    }

    [Fact]
    public async Task A_reader_that_always_has_responses_does_not_hold_up_the_others()
    {
        const int MaxRounds = 1000;
        var busy = new ResponseQueue(2, _events, _line, static _ => { });
        var quiet = new ResponseQueue(2, _events, _line, static _ => { });
        Task<bool> quietWait = quiet.WaitToReadAsync(TestContext.Current.CancellationToken).AsTask();
        async Task<int> CountRoundsAsync()
        {
            int rounds = 0;
            while (rounds < MaxRounds && await busy.WaitToReadAsync().ConfigureAwait(false) && !quietWait.IsCompleted)
            {
                Assert.True(rounds++ > 0 || quiet.TryAdd(new WatchResponse()));
                Assert.True(busy.TryRead(out _) && busy.TryAdd(new WatchResponse()));
            }

            return rounds;
        }

        Task<int> reading = CountRoundsAsync();
        Assert.True(busy.TryAdd(new WatchResponse()));
        Assert.InRange(await reading.Soon(), 1, MaxRounds - 1);
    }

    [Fact]
    public void A_full_queue_rejects_responses_until_one_is_read()
    {
        int left = -1;
        var queue = new ResponseQueue(2, _events, _line, count => left = count);
        Assert.True(queue.TryAdd(new WatchResponse()));
        Assert.True(queue.TryAdd(new WatchResponse()));
        Assert.False(queue.TryAdd(new WatchResponse()));
        Assert.True(queue.TryRead(out _));
        Assert.Equal(1, left);
        Assert.True(queue.TryAdd(new WatchResponse()));
        Assert.Equal(2, queue.Count);
    }

    [Fact]
    public void Each_write_has_its_own_response_until_the_queue_is_full()
    {
        const int Capacity = 128;
        var queue = new ResponseQueue(Capacity, _events, _line, static _ => { });
        int revision = 1;
        while (revision < 1000 && queue.TryAdd(EventAt(revision, watchId: 7)))
        {
            revision++;
        }

        List<WatchResponse> read = TakeAll(queue);

        Assert.Equal([.. Enumerable.Repeat(1, Capacity - 1), 32], read.Select(response => response.Events.Count));
        Assert.Equal(Enumerable.Range(1, revision - 1), read.SelectMany(response => response.Events).Select(one => (int)one.Kv.ModRevision));
        Assert.All(read, response => Assert.Equal(response.Events[^1].Kv.ModRevision, response.Header.Revision));
    }

    [Fact]
    public void A_full_queue_merges_only_events_of_the_same_watch()
    {
        var queue = new ResponseQueue(1, _events, _line, static _ => { });
        Assert.True(queue.TryAdd(EventAt(1, watchId: 7)));

        Assert.False(queue.TryAdd(EventAt(2, watchId: 8)));
        Assert.False(queue.TryAdd(new WatchResponse { Header = new ResponseHeader(), WatchId = 7, Canceled = true }));
        Assert.True(queue.TryAdd(EventAt(2, watchId: 7)));
    }

    [Fact]
    public void The_last_fragment_keeps_its_header_and_later_responses_are_merged_again()
    {
        var queue = new ResponseQueue(2, _events, _line, static _ => { });
        WatchResponse fragment = EventAt(1, watchId: 7);
        fragment.Fragment = true;
        Assert.True(queue.TryAdd(fragment) && queue.TryAdd(EventAt(1, watchId: 7)));

        Assert.False(queue.TryAdd(EventAt(2, watchId: 7)));
        Assert.True(queue.TryRead(out _));
        Assert.True(queue.TryAdd(EventAt(2, watchId: 7)) && queue.TryAdd(EventAt(3, watchId: 7)));

        Assert.Equal([1, 3], TakeAll(queue).Select(response => response.Header.Revision));
    }

    [Fact]
    public async Task An_error_follows_the_waiting_responses()
    {
        var queue = new ResponseQueue(2, _events, _line, static _ => { });
        ValueTask<bool> waiting = queue.WaitToReadAsync();
        queue.TryAdd(new WatchResponse());
        queue.Complete(new InvalidOperationException("over"));
        Assert.True(await waiting.AsTask().Soon());
        Assert.False(queue.TryAdd(new WatchResponse()));
        Assert.True(queue.TryRead(out _));
        Assert.Equal("over", (await Assert.ThrowsAsync<InvalidOperationException>(() => queue.WaitToReadAsync().AsTask().Soon())).Message);
    }

    [Fact]
    public async Task A_reader_can_wait_again_after_a_cancellation()
    {
        var queue = new ResponseQueue(2, _events, _line, static _ => { });
        for (int i = 0; i < 100; i++)
        {
            using var ends = new CancellationTokenSource();
            ValueTask<bool> waiting = queue.WaitToReadAsync(ends.Token);
            await ends.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.AsTask().Soon());
            ValueTask<bool> again = queue.WaitToReadAsync();
            queue.TryAdd(new WatchResponse { WatchId = i });
            Assert.True(await again.AsTask().Soon());
            Assert.True(queue.TryRead(out WatchResponse? read));
            Assert.Equal(i, read.WatchId);
        }
    }

    [Fact]
    public async Task Only_the_token_of_the_current_wait_cancels_it()
    {
        var queue = new ResponseQueue(2, _events, _line, static _ => { });
        using var earlier = new CancellationTokenSource();
        using var current = new CancellationTokenSource();
        foreach (CancellationTokenSource source in (CancellationTokenSource[])[earlier, earlier, current, current])
        {
            Task<bool> waiting = queue.WaitToReadAsync(source.Token).AsTask();
            if (source == current)
            {
                await earlier.CancelAsync();
            }

            queue.TryAdd(new WatchResponse());
            Assert.True(await waiting.Soon());
            Assert.True(queue.TryRead(out _));
        }

        Task<bool> last = queue.WaitToReadAsync(current.Token).AsTask();
        await current.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => last.Soon());
    }

    private static WatchResponse EventAt(long revision, long watchId) => new()
    {
        Header = new ResponseHeader { Revision = revision },
        WatchId = watchId,
        Events = { new Event { Kv = new KeyValue { ModRevision = revision } } },
    };

    private static List<WatchResponse> TakeAll(ResponseQueue queue)
    {
        List<WatchResponse> read = [];
        while (queue.TryRead(out WatchResponse? response))
        {
            read.Add(response);
        }

        return read;
    }

    private static async Task<List<long>> ReadAllAsync(ResponseQueue queue)
    {
        var read = new List<long>();
        while (await queue.WaitToReadAsync())
        {
            while (queue.TryRead(out WatchResponse? response))
            {
                read.Add(response.WatchId);
            }
        }

        return read;
    }
}
