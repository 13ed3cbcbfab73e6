using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Pages.Follow;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Follow;

/// <summary>The steps on the Follow page after another client, or the source, has changed the state.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class FollowStepsTests : IAsyncDisposable
{
    private static readonly TakeOverStep s_done = new("Accept writes", TakeOverStepState.Done, "");

    private readonly DashboardContext _context = new();
    private readonly FakeFollow _follow = new();
    private readonly IRenderedComponent<FollowPage> _page;

    public FollowStepsTests()
    {
        _context.Services.AddSingleton<IFollowService>(_follow);
        _page = _context.Open<FollowPage>("/ui/follow");
        _page.InvokeAsync(() => _page.FindAll("button").Single(button => button.TextContent == "Rehearse").Click());
        WaitForNote(@"^rehearsal at .*\d\d:\d\d.*: ready, nothing was changed$");
    }

    [Fact]
    public void Another_phase_replaces_the_rehearsal_and_a_reversed_takeover_has_no_done_steps()
    {
        _follow.Current = _follow.Current with { Phase = FollowPhase.TakingOver };
        WaitForNote("^under way$");
        _follow.Current = _follow.Current with { Phase = FollowPhase.Independent, Steps = [s_done] };
        WaitForNote("^done$");
        Assert.Single(_page.FindAll(".step"));
        _follow.Current = _follow.Current with { Phase = FollowPhase.Following };
        WaitForNote("^$");
        Assert.Empty(_page.FindAll(".step"));
    }

    [Fact]
    public void A_takeover_that_has_failed_between_two_updates_replaces_the_rehearsal()
    {
        _follow.Current = _follow.Current with { Steps = [s_done with { State = TakeOverStepState.Failed }] };
        WaitForNote("^aborted$");
        Assert.Single(_page.FindAll(".step"));
    }

    [Fact]
    public void A_rehearsal_stays_outdated_once_the_source_has_stopped_answering()
    {
        _follow.Current = _follow.Current with { Problem = "no answer" };
        WaitForNote("outdated, rehearse again$");
        _follow.Current = _follow.Current with { Problem = null };
        _page.WaitForAssertion(() => Assert.Empty(_page.FindAll(".notice--warning")));
        WaitForNote("outdated, rehearse again$");
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private void WaitForNote(string pattern) => _page.WaitForAssertion(() => Assert.Matches(pattern, _page.Find("#steps-title + p").TextContent));
}
