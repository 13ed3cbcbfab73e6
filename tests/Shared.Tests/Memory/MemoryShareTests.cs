using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Shared.Tests.Memory;

public sealed class MemoryShareTests
{
    private readonly MemoryShare _share = new("test", 100);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void An_item_larger_than_the_limit_passes_only_alone()
    {
        Assert.True(_share.TryTake(1));
        Assert.False(_share.TryTake(500));
        _share.Release(1);
        Assert.True(_share.TryTake(500));
        Assert.False(_share.TryTake(1));
    }

    [Fact]
    public async Task Small_items_do_not_pass_a_large_one_that_waits()
    {
        _share.Take(60);
        Task large = _share.TakeAsync(90, Cancellation).AsTask();
        Task small = _share.TakeAsync(20, Cancellation).AsTask();
        Assert.Equal((2, 60), (_share.Waiting, _share.UsedBytes));

        _share.Release(60);
        await large.Soon();
        Assert.Equal((1, 90), (_share.Waiting, _share.UsedBytes));
        _share.Release(90);
        await small.Soon();
    }

    [Fact]
    public async Task A_cancelled_caller_takes_nothing_and_lets_the_next_one_pass()
    {
        using var call = new CancellationTokenSource();
        _share.Take(60);
        Task large = _share.TakeAsync(90, call.Token).AsTask();
        Task small = _share.TakeAsync(20, Cancellation).AsTask();
        await call.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(large.Soon);
        await small.Soon();
        Assert.Equal(80, _share.UsedBytes);
    }

    [Fact]
    public async Task Concurrent_callers_stay_within_the_limit_and_all_get_their_turn()
    {
        async Task WorkAsync(int bytes)
        {
            for (int i = 0; i < 500; i++)
            {
                await _share.TakeAsync(bytes, Cancellation);
                Assert.InRange(_share.UsedBytes, bytes, 100);
                await Task.Yield();
                _share.Release(bytes);
            }
        }

        await Task.WhenAll(Enumerable.Range(1, 8).Select(worker => Task.Run(() => WorkAsync(10 * worker), Cancellation))).Soon();
        Assert.Equal((0, 0), (_share.Waiting, _share.UsedBytes));
    }
}
