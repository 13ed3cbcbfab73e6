using Microsoft.Extensions.Time.Testing;
using WebEtcd.Shared.Observation;
using WebEtcd.Storage.Wal;

namespace WebEtcd.Storage.Tests;

public sealed class SyncLatencyTests
{
    private readonly FakeTimeProvider _time = new();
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
    public void The_latest_sync_is_the_last_one_or_a_running_one_that_takes_longer()
    {
        Assert.Equal(TimeSpan.Zero, _latency.Latest);
        Sync(1000, 1);
        Sync(1, 600);
        _latency.Begin();
        Assert.Equal(600, _latency.Latest.TotalMilliseconds);

        _time.Advance(TimeSpan.FromMilliseconds(900));
        Assert.Equal(900, _latency.Latest.TotalMilliseconds);

        _latency.End();
        Sync(1, 2);
        Assert.Equal(2, _latency.Latest.TotalMilliseconds);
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
    public void The_mean_has_the_syncs_since_the_last_call_or_a_longer_running_one()
    {
        Sync(100, 4);
        long seen = _latency.Count;
        Sync(1, 10);
        Sync(1, 20);
        Assert.Equal((15, 4), (_latency.MeanSince(ref seen).TotalMilliseconds, _latency.Median.TotalMilliseconds));
        Assert.Equal(TimeSpan.Zero, _latency.MeanSince(ref seen));

        _latency.Begin();
        _time.Advance(TimeSpan.FromMilliseconds(20));
        Assert.Equal(20, _latency.MeanSince(ref seen).TotalMilliseconds);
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
}
