using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>The rules of a copy that need no other process.</summary>
public sealed class FollowRulesTests
{
    private static readonly SourceState Gigabyte = new(7, "3.5.30", 100, IsFenced: false) { DatabaseBytes = 1_000_000_000 };
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(7UL, 100, 150UL, null)]
    [InlineData(7UL, 130, 180UL, null)]
    [InlineData(7UL, 99, 500UL, "revision 99")]
    [InlineData(8UL, 100, 150UL, "cluster ID")]
    [InlineData(7UL, 100, 5UL, "Raft log")]
    [InlineData(7UL, 1_000_100, 900UL, "Raft log")]
    public void A_restore_shows_in_the_revision_the_ID_or_the_log(ulong clusterId, long revision, ulong index, string? sign)
    {
        var follow = new FollowTables { SourceClusterId = 7, SourceIndex = 150, SourceIndexRevision = 100 };
        var state = new SourceState(clusterId, "3.5.30", revision, IsFenced: false) { CommitIndex = index };

        string? found = HistoryGuard.FindSignOfRestore(follow, revision: 100, state);

        Assert.Equal(sign is null, found is null);
        Assert.Contains(sign ?? "", found ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Scans_of_a_large_source_get_a_two_thousandth_of_the_time()
    {
        var schedule = new ComparisonSchedule(TimeSpan.FromMinutes(1), _time);
        Assert.False(schedule.IsScanDue(Gigabyte));
        _time.Advance(TimeSpan.FromSeconds(2000));
        Assert.True(schedule.IsScanDue(Gigabyte));

        schedule.Record(Gigabyte, TimeSpan.FromSeconds(3), isOfCompaction: false);
        _time.Advance(TimeSpan.FromSeconds(5999));

        Assert.False(schedule.IsScanDue(Gigabyte));
        Assert.True(schedule.IsKeptHashDue(Gigabyte));
        Assert.False(schedule.IsKeptHashDue(Gigabyte with { Version = "3.4.45" }));

        // This member had restarted, and scanned.
        schedule.Record(Gigabyte, TimeSpan.FromSeconds(1), isOfCompaction: true);
        _time.Advance(TimeSpan.FromSeconds(1999));
        Assert.False(schedule.IsKeptHashDue(Gigabyte));
    }

    [Fact]
    public void A_small_source_is_compared_at_once_unless_comparisons_are_off()
    {
        SourceState small = Gigabyte with { DatabaseBytes = 1_000_000 };
        var off = new ComparisonSchedule(TimeSpan.Zero, _time);

        Assert.True(new ComparisonSchedule(TimeSpan.FromMinutes(1), _time).IsScanDue(small));
        Assert.False(off.IsScanDue(small) || off.IsKeptHashDue(small));
    }

    [Theory]
    [InlineData(1000, 800, 1L << 30, null)]
    [InlineData(0, 5000, 0, null)]
    [InlineData(1000, 950, 1L << 30, "--quota-backend-bytes")]
    [InlineData(1000, 800, 1 << 20, "disk of n2")]
    public void A_member_needs_room_for_writes(long quota, long used, long diskFree, string? problem)
    {
        var member = new MemberCapacity { Name = "n2", QuotaBytes = quota, UsedBytes = used, DiskFreeBytes = diskFree, MaxRequestBytes = 1 << 20 };

        string? found = TakeOverReadiness.FindProblems(member).SingleOrDefault();

        Assert.Equal(problem is null, found is null);
        Assert.Contains(problem ?? "", found ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_is_not_served_by_a_call_to_the_source_that_began_before_it()
    {
        var firstBegun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var firstAnswer = new TaskCompletionSource<long>();
        var barrier = new SourceReadBarrier(
            static () => true,
            () => firstBegun.TrySetResult() ? firstAnswer.Task : Task.FromException<long>(new FollowSourceException("no answer")),
            new RevisionWaits(static () => 5, _time),
            _time);
        Task first = barrier.WaitAsync(CancellationToken.None).AsTask();
        await firstBegun.Task.Soon();

        Task second = barrier.WaitAsync(CancellationToken.None).AsTask();
        firstAnswer.SetResult(5);

        await first.Soon();
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<EtcdException>(() => second.Soon())).Error.Code);
    }

    [Fact]
    public async Task A_read_waits_until_the_revision_of_the_source_has_arrived()
    {
        long polls = 0;
        var revisions = new RevisionWaits(() => Interlocked.Increment(ref polls), _time);
        var barrier = new SourceReadBarrier(static () => true, static () => Task.FromResult(3L), revisions, _time);

        await barrier.WaitAsync(CancellationToken.None).AsTask().Soon();

        Assert.True(Interlocked.Read(ref polls) >= 3);
    }
}
