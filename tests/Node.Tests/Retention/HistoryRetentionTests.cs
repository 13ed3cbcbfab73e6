using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Retention;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Retention;

/// <summary>Automatic compaction of a complete member, whose clocks the test moves.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class HistoryRetentionTests : IAsyncLifetime
{
    private const string SmallQuota = "--quota-backend-bytes=16777216";
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly MovedDate _date = new();
    private AuthNode _node = null!;
    private AutoCompaction _compaction = null!;
    private long _nowMs;

    private MvccStore Store => _node.Runtime.State.Machine.Kv;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _compaction.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task A_small_history_is_kept_whatever_its_age()
    {
        _date.Shift = -400 * Day;
        await StartAsync();
        await PutAsync(count: 2);
        _date.Shift = TimeSpan.Zero;
        await PutAsync();
        await PassAsync(2 * Day);
        Assert.True(Store.CompactedRevision < 0);
    }

    [Fact]
    public async Task A_set_hour_keeps_an_hour()
    {
        await StartAsync("--auto-compaction-retention=1h");
        await PutAsync();
        long last = await PutAsync();
        await PassAsync(3 * Hour);
        Assert.Equal(last, Store.CompactedRevision);
    }

    [Fact]
    public async Task The_size_of_the_history_outlasts_a_restart()
    {
        await StartAsync();
        await PutAsync(count: 3);
        long historyBytes = Store.HistoryBytes;
        await RestartAsync();
        Assert.Equal(historyBytes, Store.HistoryBytes);
        await PassAsync(3 * Hour);
        Assert.True(Store.CompactedRevision < 0);
    }

    [Fact]
    public async Task A_burst_drops_the_long_history_at_once_but_not_the_last_hour()
    {
        _date.Shift = -Day;
        await StartAsync(SmallQuota);
        await PutAsync();
        long yesterday = await PutAsync();
        await PassAsync(Day);
        Assert.True(Store.CompactedRevision < 0);
        await PutAsync(count: 25, bytes: 100_000);
        await CheckAsync();
        Assert.Equal(yesterday, Store.CompactedRevision);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task No_date_shortens_the_hour_after_a_start(int passedSteps)
    {
        await StartAsync(SmallQuota);
        await PutAsync();
        await PutAsync();
        _date.Shift += Day;
        await PutAsync(count: 25, bytes: 100_000);
        await PassAsync(passedSteps * Hour / 10);
        await CheckAsync();
        Assert.True(Store.CompactedRevision < 0);
        await PassAsync(2 * Hour);
        Assert.Equal(Store.CurrentRevision, Store.CompactedRevision);
    }

    [Fact]
    public async Task The_size_is_checked_often_only_while_keys_are_written()
    {
        await StartAsync(SmallQuota);
        await PutAsync(count: 2);
        await PassAsync(Day);
        Assert.Equal(TimeSpan.FromMilliseconds(100), _compaction.FindInterval(_nowMs));
        Assert.Equal(TimeSpan.FromSeconds(1), _compaction.FindInterval(_nowMs + 1000));
        await PutAsync();
        Assert.Equal(TimeSpan.FromMilliseconds(100), _compaction.FindInterval(_nowMs + 2000));
    }

    [Fact]
    public async Task The_running_service_notices_a_burst_by_itself()
    {
        _date.Shift = -Day;
        await StartAsync(SmallQuota);
        await PutAsync();
        long yesterday = await PutAsync();
        await PassAsync(Day);
        await _compaction.StartAsync(TestContext.Current.CancellationToken);
        await PutAsync(count: 25, bytes: 100_000);

        // A check in the middle of the burst drops only the older half at first.
        await Patience.UntilAsync(() => Store.CompactedRevision >= yesterday);
        await _compaction.StopAsync(TestContext.Current.CancellationToken).Soon();
        Assert.Equal(yesterday, Store.CompactedRevision);
        Assert.False(_compaction.ExecuteTask!.IsFaulted);
    }

    [Fact]
    public async Task A_burst_that_is_checked_halfway_drops_the_long_history_in_two_steps()
    {
        await StartAsync(SmallQuota);
        long first = await PutAsync();
        long yesterday = await PutAsync();
        await PassAsync(Day);
        await PutAsync(count: 15, bytes: 100_000);
        await CheckAsync();
        Assert.Equal(first, Store.CompactedRevision);

        await PutAsync(count: 10, bytes: 100_000);
        await CheckAsync();
        Assert.Equal(yesterday, Store.CompactedRevision);
    }

    [Fact]
    public async Task New_keys_that_fill_the_quota_drop_the_long_history()
    {
        await StartAsync(SmallQuota);
        await PutAsync();
        long yesterday = await PutAsync();
        await PassAsync(Day);
        for (int i = 0; i < 13; i++)
        {
            Assert.True(Store.CompactedRevision < 0, $"compacted with {i} MB of keys");
            await PutAsync(bytes: 1_000_000, key: $"large/{i}");
            await CheckAsync();
        }

        Assert.Equal(yesterday, Store.CompactedRevision);
    }

    [Fact]
    public async Task A_history_that_grows_slowly_loses_its_older_half()
    {
        await StartAsync(SmallQuota);
        for (int day = 0; day < 20; day++)
        {
            await PutAsync(bytes: 100_000);
            await PassAsync(Day);
            Assert.InRange(Store.HistoryBytes, Math.Min(day, 4) * 100_000, 1 << 20);
        }
    }

    [Fact]
    public async Task A_busy_store_is_compacted_once_an_hour()
    {
        await StartAsync(SmallQuota);
        List<int> compactedAtSteps = [];
        for (int step = 0; step < 45; step++)
        {
            long before = Store.CompactedRevision;
            long revision = await PutAsync(bytes: 300_000);
            await PassAsync(Hour / 10);
            if (Store.CompactedRevision != before)
            {
                compactedAtSteps.Add(step);
                Assert.Equal(revision - 10, Store.CompactedRevision);
            }
        }

        Assert.Equal([10, 20, 30, 40], compactedAtSteps);
    }

    [Fact]
    public async Task The_smallest_member_decides_what_is_small()
    {
        await StartAsync();
        StoreRoom large = StoreRoom.Unlimited.With(quotaBytes: 2L << 30, heapBytes: 16L << 30, diskFreeBytes: 1L << 40);
        Assert.Equal(128L << 20, large.HistoryLimitOf(liveBytes: 0));
        Assert.Equal(64L << 20, large.HistoryLimitOf(liveBytes: 1L << 30));
        Assert.Equal(6L << 20, large.With(0, 192L << 20, 0).HistoryLimitOf(0));
        Assert.Equal(4L << 20, large.With(0, 0, 64L << 20).HistoryLimitOf(0));
    }

    private async Task StartAsync(params string[] flags)
    {
        string directory = Directory.CreateTempSubdirectory("webetcd-retention-").FullName;
        _node = await AuthNode.StartAsync(directory, flags, services => services.AddSingleton<TimeProvider>(_date));
        _compaction = ActivatorUtilities.CreateInstance<AutoCompaction>(_node.Get<IServiceProvider>());
    }

    /// <summary>The new process has the true date.</summary>
    private async Task RestartAsync(params string[] flags)
    {
        _compaction.Dispose();
        _node = await _node.RestartAsync(flags);
        _compaction = ActivatorUtilities.CreateInstance<AutoCompaction>(_node.Get<IServiceProvider>());
    }

    private async Task<long> PutAsync(int count = 1, int bytes = 10, string key = "setting")
    {
        for (int i = 0; i < count; i++)
        {
            await _node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = ByteString.CopyFrom(new byte[bytes]) }, CallContext.None);
        }

        return Store.CurrentRevision;
    }

    private async Task PassAsync(TimeSpan duration)
    {
        TimeSpan step = Hour / 10;
        for (TimeSpan passed = TimeSpan.Zero; passed < duration; passed += step)
        {
            _nowMs += (long)step.TotalMilliseconds;
            _date.Shift += step;
            await CheckAsync();
        }
    }

    private async Task CheckAsync()
    {
        await _compaction.CheckAsync(_nowMs, TestContext.Current.CancellationToken);
        await _node.Get<CompactionWorker>().WaitUntilFinishedAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Moves only the date, so that the timers of the member are not disturbed.</summary>
    private sealed class MovedDate : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
    }
}
