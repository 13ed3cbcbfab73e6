using WebEtcd.Node.Memory;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>With a limit of 256 MiB, the lowest mark is at 200 MiB.</summary>
public sealed class HeapGuardTests
{
    private const long MiB = 1 << 20;

    private readonly FakeHeap _heap = new() { LimitBytes = 16_384 * MiB };
    private readonly HeapGuard _guard;
    private bool _isFull;

    public HeapGuardTests() => _guard = GuardOf(256 * MiB);

    [Fact]
    public void Garbage_and_memory_outside_the_heap_count()
    {
        (_heap.UsedBytes, _heap.OutsideBytes) = (100 * MiB, 30 * MiB);
        Assert.Equal(200, GrowUntilCollection());
        Assert.Equal(200, GrowUntilCollection());
        Assert.False(_isFull);
    }

    [Fact]
    public void A_nearly_full_process_may_use_a_third_of_its_room_until_it_has_shrunk()
    {
        (_heap.UsedBytes, _heap.OutsideBytes) = (180 * MiB, 16 * MiB);
        Assert.Equal(200, GrowUntilCollection());
        Assert.Equal(216, GrowUntilCollection());
        _heap.UsedBytes = 50 * MiB;
        Assert.Equal(200, GrowUntilCollection());
        Assert.False(_isFull);
    }

    [Fact]
    public void What_others_allocate_right_after_a_collection_does_not_raise_the_mark()
    {
        (_heap.UsedBytes, _heap.BytesAfterCollection) = (120 * MiB, 70 * MiB);
        Assert.Equal(200, GrowUntilCollection());
        Assert.Equal(200, GrowUntilCollection());
    }

    [Theory]
    [InlineData(201, 0, true)]
    [InlineData(100, 200, false)]
    public void Only_a_heap_that_stays_full_ends_the_node(long usedMiB, long outsideMiB, bool isFull)
    {
        (_heap.UsedBytes, _heap.OutsideBytes) = (usedMiB * MiB, outsideMiB * MiB);
        _guard.Check();
        _guard.Check();
        Assert.Equal((isFull, 1), (_isFull, _heap.Collections));
    }

    [Fact]
    public void Checks_come_sooner_as_the_room_shrinks()
    {
        _heap.UsedBytes = 16 * MiB;
        Assert.Equal(30, _guard.Check());
        _heap.UsedBytes = 196 * MiB;
        Assert.Equal(7, _guard.Check());
    }

    [Theory]
    [InlineData(256, 159, true)]
    [InlineData(256, 160, false)]
    [InlineData(1024, 700, true)]
    public void Near_a_small_limit_no_collection_runs_in_the_background(long limitMiB, long usedMiB, bool isInBackground)
    {
        _heap.UsedBytes = usedMiB * MiB;
        _heap.CollectsInBackground = !isInBackground;
        GuardOf(limitMiB * MiB).Check();
        Assert.Equal(isInBackground, _heap.CollectsInBackground);
    }

    [Fact]
    public void Without_a_limit_nothing_is_collected()
    {
        _heap.UsedBytes = 16_000 * MiB;
        GuardOf(0).Check();
        Assert.Equal((false, 0), (_isFull, _heap.Collections));
    }

    [Theory]
    [InlineData(false, 60, 1)]
    [InlineData(true, 60, 0)]
    [InlineData(false, 5, 0)]
    [InlineData(false, 7, 0)]
    [InlineData(false, 8, 1)]
    [InlineData(false, 300, 0)]
    public void An_idle_node_returns_its_garbage_once_if_that_is_worth_a_short_pause(bool isCalled, long garbageMiB, int collections)
    {
        long calls = 0;
        HeapGuard guard = GuardOf(0);
        guard.CountCalls = () => isCalled ? calls += 1000 : calls;
        _heap.UsedBytes = 30 * MiB;
        guard.Check();
        _heap.GarbageBytes = garbageMiB * MiB;
        guard.Check();
        Assert.Equal(0, _heap.Collections);

        Enumerable.Range(0, 100).ToList().ForEach(_ => guard.Check());
        Assert.Equal(collections, _heap.Collections);
    }

    [Theory]
    [InlineData(1, 20, 5)]
    [InlineData(9, 20, 5)]
    [InlineData(11, 20, 0)]
    [InlineData(1, 100, 0)]
    public void A_small_node_with_few_calls_returns_its_garbage_once_a_minute(int callsPerSecond, long usedMiB, int collections)
    {
        long elapsedMs = 0;
        _guard.CountCalls = () => elapsedMs * callsPerSecond / 1000;
        _heap.UsedBytes = usedMiB * MiB;
        while (elapsedMs < 330_000)
        {
            elapsedMs += _guard.Check();
            _heap.GarbageBytes = 32 * MiB;
        }

        Assert.Equal(collections, _heap.Collections);
    }

    [Fact]
    public void Work_without_calls_is_paused_at_most_once_in_five_seconds()
    {
        HeapGuard guard = GuardOf(256 * MiB);
        guard.CountCalls = static () => 0;
        for (int elapsedMs = 0; elapsedMs < 18_000; elapsedMs += guard.Check())
        {
            _heap.GarbageBytes = Math.Min(_heap.GarbageBytes + (8 * MiB), 64 * MiB);
        }

        Assert.Equal(3, _heap.Collections);
    }

    [Fact]
    public void The_memory_of_the_real_process_is_read()
    {
        byte[] touched = new byte[32 * MiB];
        Array.Fill(touched, (byte)1);
        GC.Collect(0);
        Assert.InRange(new RuntimeHeap().ProcessBytes, touched.Length, 2 * GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        GC.KeepAlive(touched);
    }

    private HeapGuard GuardOf(long limitBytes) => new(new ProcessMemory(limitBytes, group: null, _heap), _heap, () => _isFull = true);

    /// <summary>Returns the MiB of the process at which the guard has collected.</summary>
    private long GrowUntilCollection()
    {
        int collections = _heap.Collections;
        while (true)
        {
            long mebibytes = _heap.ProcessBytes / MiB;
            _guard.Check();
            if (_heap.Collections > collections || mebibytes > 256)
            {
                return mebibytes;
            }

            _heap.GarbageBytes += MiB;
        }
    }
}
