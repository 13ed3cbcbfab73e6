using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Work;

/// <summary>A node with 256 MiB has 62 MiB for large work while it is empty, and 20 MiB while it is full.</summary>
public sealed class GrantQueueTests
{
    private const long MiB = 1 << 20;

    private static readonly WorkKind[] Kinds =
    [
        WorkKind.Value, WorkKind.LargeValue, WorkKind.File, WorkKind.LargeFile, WorkKind.Search, WorkKind.LargeSearch,
        WorkKind.Pattern, WorkKind.Backup, WorkKind.Page, WorkKind.PageOfKey,
    ];

    private readonly HurriedTime _time = new();
    private readonly MemoryBudget _memory = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly GrantQueue _queue;

    public GrantQueueTests() => _queue = new GrantQueue(_memory, _time);

    /// <summary>The numbers of docs/reference/memory.md.</summary>
    [Theory]
    [InlineData(0, 0, "8 48 8 60 8 48 48 24 1 4")]
    [InlineData(108, 0, "8 20 8 20 8 20 10 20 1 4")]
    [InlineData(108, 12, "4 8 4 8 4 8 3 8 1 4")]
    public void The_grants_follow_what_keys_and_clients_leave_and_no_other_work(long keysMiB, long clientsMiB, string expected)
    {
        _memory.Clients.Take(clientsMiB * MiB);
        _memory.DividePool(keysMiB * MiB);
        _memory.ApiWork.Take(100 * MiB);
        Assert.Equal(expected, string.Join(' ', Kinds.Select(kind => kind.BytesIn(_memory) / MiB)));
    }

    [Theory]
    [InlineData(256, 0)]
    [InlineData(256, 50)]
    [InlineData(256, 100)]
    [InlineData(1024, 0)]
    [InlineData(1024, 95)]
    public async Task Random_callers_never_hold_more_than_the_share_and_all_get_their_grants(long limitMiB, long keyPercent)
    {
        _memory.Resize(limitMiB * MiB, Ceilings.HeapOf(limitMiB * MiB));
        _memory.DividePool(Ceilings.KeysOf(_memory.HeapBytes) * keyPercent / 100);
        Random random = new(1);
        List<Task<Grant>> open = [];
        long mostBytes = 0;
        for (int step = 0; step < 2000 || open.Count > 0; step++)
        {
            if (step < 2000 && open.Count < 30 && random.Next(3) > 0)
            {
                open.Add(EnterAsync(Kinds[random.Next(Kinds.Length)], $"{random.Next(6)}"));
            }
            else if (open.Count > 0)
            {
                Task<Grant> ended = await Task.WhenAny(open.OrderBy(_ => random.Next())).Soon();
                open.Remove(ended);
                (await ended).Dispose();
            }

            mostBytes = Math.Max(mostBytes, _memory.Work.UsedBytes);
        }

        Assert.InRange(mostBytes, _memory.WorkBytes * 3 / 4, _memory.Work.LimitBytes - _memory.ApiWork.LimitBytes);
        Assert.Equal((0, 0, 0), (_memory.Work.UsedBytes, _queue.Running, _queue.Waiting));
    }

    [Fact]
    public async Task Callers_take_turns()
    {
        Grant grant = await EnterAsync(WorkKind.LargeFile, "a");
        var waiting = "aaabbc".ToDictionary(name => EnterAsync(WorkKind.LargeFile, name.ToString()));
        string order = "";
        while (waiting.Count > 0)
        {
            grant.Dispose();
            Task<Grant> next = await Task.WhenAny(waiting.Keys).Soon();
            waiting.Remove(next, out char name);
            (grant, order) = (await next, order + name);
        }

        Assert.Equal("abcaba", order);
    }

    [Theory]
    [InlineData("a", "1", false, false)]
    [InlineData("b", "1", false, true)]
    [InlineData("a", "2", false, true)]
    [InlineData("a", "1", true, true)]
    public async Task One_caller_gets_half_of_a_part(string token, string address, bool isPage, bool isAdmitted)
    {
        Grant first = await EnterAsync(WorkKind.Search, "a");
        CallContext call = new() { Token = token, Origin = new(ChangeSource.Rest, address), IsFromPage = isPage };
        Task<Grant> second = _queue.EnterAsync(WorkKind.Search, call).AsTask();
        Assert.Equal(isAdmitted, second.IsCompleted);
        first.Dispose();
        (await second.Soon()).Dispose();
    }

    [Theory]
    [InlineData(0, false, 3)]
    [InlineData(0, true, 1)]
    [InlineData(108, false, 1)]
    [InlineData(108, true, 1)]
    public void Searches_leave_room_for_pages_and_their_values(long keysMiB, bool isPattern, int admitted)
    {
        _memory.DividePool(keysMiB * MiB);
        Assert.Equal(admitted, "abcdef".Count(name => IsAdmitted(isPattern ? WorkKind.Pattern : WorkKind.Search, $"{name}")));
        _memory.Clients.Take(MiB);
        Assert.True(IsAdmitted(WorkKind.Value, "page"));
        Assert.True(IsAdmitted(WorkKind.PageOfKey, "one") && IsAdmitted(WorkKind.PageOfKey, "other"));
    }

    [Theory]
    [InlineData(0, 10)]
    [InlineData(108, 8)]
    public void Loading_pages_leave_the_largest_grant_free(long keysMiB, int admitted)
    {
        _memory.DividePool(keysMiB * MiB);
        Assert.Equal(admitted, Enumerable.Range(0, 20).Count(name => IsAdmitted(WorkKind.Page, $"{name}")));
        Assert.True(IsAdmitted(WorkKind.LargeFile, "a"));
    }

    [Fact]
    public async Task Pages_beyond_their_own_bytes_and_other_grants_count_against_each_other()
    {
        _memory.Resize(1024 * MiB, Ceilings.HeapOf(1024 * MiB));
        Grant[] large = [await EnterAsync(WorkKind.LargeFile, "a"), .. await Task.WhenAll("bcd".Select(name => EnterAsync(WorkKind.Search, $"{name}")))];

        // 269 MiB, less 240 and three times 8, leave 5 beside the pages' own 8.
        Assert.Equal(13, Enumerable.Range(0, 13).Count(name => IsAdmitted(WorkKind.Page, $"{name}")));
        Assert.False(IsAdmitted(WorkKind.Page, "late"));
        Array.ForEach(large[1..], grant => grant.Dispose());
        Assert.Equal(20, Enumerable.Range(20, 20).Count(name => IsAdmitted(WorkKind.Page, $"{name}")));
        Assert.False(IsAdmitted(WorkKind.Search, "e"));
    }

    [Fact]
    public async Task Short_work_gets_its_largest_grant_only_while_that_is_free_and_a_search_never()
    {
        using Grant search = await EnterAsync(WorkKind.Search, "a");
        Grant first = await EnterAsync(WorkKind.Value, "b");
        Assert.Equal((8 * MiB, true, 48 * MiB, false), (search.Bytes, search.CanGrow, first.Bytes, first.CanGrow));
        first.Dispose();

        using Grant file = await EnterAsync(WorkKind.File, "c");
        Assert.Equal((8 * MiB, true, 48 * MiB), (file.Bytes, file.CanGrow, file.ValueBytes));
    }

    [Fact]
    public async Task A_large_grant_that_waits_for_a_search_lets_short_work_pass_but_no_further_search()
    {
        Grant search = await EnterAsync(WorkKind.Search, "a");
        Task<Grant> large = EnterAsync(WorkKind.LargeFile, "b");
        Task<Grant> laterSearch = EnterAsync(WorkKind.Search, "c");
        Task<Grant> value = EnterAsync(WorkKind.Value, "d");
        Task<Grant> file = EnterAsync(WorkKind.File, "e");
        Assert.Equal((false, false, true, true), (large.IsCompleted, laterSearch.IsCompleted, value.IsCompleted, file.IsCompleted));
        Assert.Equal(8 * MiB, (await value).Bytes);

        // Now it waits only for short work, so nothing passes it.
        (await file).Dispose();
        search.Dispose();
        Assert.False(IsAdmitted(WorkKind.Value, "f") || IsAdmitted(WorkKind.File, "g"));
        (await value).Dispose();
        Assert.Equal(60 * MiB, (await large.Soon()).Bytes);
    }

    [Fact]
    public async Task A_pattern_that_waits_for_other_searches_is_not_passed_by_them()
    {
        Grant search = await EnterAsync(WorkKind.Search, "a");
        Task<Grant> pattern = EnterAsync(WorkKind.Pattern, "b");
        Assert.False(pattern.IsCompleted || IsAdmitted(WorkKind.Search, "c"));
        search.Dispose();
        await pattern.Soon();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_of_the_APIs_beyond_their_part_delays_all_grants_but_one(bool isUnreadResponse)
    {
        MemoryShare share = isUnreadResponse ? _memory.Responses : _memory.ApiWork;
        share.Take(200 * MiB);
        Assert.True(IsAdmitted(WorkKind.Search, "a") && IsAdmitted(WorkKind.Page, "b"));
        Task<Grant> second = EnterAsync(WorkKind.Search, "c");
        Assert.False(second.IsCompleted);

        share.Release(200 * MiB);
        await second.Soon();
    }

    [Fact]
    public async Task The_APIs_keep_their_part_beside_the_largest_grant_of_a_full_store()
    {
        _memory.DividePool(108 * MiB);
        Assert.Equal(28 * MiB, _memory.FreeApiBytes);
        using Grant file = await EnterAsync(WorkKind.LargeFile, "a");
        using Grant page = await EnterAsync(WorkKind.PageOfKey, "a");
        Assert.Equal(8 * MiB, _memory.FreeApiBytes);
    }

    [Fact]
    public async Task A_share_that_shrinks_takes_nothing_back_and_delays_new_grants()
    {
        Grant pattern = await EnterAsync(WorkKind.Pattern, "a");
        _memory.DividePool(108 * MiB);
        Task<Grant> value = EnterAsync(WorkKind.Value, "b");
        Assert.Equal((48 * MiB, 48 * MiB, false), (pattern.Bytes, pattern.ValueBytes, value.IsCompleted));
        pattern.Dispose();
        Assert.Equal(20 * MiB, (await value.Soon()).ValueBytes);
    }

    [Fact]
    public async Task A_wait_ends_by_its_cancellation_or_its_deadline_and_leaves_nothing()
    {
        Grant search = await EnterAsync(WorkKind.Search, "a");
        using CancellationTokenSource caller = new();
        Task canceled = _queue.EnterAsync(WorkKind.Pattern, CallOf("b").WithCancellation(caller.Token)).AsTask();
        Task<Grant> behind = EnterAsync(WorkKind.Search, "c");
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(canceled.Soon);
        (await behind.Soon()).Dispose();

        Task late = EnterAsync(WorkKind.LargeFile, "d");
        _time.Now = GrantQueue.MaxWait;
        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(late.Soon)).Error;
        Assert.Equal(EtcdErrors.TooManyRequests, error with { Detail = null });
        Assert.Contains("busy with other searches", error.Detail);

        search.Dispose();
        search.Dispose();
        Assert.Equal((0, 0, 0, 1), (_memory.Work.UsedBytes, _queue.Running, _queue.Waiting, _memory.Work.Refused));
    }

    private static CallContext CallOf(string token) => new() { Token = token, Origin = new(ChangeSource.Rest, "1") };

    private Task<Grant> EnterAsync(WorkKind kind, string token) => _queue.EnterAsync(kind, CallOf(token)).AsTask();

    /// <summary>An admitted caller keeps its grant, and another one leaves the queue.</summary>
    private bool IsAdmitted(WorkKind kind, string token) =>
        _queue.EnterAsync(kind, CallOf(token).WithCancellation(new CancellationToken(canceled: true))).AsTask().IsCompletedSuccessfully;

    /// <summary>The clock stands still, but timers ring soon.</summary>
    private sealed class HurriedTime : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.FromMilliseconds(50), period);
    }
}
