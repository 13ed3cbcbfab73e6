using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services.Watches;

[Trait(Needs.Trait, Needs.Time)]
public sealed class WatcherWakeQueueTests
{
    /// <summary>Each writer waits until its response is read, so the queue often becomes empty at the moment when another writer adds a reader.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_reader_that_is_added_while_the_queue_empties_is_woken()
    {
        const int Writers = 3;
        int responses = LongRun.Count(quick: 1_000, medium: 10_000, large: 50_000);
        var line = new WatcherWakeQueue();
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ =>
            Task.Factory.StartNew(() => Write(line, responses), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
    }

    private static void Write(WatcherWakeQueue line, int responses)
    {
        long read = -1;
        var queue = new ResponseQueue(1, ClientMemory.CreateDefault().Events, line, static _ => { });
        Task reading = ReadAsync();
        for (int i = 0; i < responses; i++)
        {
            Assert.True(queue.TryAdd(new WatchResponse { WatchId = i }));
            Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref read) == i || reading.IsCompleted, Patience.Long));
        }

        queue.Complete();
        Assert.True(reading.Wait(Patience.Long));
        Assert.Equal(responses - 1, read);

        async Task ReadAsync()
        {
            while (await queue.WaitToReadAsync())
            {
                Assert.True(queue.TryRead(out WatchResponse? response));
                Assert.Equal(read + 1, response.WatchId);
                Volatile.Write(ref read, response.WatchId);
            }
        }
    }
}
