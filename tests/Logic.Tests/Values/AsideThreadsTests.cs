using WebEtcd.Logic.Values;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Values;

public sealed class AsideThreadsTests
{
    [Fact]
    public async Task An_idle_thread_takes_the_next_task()
    {
        AsideThreads threads = new(Patience.Long);
        Thread first = await RunAsync(threads, static () => Thread.CurrentThread);
        await Patience.UntilAsync(() => first.ThreadState.HasFlag(ThreadState.WaitSleepJoin));

        Assert.False(first.IsThreadPoolThread);
        Assert.Same(first, await RunAsync(threads, static () => Thread.CurrentThread));
    }

    [Fact]
    public async Task No_task_waits_for_another()
    {
        AsideThreads threads = new(Patience.Long);
        foreach (int count in (int[])[1, 2, 8, 3])
        {
            using Barrier all = new(count);
            bool[] haveMet = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => RunAsync(threads, () => all.SignalAndWait(Patience.Long))));
            Assert.DoesNotContain(false, haveMet);
        }
    }

    [Fact]
    public async Task A_thread_without_work_ends_and_is_replaced()
    {
        AsideThreads threads = new(TimeSpan.FromMilliseconds(1));
        Thread first = await RunAsync(threads, static () => Thread.CurrentThread);
        await Patience.UntilAsync(() => !first.IsAlive);

        Assert.NotSame(first, await RunAsync(threads, static () => Thread.CurrentThread));
    }

    private static Task<T> RunAsync<T>(AsideThreads threads, Func<T> work) => Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.HideScheduler | TaskCreationOptions.RunContinuationsAsynchronously, threads).Soon();
}
