using WebEtcd.Peers.Links;

namespace WebEtcd.Peers.Tests;

public sealed class BacklogTests
{
    private const int Megabyte = 1 << 20;
    private const long BypassMs = 1000;

    private readonly Backlog _backlog = new(BypassMs);

    [Fact]
    public void A_link_that_keeps_up_is_never_bypassed_however_busy_it_is()
    {
        for (int report = 1; report < 100; report++)
        {
            WriteMessage(50 * Megabyte);
            Assert.Equal(BacklogState.Short, _backlog.OnReport((report * 50L * Megabyte) - Megabyte, report * 50));
            Assert.False(_backlog.IsBypassed(report * 50));
        }
    }

    [Fact]
    public void Bytes_that_stop_after_the_first_packets_are_not_bypassed()
    {
        WriteMessage(Megabyte);
        Assert.Equal(BacklogState.Short, _backlog.OnReport(5000, 0));
        Assert.False(_backlog.IsBypassed(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public void The_bypass_opens_while_a_backlog_moves_and_closes_when_it_stops(int messages)
    {
        for (int i = 0; i < messages; i++)
        {
            WriteMessage(Megabyte / messages);
        }

        _backlog.OnReport(10_000, 0);
        Assert.Equal(BacklogState.Moving, _backlog.OnReport(20_000, 50));
        Assert.True(_backlog.IsBypassed(50 + BypassMs - 1));
        Assert.False(_backlog.IsBypassed(50 + BypassMs));
    }

    [Theory]
    [InlineData(100_000, false)]
    [InlineData(Megabyte, true)]
    public void Small_messages_that_do_not_fit_into_the_send_buffer_count_too(int queued, bool isBypassed)
    {
        WriteMessage(50_000);
        _backlog.OnReport(10_000, 0, queued);
        _backlog.OnReport(20_000, 50, queued);
        Assert.Equal(isBypassed, _backlog.IsBypassed(50));
    }

    [Fact]
    public void A_connection_is_loaded_while_many_bytes_are_under_way()
    {
        WriteMessage(20_000);
        _backlog.OnReport(5000, 1000);
        Assert.False(_backlog.WasLoadedSince(0));

        WriteMessage(20_000);
        _backlog.OnReport(5000, 2000);
        _backlog.OnReport(40_000, 2100);
        Assert.Equal((true, false), (_backlog.WasLoadedSince(1900), _backlog.WasLoadedSince(2100)));
    }

    [Fact]
    public void A_few_seconds_of_small_messages_behind_a_lossy_link_are_not_bypassed()
    {
        WriteMessage(Megabyte);
        _backlog.AddWritten(400_000, largestMessageBytes: 2000);

        _backlog.OnReport(Megabyte, 0);
        Assert.Equal(BacklogState.Short, _backlog.OnReport(Megabyte + 5000, 300));
    }

    [Theory]
    [InlineData(60_000, true)]
    [InlineData(30_000, false)]
    public void A_value_may_take_minutes_unless_it_trickles(int bytesPerSecond, bool staysOpen)
    {
        WriteMessage(10 * Megabyte);
        bool hasClosed = false;
        for (long ms = 100; ms < 120_000; ms += 100)
        {
            _backlog.OnReport(ms * bytesPerSecond / 1000, ms);
            hasClosed |= ms > 100 && !_backlog.IsBypassed(ms);
        }

        Assert.Equal(staysOpen, !hasClosed);
    }

    [Fact]
    public void A_trickle_closes_the_bypass_and_the_next_backlog_opens_it_again()
    {
        WriteMessage(Megabyte);
        for (long ms = 0; ms <= Backlog.MaxStepMs + (2 * BypassMs); ms += 500)
        {
            _backlog.OnReport(ms * 10, ms);
        }

        Assert.False(_backlog.IsBypassed(Backlog.MaxStepMs + (2 * BypassMs)));
        WriteMessage(Megabyte);
        Assert.Equal(BacklogState.Short, _backlog.OnReport(Megabyte, 100_000));
        Assert.Equal(BacklogState.Moving, _backlog.OnReport(Megabyte + 5000, 100_500));
    }

    private void WriteMessage(int bytes) => _backlog.AddWritten(bytes, bytes);
}
