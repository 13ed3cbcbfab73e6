using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Pacing;

namespace WebEtcd.Node.Tests.Pacing;

public sealed class WritePressureTests
{
    private readonly SteppedTime _time = new();
    private readonly WritePressure _pressure;

    public WritePressureTests() => _pressure = new WritePressure(_time);

    [Fact]
    public void Without_writes_none_is_late() => Assert.False(IsLate(atMs: 0));

    [Theory]
    [InlineData(1, 12, false)]
    [InlineData(1, 13, true)]
    [InlineData(80, 170, false)]
    [InlineData(80, 171, true)]
    public void A_write_is_compared_with_the_fastest_one(int fastestMs, int tookMs, bool isLate)
    {
        Write(fastestMs, endMs: 1000);
        Write(tookMs, endMs: 2000);
        Assert.Equal(isLate, IsLate(atMs: 2000));
    }

    [Fact]
    public void Writes_stop_being_late_soon_after_the_last_late_one()
    {
        Write(1, endMs: 1000);
        Write(100, endMs: 2000);
        Write(1, endMs: 2010);
        Assert.True(IsLate(atMs: 2049));
        Assert.False(IsLate(atMs: 2050));
    }

    [Fact]
    public void A_disk_that_stays_slow_becomes_normal_within_a_minute()
    {
        Write(1, endMs: 1000);
        List<bool> lateBySecond = [];
        for (int second = 2; second <= 61; second++)
        {
            Write(40, endMs: second * 1000);
            lateBySecond.Add(IsLate(atMs: second * 1000));
        }

        Assert.Equal([.. Enumerable.Repeat(true, 59), false], lateBySecond);
    }

    private void Write(int tookMs, int endMs)
    {
        AdvanceTo(endMs);
        _pressure.RecordWrite(TimeSpan.FromMilliseconds(tookMs));
    }

    private bool IsLate(int atMs)
    {
        AdvanceTo(atMs);
        return _pressure.AreWritesLate;
    }

    private void AdvanceTo(int milliseconds) => _time.Advance(TimeSpan.FromMilliseconds(milliseconds) - _time.GetElapsedTime(0));
}
