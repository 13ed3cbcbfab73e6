using WebEtcd.Peers.Links;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Peers.Tests;

public sealed class LinkStateTests
{
    private static readonly Uri Url = new("http://127.0.0.1:2380");

    private readonly LinkState _state = new(new MonotonicClock(TimeProvider.System));
    private bool _isLoaded;

    [Fact]
    public void A_link_reports_its_last_30_pings()
    {
        _state.Connected(Url, release: null);
        Ping(1);
        Ping([.. Enumerable.Range(101, 29)]);
        Assert.Equal((30, 1, 114), Figures());

        Ping(130, -5);
        Assert.Equal((30, 101, 115), Figures());
    }

    [Fact]
    public void Pings_beside_entries_lower_the_distance_and_never_raise_it()
    {
        _state.Connected(Url, release: null);
        _isLoaded = true;
        Ping(300, 2);
        Ping([.. Enumerable.Repeat(100, 600)]);
        Assert.Equal((30, 2, 100), Figures());

        _isLoaded = false;
        Ping([.. Enumerable.Repeat(100, 30)]);
        Assert.Equal((30, 100, 100), Figures());
    }

    [Fact]
    public void A_new_connection_has_no_pings_of_the_last_one()
    {
        _state.Connected(Url, release: null);
        Ping(1, 1);
        _state.Disconnected();
        Ping(1);
        Assert.Equal((0, null, null), Figures());

        _state.Connected(Url, release: null);
        Assert.Null(_state.View(2, 0, null).RoundTrip);
        Ping(200);
        Assert.Equal((1, 200, 200), Figures());
    }

    private void Ping(params int[] roundTripsMs) =>
        Array.ForEach(roundTripsMs, ms => _state.SetRoundTrip(TimeSpan.FromMilliseconds(ms), _isLoaded));

    private (int Count, double? MinMs, double? MedianMs) Figures()
    {
        RecentPings pings = _state.View(2, 0, null).Pings;
        return (pings.Count, pings.Min?.TotalMilliseconds, pings.Median?.TotalMilliseconds);
    }
}
