using WebEtcd.Node.Fairness;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Fairness;

public sealed class WriteAdmissionTests
{
    private const long Large = 1 << 20;

    private readonly SteppedTime _time = new();
    private readonly MemoryShare _memory = new("writes", 24 << 20);
    private readonly WriteAdmission _admission;

    public WriteAdmissionTests() => _admission = new WriteAdmission(_memory, static () => true, _time);

    [Fact]
    public void Without_a_queue_nothing_is_allocated()
    {
        _admission.Release(Admit(256));
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 1000; i++)
        {
            _admission.TryAdmit(256, out WriteTicket ticket);
            _admission.Release(ticket);
        }

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [Fact]
    public async Task A_flood_has_only_the_window_on_its_way_and_a_modest_write_does_not_wait()
    {
        WriteTicket[] admitted = [Admit(Large), Admit(Large)];
        Assert.False(_admission.TryAdmit(Large, out _));
        Task<WriteTicket>[] flood = [.. Enumerable.Range(0, 10).Select(_ => Wait("flood", Large))];
        Assert.True(Wait("modest", 100).IsCompletedSuccessfully);
        Assert.False(Wait("flood", 100).IsCompleted);

        // Beside the modest client, late writes shrink the window until a single large write is on its way.
        _admission.Release(admitted[0]);
        _admission.Release(admitted[1]);
        _admission.Release(await flood[0].Soon());
        await flood[1].Soon();
        Assert.Equal((WriteAdmission.SharedWindowBytes, Large + WriteAdmission.MinWriteBytes), (_admission.WindowBytes, _admission.AdmittedBytes));
        Assert.Equal(9, _admission.Waiting);
    }

    [Fact]
    public async Task The_window_is_restored_when_the_queue_is_gone()
    {
        WriteTicket first = Admit(3 * Large);
        Task<WriteTicket> second = Wait("flood", Large);
        _admission.Release(await Wait("modest", 100));
        _admission.Release(first);
        Assert.Equal(WriteAdmission.SharedWindowBytes, _admission.WindowBytes);
        _admission.Release(await second.Soon());
        Assert.Equal(WriteAdmission.MinWindowBytes, _admission.WindowBytes);
    }

    [Fact]
    public void Small_writes_on_ever_new_connections_pass_the_queue_only_up_to_a_bound()
    {
        Admit(3 * Large);
        int passed = Enumerable.Range(0, 1000).Count(i => Wait($"client {i}", 0).IsCompleted);
        Assert.Equal(WriteAdmission.ExpressBytes / WriteAdmission.MinWriteBytes, passed);
    }

    [Fact]
    public async Task A_full_queue_refuses_the_client_with_the_most_bytes_with_the_error_of_etcd()
    {
        Admit(Large);
        Admit(Large);
        Task<WriteTicket>[] flood = [.. Enumerable.Range(0, 22).Select(_ => Wait("flood", Large))];
        Task<WriteTicket> other = Wait("other", Large);
        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(() => flood[^1].Soon())).Error;
        Assert.Equal(EtcdErrors.TooManyRequests, error with { Detail = null });
        Assert.False(other.IsCompleted);
        Assert.Equal((_memory.LimitBytes, 1), (_memory.UsedBytes, _memory.Refused));
    }

    [Fact]
    public async Task Writes_that_are_cancelled_or_wait_too_long_leave_nothing_behind()
    {
        WriteTicket first = Admit(5 * Large);
        using CancellationTokenSource cancellation = new();
        Task<WriteTicket> cancelled = _admission.WaitAsync(default, "", Large, isRequestCounted: false, cancellation.Token).AsTask();
        Task<WriteTicket> late = Wait("late", Large);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.Soon());
        _time.Advance(WriteAdmission.MaxWait);
        Assert.Equal(EtcdErrors.TooManyRequests.Message, (await Assert.ThrowsAsync<EtcdException>(() => late.Soon())).Message);
        Assert.InRange(_admission.AverageWaiting, 0.7, 1);

        _admission.Release(first);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((0, 0, 0), (_admission.Waiting, _memory.UsedBytes, _admission.AverageWaiting));
    }

    [Fact]
    public async Task The_window_grows_while_a_queue_costs_no_latency_and_shrinks_when_writes_are_late()
    {
        bool areWritesLate = false;
        WriteAdmission admission = new(_memory, () => areWritesLate, new TimerlessTime());
        Queue<Task<WriteTicket>> writes = new(Enumerable.Range(0, 20).Select(_ => Enqueue()));
        await WriteAsync(100);
        Assert.Equal(_memory.LimitBytes / 3, admission.WindowBytes);
        areWritesLate = true;
        await WriteAsync(20);
        Assert.Equal(WriteAdmission.MinWindowBytes, admission.WindowBytes);

        Task<WriteTicket> Enqueue() => admission.WaitAsync(default, "", Large, isRequestCounted: false, CancellationToken.None).AsTask();

        async Task WriteAsync(int count)
        {
            for (int i = 0; i < count; i++)
            {
                admission.Release(await writes.Dequeue().Soon());
                writes.Enqueue(Enqueue());
            }
        }
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(6, false)]
    public async Task A_grown_window_outlasts_only_a_short_pause(int seconds, bool staysGrown)
    {
        WriteAdmission admission = new(_memory, static () => false, _time);
        admission.TryAdmit(8 * Large, out WriteTicket first);
        ValueTask<WriteTicket> second = admission.WaitAsync(default, "", Large, isRequestCounted: false, CancellationToken.None);
        admission.Release(first);
        admission.Release(await second.AsTask().Soon());
        _time.Advance(TimeSpan.FromSeconds(seconds));
        admission.TryAdmit(100, out WriteTicket modest);
        admission.Release(modest);
        Assert.Equal(staysGrown, admission.WindowBytes > WriteAdmission.MinWindowBytes);
    }

    [Fact]
    public async Task No_write_is_left_waiting_when_many_threads_admit_and_release()
    {
        MemoryShare memory = new("writes", 1 << 30);
        WriteAdmission admission = new(memory, static () => true, new TimerlessTime());
        await Task.WhenAll(Enumerable.Range(0, 8).Select(WriteAsync)).Soon();
        Assert.Equal((0, 0), (admission.Waiting, memory.UsedBytes));

        async Task WriteAsync(int client)
        {
            for (int i = 0; i < 2000; i++)
            {
                long bytes = (client + i) % 3 * Large;
                WriteTicket ticket = admission.TryAdmit(bytes, out WriteTicket admitted)
                    ? admitted
                    : await admission.WaitAsync(
                        new WriteClient("", "", $"{client % 3}"), $"{client}", bytes, isRequestCounted: i % 2 == 0, CancellationToken.None);
                await Task.Yield();
                admission.Release(ticket);
            }
        }
    }

    private WriteTicket Admit(long bytes)
    {
        Assert.True(_admission.TryAdmit(bytes, out WriteTicket ticket));
        return ticket;
    }

    private Task<WriteTicket> Wait(string program, long bytes) =>
        _admission.WaitAsync(new WriteClient("", "10.0.0.1", program), program, bytes, isRequestCounted: false, CancellationToken.None).AsTask();

    /// <summary>Its timers never fire, so a slow machine makes no write wait too long.</summary>
    private sealed class TimerlessTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
