using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class PageTicketTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);
    private readonly SteppingTime _time = new();
    private readonly FakePageTickets _tickets = new();

    public PageTicketTests()
    {
        _context.Services.AddSingleton<TimeProvider>(_time);
        _context.Services.AddSingleton<IPageTicketService>(_tickets);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_ticket_stays_valid_until_the_page_has_had_the_next_one_for_a_minute()
    {
        _context.Open<PageTicket>("/ui/keys");
        await Patience.UntilAsync(() => _tickets.Issued.ContainsKey("ticket-1"));
        _time.Step(TimeSpan.FromMinutes(1));
        await Patience.UntilAsync(() => _tickets.Issued.ContainsKey("ticket-2"));
        Assert.Equal(["ticket-1", "ticket-2"], _tickets.Issued.Keys.Order());
        _time.Step(TimeSpan.FromMinutes(1));
        await Patience.UntilAsync(() => _tickets.Issued.ContainsKey("ticket-3"));
        Assert.Equal(["ticket-2", "ticket-3"], _tickets.Issued.Keys.Order());
    }

    /// <summary>Members keep tickets in memory.</summary>
    [Fact]
    public async Task A_member_that_was_restarted_gets_a_new_ticket_at_once()
    {
        _context.Open<PageTicket>("/ui/keys");
        await Patience.UntilAsync(() => _tickets.Issued.ContainsKey("ticket-1"));
        _time.Step(TimeSpan.FromSeconds(5));
        _context.Observer.Publish(_context.Observer.Current.With(2, member => member with { StartedAt = _time.GetUtcNow() }));
        await Patience.UntilAsync(() => _tickets.Issued.ContainsKey("ticket-2"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
