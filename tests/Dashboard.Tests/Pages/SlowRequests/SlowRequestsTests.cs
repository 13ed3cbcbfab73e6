using Bunit;
using WebEtcd.Dashboard.Pages.SlowRequests;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Tests.Pages.SlowRequests;

public sealed class SlowRequestsTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);

    [Fact]
    public void Requests_have_their_cause_and_their_steps_on_one_scale()
    {
        _context.SlowRequests.AddWrite(Views.Start, 30, 10);
        _context.SlowRequests.AddWrite(Views.Start.AddMinutes(1), 60, 20);
        _context.SlowRequests.Missing.Add(3);
        IRenderedComponent<SlowRequestsPage> page = _context.Open<SlowRequestsPage>("/ui/slow-requests");
        Assert.Equal(["60 of 80 ms: sync of infra0's disk", "30 of 40 ms: sync of infra0's disk"], page.FindAll(".slow__cause").Select(cause => cause.TextContent));
        Assert.Equal([("0", "750"), ("750", "250"), ("0", "375"), ("375", "125")], page.FindAll(".slow__step").Select(step => (step.GetAttribute("x")!, step.GetAttribute("width")!)));
        Assert.Equal(["1", "2"], page.FindAll(".slow__step").Take(2).Select(step => step.GetAttribute("data-member")));
        Assert.Contains("infra1 had stored it after 80 ms", page.Find(".slow__facts").TextContent, StringComparison.Ordinal);
        Assert.Contains("3 other writes entered the log with it", page.Find(".slow__facts").TextContent, StringComparison.Ordinal);
        Assert.Equal("Missing: infra2", page.Find(".filters__note").TextContent);
    }

    [Fact]
    public void Kind_member_and_order_come_by_address()
    {
        _context.SlowRequests.AddWrite(Views.Start, 80, 10);
        _context.SlowRequests.AddWrite(Views.Start.AddMinutes(1), 50, 10);
        _context.SlowRequests.Requests.Add(new SlowRequest
        {
            MemberId = 2, At = Views.Start, Kind = "range", Duration = TimeSpan.FromMilliseconds(7), Steps = [FakeSlowRequests.Step(RequestStepKind.ReadIndex, 1, 0, 7)],
        });
        Assert.Equal(["50 of 60 ms: sync of infra0's disk", "80 of 90 ms: sync of infra0's disk"], Causes("?kind=writes&order=newest"));
        Assert.Equal(["7.0 ms: leader infra0 confirms that it still leads"], Causes("?kind=reads"));
        Assert.Equal(["7.0 ms: leader infra0 confirms that it still leads"], Causes("?member=2"));
        Assert.Contains("No requests yet", _context.Open<SlowRequestsPage>("/ui/slow-requests?member=3").Find(".empty").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Requests_that_waited_for_the_same_are_one_row()
    {
        _context.SlowRequests.AddWrite(Views.Start, 40, 10);
        _context.SlowRequests.AddWrite(Views.Start, 30, 10);
        IRenderedComponent<SlowRequestsPage> page = _context.Open<SlowRequestsPage>("/ui/slow-requests");
        Assert.Equal("put +1", Assert.Single(page.FindAll(".slow__kind")).TextContent);
        Assert.Equal("40 of 50 ms: sync of infra0's disk", page.Find(".slow__cause").TextContent);
        Assert.Equal(["sync of infra0's disk", "40 ms", "80 %", "answer of infra1", "10 ms", "20 %"], page.FindAll(".slow__parts td").Select(cell => cell.TextContent));
    }

    [Fact]
    public void Steps_of_one_kind_count_together_and_units_are_not_repeated()
    {
        SlowRequest request = new()
        {
            Duration = TimeSpan.FromSeconds(1.5),
            Steps =
            [
                FakeSlowRequests.Step(RequestStepKind.Sync, 2, 0, 400),
                FakeSlowRequests.Step(RequestStepKind.NoLeader, 0, 400, 600),
                FakeSlowRequests.Step(RequestStepKind.Sync, 2, 1000, 500),
            ],
        };
        Assert.Equal("900 ms of 1.5 s: sync of n2's disk", SlowRequestText.CauseOf(request, id => $"n{id}"));
        Assert.Equal("1.5 s", SlowRequestText.CauseOf(request with { Steps = [] }, id => $"n{id}"));
        Assert.Equal(RequestStepKind.Other, new RequestStep { KindName = "FromALaterRelease" }.Kind);
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IEnumerable<string> Causes(string query) => _context.Open<SlowRequestsPage>("/ui/slow-requests" + query).FindAll(".slow__cause").Select(cause => cause.TextContent);
}
