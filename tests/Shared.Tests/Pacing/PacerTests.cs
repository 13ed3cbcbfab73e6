using Microsoft.Extensions.Time.Testing;
using WebEtcd.Shared.Pacing;
using WebEtcd.Testing;

namespace WebEtcd.Shared.Tests.Pacing;

public sealed class PacerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Syncs _syncs = new();

    [Fact]
    public void A_compaction_pauses_while_it_makes_syncs_slower_than_before()
    {
        WritePressure pressure = PressureOn(processors: 2);
        var pacer = new Pacer(pressure, pressure.Options.Compaction);
        Assert.Equal(0, PauseAfter(pacer, syncMs: 11));
        Assert.Equal([2, 4, 8, 16, 20, 20], Enumerable.Range(0, 6).Select(_ => PauseAfter(pacer, syncMs: 13)));
        Assert.Equal([10, 5, 2.5, 0], Enumerable.Range(0, 4).Select(_ => PauseAfter(pacer, syncMs: 11)));
    }

    [Fact]
    public void A_compaction_pauses_while_writes_are_late_although_syncs_are_fast()
    {
        WritePressure pressure = PressureOn(processors: 2);
        var pacer = new Pacer(pressure, pressure.Options.Compaction);
        pressure.RecordWrite(TimeSpan.FromMilliseconds(1));
        pressure.RecordWrite(TimeSpan.FromMilliseconds(100));
        Assert.Equal([2, 4, 8], Enumerable.Range(0, 3).Select(_ => PauseAfter(pacer, syncMs: 1)));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([4, 2, 0], Enumerable.Range(0, 3).Select(_ => PauseAfter(pacer, syncMs: 1)));
    }

    [Theory]
    [InlineData(1, 6)]
    [InlineData(2, 6)]
    [InlineData(4, 1.5)]
    [InlineData(64, 0)]
    public void A_scan_pauses_only_while_clients_write_and_less_on_more_processors(int processors, double pauseMs)
    {
        WritePressure pressure = PressureOn(processors);
        var pacer = new Pacer(pressure, pressure.Options.Scan);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Null(pacer.NextPause());

        _time.Advance(TimeSpan.FromMilliseconds(2));
        Assert.Equal(pauseMs, PauseAfter(pacer, syncMs: 1));
        Assert.Equal(TimeSpan.Zero, pacer.NextPause());
    }

    [Fact]
    public void A_search_begins_at_full_speed()
    {
        WritePressure pressure = PressureOn(processors: 2);
        var pacer = new Pacer(pressure, pressure.Options.Search with { MaxPause = TimeSpan.MaxValue });
        _time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(0, PauseAfter(pacer, syncMs: 1));
        _time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.Equal(9 * 200, PauseAfter(pacer, syncMs: 1));
    }

    [Fact]
    public async Task An_interrupt_ends_the_current_pause_and_later_ones()
    {
        var interrupt = new PauseInterrupt();
        var pacer = new Pacer(PressureOn(processors: 2), new PaceRule { FixedPause = TimeSpan.FromDays(1) }, interrupt);
        var pauses = Task.Run(
            () =>
            {
                pacer.Pause();
                pacer.Pause();
            },
            TestContext.Current.CancellationToken);
        Assert.False(pauses.IsCompleted);
        interrupt.Set();
        await pauses.Soon();
    }

    private WritePressure PressureOn(int processors) => new(_time, _syncs, new PacingOptions(processors));

    private double PauseAfter(Pacer pacer, double syncMs)
    {
        _syncs.Count++;
        _syncs.Last = TimeSpan.FromMilliseconds(syncMs);
        return pacer.NextPause()!.Value.TotalMilliseconds;
    }

    private sealed class Syncs : ISyncHistory
    {
        public long Count { get; set; }

        public TimeSpan Last { get; set; }

        public TimeSpan Median => TimeSpan.FromMilliseconds(4);

        public TimeSpan MeanSince(ref long seenSyncs)
        {
            TimeSpan mean = seenSyncs == Count ? TimeSpan.Zero : Last;
            seenSyncs = Count;
            return mean;
        }
    }
}
