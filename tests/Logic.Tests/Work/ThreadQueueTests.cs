using System.Runtime.CompilerServices;
using WebEtcd.Logic.Work;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Work;

public sealed class ThreadQueueTests
{
    [Fact]
    public async Task An_idle_thread_takes_the_next_task()
    {
        ThreadQueue threads = new("tests", mostThreads: 8, Patience.Long);
        Thread first = await RunAsync(threads, static () => Thread.CurrentThread);
        await Patience.UntilAsync(() => first.ThreadState.HasFlag(ThreadState.WaitSleepJoin));

        Assert.False(first.IsThreadPoolThread);
        Assert.Same(first, await RunAsync(threads, static () => Thread.CurrentThread));
    }

    [Fact]
    public async Task Up_to_the_limit_no_task_waits_for_another()
    {
        ThreadQueue threads = new("tests", mostThreads: 8, Patience.Long);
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
        ThreadQueue threads = new("tests", mostThreads: 8, TimeSpan.FromMilliseconds(1));
        Thread first = await RunAsync(threads, static () => Thread.CurrentThread);
        await Patience.UntilAsync(() => !first.IsAlive);

        Assert.NotSame(first, await RunAsync(threads, static () => Thread.CurrentThread));
    }

    [Fact]
    public async Task Beyond_the_limit_tasks_run_in_order_on_the_same_thread()
    {
        ThreadQueue threads = new("tests", mostThreads: 1, Patience.Long);
        TaskCompletionSource<int> released = new();
        int runs = 0;
        _ = RunAsync(threads, () => released.Task.Result);
        Task<(int, Thread)>[] waiting = [.. Enumerable.Range(0, 5).Select(_ => RunAsync(threads, () => (++runs, Thread.CurrentThread)))];
        released.SetResult(0);

        (int Number, Thread Thread)[] results = await Task.WhenAll(waiting);
        Assert.Equal([1, 2, 3, 4, 5], results.Select(static result => result.Number));
        Assert.Single(results.DistinctBy(static result => result.Thread));
    }

    [Fact]
    public async Task A_canceled_task_leaves_the_queue_while_the_thread_is_busy()
    {
        ThreadQueue threads = new("tests", mostThreads: 1, Patience.Long);
        TaskCompletionSource<int> released = new();
        _ = threads.RunAsync(() => released.Task.Result, CancellationToken.None);
        try
        {
            WeakReference canceled = QueueAndCancel(threads);
            await Patience.UntilAsync(() =>
            {
                GC.Collect();
                return !canceled.IsAlive;
            });
        }
        finally
        {
            released.SetResult(0);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference QueueAndCancel(ThreadQueue threads)
    {
        using CancellationTokenSource caller = new();
        Task<int> task = threads.RunAsync(static () => 0, caller.Token);
        caller.Cancel();
        Assert.True(task.IsCanceled);
        return new WeakReference(task);
    }

    private static Task<T> RunAsync<T>(ThreadQueue threads, Func<T> work) => threads.RunAsync(work, CancellationToken.None).Soon();
}
