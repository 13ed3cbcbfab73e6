using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class FindingNoticesTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 5);
    private readonly SteppingTime _time = new();

    public FindingNoticesTests() => _context.Services.AddSingleton<TimeProvider>(_time);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_new_finding_has_one_notice_until_it_ends()
    {
        Lose(2);
        IRenderedComponent<FindingNotices> notices = _context.Open<FindingNotices>("/ui/keys");
        IRenderedComponent<FindingsMark> mark = _context.Render<FindingsMark>();
        Assert.Equal("1 finding", Text(mark.Find("a")));
        Assert.Empty(notices.FindAll(".news__item"));

        ClusterView before = _context.Observer.Current;
        _context.Observer.Publish(before with { Alarms = [new AlarmView(1, "NOSPACE")] });
        Wait(notices, () => Assert.Equal("No space: writes are refused", notices.Find(".news__title").TextContent));
        Assert.Contains("etcdctl alarm disarm", notices.Find(".news__step").TextContent, StringComparison.Ordinal);
        Assert.Equal("ui", notices.Find(".news__item a").GetAttribute("href"));
        Wait(mark, () => Assert.Equal("2 findings", Text(mark.Find(".trouble--error"))));

        _context.Observer.Publish(before);
        Wait(notices, () => Assert.Empty(notices.FindAll(".news__item")));
        Wait(mark, () => Assert.Equal("1 finding", Text(mark.Find(".trouble--warning"))));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Closed_notices_and_those_seen_on_the_overview_do_not_return()
    {
        IRenderedComponent<FindingNotices> notices = _context.Open<FindingNotices>("/ui/keys");
        Lose(2);
        Wait(notices, () => Assert.Single(notices.FindAll(".news__item")));
        notices.Find("button").Click();
        Wait(notices, () => Assert.Empty(notices.FindAll(".news__item")));

        _context.Observer.Publish(_context.Observer.Current with { Alarms = [new AlarmView(1, "CORRUPT")] });
        Wait(notices, () => Assert.Single(notices.FindAll(".news__item")));
        NavigationManager navigation = _context.Services.GetRequiredService<NavigationManager>();
        navigation.NavigateTo("/ui?events=all");
        Wait(notices, () => Assert.Empty(notices.FindAll(".news__item")));
        navigation.NavigateTo("/ui/changes?as=text");
        notices.Render();
        Assert.Empty(notices.FindAll(".news__item"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_notice_of_a_missing_member_shows_its_current_first_step()
    {
        IRenderedComponent<FindingNotices> notices = _context.Open<FindingNotices>("/ui/keys");
        LoseLink(new LinkView { MemberId = 2, IsPortClosed = true });
        Wait(notices, () => Assert.Equal("Start infra1.", Text(notices.Find(".news__step"))));
        LoseLink(new LinkView { MemberId = 2, Rejection = "another cluster" });
        Wait(notices, () => Assert.StartsWith("Read in the log", Text(notices.Find(".news__step")), StringComparison.Ordinal));

        void LoseLink(LinkView link) => _context.Observer.Publish(_context.Observer.Current with
        {
            Members = [.. _context.Observer.Current.Members.Select(member => member with
            {
                Reachable = member.MemberId != link.MemberId,
                Links = [.. member.Links.Where(other => other.MemberId != link.MemberId), link],
            })],
        });
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("/ui/keys", 3)]
    [InlineData("/ui/cluster", 3)]
    [InlineData("/ui/cluster", 1)]
    public void What_the_page_shows_gets_no_notice(string address, int lost)
    {
        IRenderedComponent<FindingNotices> notices = _context.Open<FindingNotices>(address);
        for (int i = 0; i < lost; i++)
        {
            Lose(2 + (ulong)i);
        }

        FillDisk();
        Wait(notices, () => Assert.Equal(["The disk of infra0 is nearly full"], Titles(notices)));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_alarm_that_Storage_shows_gets_no_notice_there()
    {
        IRenderedComponent<FindingNotices> notices = _context.Open<FindingNotices>("/ui/storage");
        _context.Observer.Publish(_context.Observer.Current with { Alarms = [new AlarmView(1, "NOSPACE")] });
        Lose(2);
        Wait(notices, () => Assert.Equal(["infra1 cannot be reached"], Titles(notices)));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_experiment_gets_no_notice_unless_its_finding_outlasts_it()
    {
        FakePlayground playground = new();
        _context.Services.AddSingleton<IPlaygroundService>(playground);
        IRenderedComponent<FindingNotices> notices = _context.Open<FindingNotices>("/ui/keys");
        playground.Change(view => view with { Cuts = [new PlaygroundCut(1, 2)] });
        Lose(2);
        FillDisk();
        Wait(notices, () => Assert.Equal(["The disk of infra0 is nearly full"], Titles(notices)));

        playground.Change(view => view with { Cuts = [] });
        FillDisk();
        Wait(notices, () => Assert.Equal(["infra1 cannot be reached", "The disk of infra0 is nearly full"], Titles(notices)));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private void Lose(ulong id) => _context.Observer.Publish(_context.Observer.Current.With(id, member => member with { Reachable = false }));

    private void FillDisk() => _context.Observer.Publish(
        _context.Observer.Current.With(1, member => member with { Storage = member.Storage with { DiskFreeBytes = 1 << 20 } }));

    private static string[] Titles(IRenderedComponent<FindingNotices> notices) => [.. notices.FindAll(".news__title").Select(Text)];

    // Moves the clock until the page has changed.
    private void Wait<T>(IRenderedComponent<T> component, Action assertion)
        where T : IComponent
    {
        using Timer timer = new(_ => _time.Step(TimeSpan.FromSeconds(1)), null, 0, 100);
        component.WaitForAssertion(assertion, DashboardContext.Patience);
    }

    private static string Text(AngleSharp.Dom.IElement element) => element.TextContent.Trim();
}
