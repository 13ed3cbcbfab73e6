using Microsoft.Extensions.Time.Testing;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Pages.Leases;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Leases;

public sealed class QueueBoardTests
{
    private readonly FakeStore _store = new();
    private readonly FakeLeaseService _leases = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public async Task The_board_is_due_after_a_change_and_every_two_seconds()
    {
        QueueBoard board = new(new FakeQueueBrowserService(_store), _leases, _time);
        Assert.True(board.IsDue(1));
        await board.LoadAsync(QueuesAddress.Start, 1, CallContext.None);
        Assert.False(board.IsDue(1));
        Assert.True(board.IsDue(2));
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(board.IsDue(1));
    }

    [Fact]
    public async Task The_time_left_is_read_when_due_and_for_new_leases()
    {
        Enter("a", 1, 30);
        QueueBoard board = new(new FakeQueueBrowserService(_store), _leases, _time);
        await board.LoadAsync(QueuesAddress.Start, 1, CallContext.None);
        _leases.SecondsLeft[1] = 60;
        Enter("a", 2, 50);
        await board.LoadAsync(QueuesAddress.Start, 2, CallContext.None);
        Assert.Equal((30, 50), (board.TimeOf(1)!.SecondsLeft, board.TimeOf(2)!.SecondsLeft));
        _time.Advance(TimeSpan.FromSeconds(2));
        await board.LoadAsync(QueuesAddress.Start, 2, CallContext.None);
        Assert.Equal(60, board.TimeOf(1)!.SecondsLeft);
        _store.Delete("a/1");
        await board.LoadAsync(QueuesAddress.Start, 3, CallContext.None);
        Assert.Null(board.TimeOf(1));
    }

    [Fact]
    public async Task An_empty_queue_is_not_replaced_by_the_next_name()
    {
        Enter("ab", 1, 30);
        QueueBoard board = new(new FakeQueueBrowserService(_store), _leases, _time);
        await board.LoadAsync(QueuesAddress.Start with { Name = "a"u8.ToArray() }, 1, CallContext.None);
        Assert.Empty(board.Queues!);
        await board.LoadAsync(QueuesAddress.Start with { Name = "ab"u8.ToArray() }, 1, CallContext.None);
        Assert.Single(board.Queues!);
    }

    [Theory]
    [InlineData(1, "next in line")]
    [InlineData(2, "2nd in line")]
    [InlineData(3, "3rd in line")]
    [InlineData(11, "11th in line")]
    [InlineData(12, "12th in line")]
    [InlineData(22, "22nd in line")]
    public void Positions_have_ordinal_numbers(int place, string words) => Assert.Equal(words, QueueText.Position(place));

    [Fact]
    public void The_address_holds_the_state()
    {
        QueuesAddress address = new("/a"u8.ToArray(), [0xff], null);
        Assert.Equal("ui/leases?show=locks&prefix=/a&from=_w", address.Link);
        Assert.Equal(address.Link, QueuesAddress.Parse("ui/leases?show=locks&prefix=/a&from=_w")?.Link);
        Assert.Equal("ui/leases?show=locks&name=a%5Cxff", QueuesAddress.Parse("ui/leases?show=locks&name=a%5Cxff")?.Link);
        Assert.Equal("ui/leases?show=locks", QueuesAddress.Parse("ui/leases?show=locks&prefix=&from=!&name=")?.Link);
        Assert.Null(QueuesAddress.Parse("ui/leases?prefix=/a"));
    }

    private void Enter(string name, long lease, long seconds)
    {
        _leases.SecondsLeft[lease] = seconds;
        _store.Put($"{name}/{lease:x}", "", lease);
    }
}
