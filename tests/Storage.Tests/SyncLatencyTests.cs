using WebEtcd.Shared.Observation;
using WebEtcd.Storage.Revisions;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Tests;

public sealed class SyncLatencyTests
{
    private readonly StandingTime _time = new();
    private readonly SyncLatency _latency;

    public SyncLatencyTests() => _latency = new SyncLatency(new NullObserver(), TimeSpan.FromMilliseconds(100), _time);

    [Fact]
    public void A_disk_that_becomes_slow_is_measured_by_its_last_three_seconds()
    {
        Sync(1000, 1);
        _time.Advance(TimeSpan.FromSeconds(1));
        Sync(28, 100);
        Assert.Equal((100.0, 28), Recent());
        Assert.Equal(1, _latency.View().Quantiles.P50.TotalMilliseconds);

        _time.Advance(TimeSpan.FromSeconds(3));
        Sync(5, 1);
        Assert.Equal((1.0, 5), Recent());
    }

    [Fact]
    public void A_very_slow_disk_still_has_five_syncs_to_judge_by()
    {
        Sync(1000, 1);
        Sync(9, 1500);
        Assert.Equal((1500.0, 5), Recent());
    }

    [Fact]
    public void Where_few_writes_arrive_the_last_three_syncs_count_for_a_minute()
    {
        for (int i = 0; i < 5; i++)
        {
            Sync(1, 400);
            _time.Advance(TimeSpan.FromSeconds(15));
        }

        Assert.Equal((400.0, 3), Recent());
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((0.0, 0), Recent());
    }

    [Fact]
    public void A_sync_under_way_shows_how_long_it_has_lasted()
    {
        _latency.Begin();
        _time.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal(7, _latency.Recent().Running.TotalSeconds);
        _latency.End();
        Assert.Equal(TimeSpan.Zero, _latency.Recent().Running);
    }

    [Fact]
    public void A_compaction_pauses_while_it_makes_syncs_slower_than_before()
    {
        Sync(100, 4);
        var pace = new CompactionPace(new ClientWrites(_latency, AreLate: () => false));
        Assert.Equal(0, NextPause(pace, syncMs: 11));
        Assert.Equal([2, 4, 8, 16, 20, 20], Enumerable.Range(0, 6).Select(_ => NextPause(pace, syncMs: 13)));
        Assert.Equal([10, 5], Enumerable.Range(0, 2).Select(_ => Math.Floor(NextPause(pace, syncMs: 11))));

        // The sync under way counts, and no pause is needed while clients write nothing.
        _latency.Begin();
        _time.Advance(TimeSpan.FromMilliseconds(20));
        Assert.Equal(10, pace.NextPause().TotalMilliseconds);
        _latency.End();
        _ = pace.NextPause();
        Assert.Equal(0, Enumerable.Range(0, 10).Select(_ => pace.NextPause().TotalMilliseconds).ToArray()[^1]);
    }

    [Fact]
    public void A_compaction_pauses_while_writes_are_late_although_syncs_are_fast()
    {
        bool areLate = true;
        var pace = new CompactionPace(new ClientWrites(_latency, () => areLate));
        Assert.Equal([2, 4, 8], Enumerable.Range(0, 3).Select(_ => NextPause(pace, syncMs: 1)));
        areLate = false;
        Assert.Equal([4, 2, 0], Enumerable.Range(0, 3).Select(_ => NextPause(pace, syncMs: 1)));
    }

    [Fact]
    public void A_scan_pauses_for_twice_its_work_but_only_while_clients_write()
    {
        var pace = new ScanPace(new ClientWrites(_latency, AreLate: () => false), _time);
        Sync(1, 1);
        Assert.Null(pace.NextPause());

        Sync(2, 1);
        Assert.Equal(TimeSpan.FromMilliseconds(6), pace.NextPause());

        _time.Advance(TimeSpan.FromMilliseconds(3));
        Assert.Equal(TimeSpan.Zero, pace.NextPause());
    }

    private double NextPause(CompactionPace pace, double syncMs)
    {
        Sync(3, syncMs);
        return pace.NextPause().TotalMilliseconds;
    }

    private void Sync(int times, double milliseconds)
    {
        for (int i = 0; i < times; i++)
        {
            _latency.Begin();
            _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
            _latency.End();
        }
    }

    private (double Milliseconds, int Count) Recent()
    {
        (LatencyView quantiles, int count, _) = _latency.Recent();
        return (quantiles.P50.TotalMilliseconds, count);
    }

    private sealed class StandingTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public void Advance(TimeSpan by) => _ticks += by.Ticks;
    }
}
