using Google.Protobuf;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

public sealed class QueuedEventsTests
{
    private const int LargeBytes = 1 << 20;

    private readonly SteppedTime _time = new();
    private readonly MemoryShare _share = new("events", 16 << 20);
    private readonly QueuedEvents _events;

    public QueuedEventsTests() => _events = new QueuedEvents(_share, _time);

    [Fact]
    public void A_large_event_is_held_once_for_all_streams_until_the_last_has_sent_it()
    {
        ResponseQueue[] queues = [.. Enumerable.Range(0, 40).Select(_ => NewQueue())];
        Assert.All(queues, queue => Assert.True(queue.TryAdd(ResponseOf(revision: 5, LargeBytes))));
        Event[] sent = [.. queues.Select(queue => queue.TryRead(out WatchResponse? response) ? response.Events[0] : new Event())];
        Assert.All(sent, change => Assert.Same(sent[0], change));
        Assert.Equal(LargeBytes, _share.UsedBytes);

        Assert.All(queues[1..], queue => Assert.False(queue.TryRead(out _)));
        Assert.Equal(LargeBytes, _share.UsedBytes);
        queues[0].Drop();
        Assert.Equal(0, _share.UsedBytes);
    }

    [Theory]
    [InlineData(3000)]
    [InlineData(LargeBytes)]
    public void Stalled_streams_leave_room_for_one_that_reads(int valueBytes)
    {
        ResponseQueue[] stalled = [.. Enumerable.Range(0, 10).Select(_ => NewQueue())];
        long revision = 1;
        foreach (ResponseQueue queue in stalled)
        {
            while (queue.TryAdd(ResponseOf(revision++, valueBytes)))
            {
                Assert.InRange(queue.Count * (long)valueBytes, 1, _events.MaxQueueBytes);
            }

            Assert.False(queue.HasRoomFor(1, valueBytes));
        }

        Assert.InRange(_share.UsedBytes, _share.LimitBytes / 4, _share.LimitBytes);
        ResponseQueue reading = NewQueue();
        Assert.True(reading.TryAdd(ResponseOf(revision, LargeBytes)));

        Array.ForEach([.. stalled, reading], queue => queue.Drop());
        Assert.Equal(0, _share.UsedBytes);
    }

    [Fact]
    public void A_used_up_share_admits_only_small_and_shared_events()
    {
        for (int revision = 1; revision <= 16; revision++)
        {
            Assert.True(NewQueue().TryAdd(ResponseOf(revision, LargeBytes)));
        }

        Assert.False(NewQueue().TryAdd(ResponseOf(17, LargeBytes)));
        Assert.True(NewQueue().TryAdd(ResponseOf(16, LargeBytes)));
        Assert.True(NewQueue().TryAdd(ResponseOf(17, 100)));
        Assert.Equal(_share.LimitBytes, _share.UsedBytes);
    }

    [Fact]
    public void History_of_new_streams_stays_out_of_the_last_quarter_whatever_its_header_names()
    {
        bool TryAddPast(long revision)
        {
            WatchResponse response = ResponseOf(revision, LargeBytes);
            response.HasPastEvents = true;
            return NewQueue().TryAdd(response);
        }

        Assert.Equal(12, Enumerable.Range(1, 16).Count(revision => TryAddPast(revision)));
        Assert.True(NewQueue().TryAdd(ResponseOf(17, LargeBytes)));
    }

    [Fact]
    public void A_stream_is_stalled_only_while_it_holds_memory_and_is_not_read()
    {
        ResponseQueue queue = NewQueue();
        _time.Advance(TimeSpan.FromSeconds(60));
        Assert.True(queue.TryAdd(ResponseOf(1, LargeBytes)));
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(TimeSpan.FromSeconds(3), queue.StalledFor);

        Assert.True(queue.TryRead(out _));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.FromSeconds(1), queue.StalledFor);
        Assert.False(queue.TryRead(out _));
        Assert.Equal(TimeSpan.Zero, queue.StalledFor);
    }

    [Fact]
    public async Task A_stream_is_not_stalled_while_its_reader_waits_to_be_resumed()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        var wakeQueue = new WatcherWakeQueue();
        var ahead = new ResponseQueue(128, _events, wakeQueue, static _ => { });
        var queue = new ResponseQueue(128, _events, wakeQueue, static _ => { });
        var released = new TaskCompletionSource();

        // The reader ahead keeps the thread of the wake queue.
        async Task KeepThreadAsync()
        {
            await ahead.WaitToReadAsync(cancellation).ConfigureAwait(false);
            released.Task.Wait(cancellation);
        }

        Task keeping = KeepThreadAsync();
        Task<bool> resumed = queue.WaitToReadAsync(cancellation).AsTask();
        Assert.True(ahead.TryAdd(ResponseOf(1, LargeBytes)));
        Assert.True(queue.TryAdd(ResponseOf(1, LargeBytes)));
        _time.Advance(TimeSpan.FromSeconds(3));
        TimeSpan whileWaiting = queue.StalledFor;
        released.SetResult();
        await Task.WhenAll(keeping, resumed).Soon();

        Assert.Equal(TimeSpan.Zero, whileWaiting);
        Assert.True(queue.TryRead(out _));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.FromSeconds(1), queue.StalledFor);
    }

    private static WatchResponse ResponseOf(long revision, int valueBytes) => new()
    {
        Header = new ResponseHeader { Revision = revision },
        Events = { new Event { Kv = new KeyValue { ModRevision = revision, Value = UnsafeByteOperations.UnsafeWrap(new byte[valueBytes]) } } },
    };

    private ResponseQueue NewQueue() => new(128, _events, new WatcherWakeQueue(), static _ => { });
}
