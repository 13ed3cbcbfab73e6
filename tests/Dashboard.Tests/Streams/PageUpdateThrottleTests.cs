using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Streams;

public sealed class PageUpdateThrottleTests : IDisposable
{
    private readonly PageUpdateThrottle _turns = new(TimeProvider.System);

    [Fact]
    public async Task Pages_are_updated_one_after_the_other()
    {
        int atOnce = 0;
        int most = 0;
        int done = 0;
        Task[] pages = [.. Enumerable.Range(0, 50).Select(_ => Task.Run(() => _turns.TakeAsync(Update, 0, TestContext.Current.CancellationToken)))];
        await Task.WhenAll(pages).WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
        Assert.Equal((1, 50), (most, done));

        Task Update()
        {
            most = Math.Max(most, Interlocked.Increment(ref atOnce));
            Thread.SpinWait(1000);
            Interlocked.Decrement(ref atOnce);
            done++;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_page_that_waits_for_a_service_does_not_block_others()
    {
        TaskCompletionSource answer = new();
        Task waiting = _turns.TakeAsync(() => answer.Task, 0, TestContext.Current.CancellationToken);
        await _turns.TakeAsync(() => Task.CompletedTask, 0, TestContext.Current.CancellationToken)
            .WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
        Assert.False(waiting.IsCompleted);
        answer.SetResult();
        await waiting.WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task After_a_failed_update_the_next_page_is_updated()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => _turns.TakeAsync(() => throw new InvalidOperationException("a page"), 0, TestContext.Current.CancellationToken));
        await _turns.TakeAsync(() => Task.CompletedTask, 0, TestContext.Current.CancellationToken)
            .WaitAsync(Patience.Long, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_closed_page_stops_waiting_for_its_turn()
    {
        using CancellationTokenSource gone = new();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _turns.TakeAsync(() => Task.CompletedTask, 0, gone.Token));
    }

    public void Dispose() => _turns.Dispose();
}
