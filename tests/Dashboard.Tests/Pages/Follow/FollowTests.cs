using System.Security.Claims;
using AngleSharp.Dom;
using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Follow;
using WebEtcd.Dashboard.Pages.Keys;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Pages.Follow;

public sealed class FollowTests : IAsyncDisposable
{
    private readonly DashboardContext _context = new(members: 3);
    private readonly FakeFollow _follow = new();

    [Fact]
    public void A_cluster_that_follows_no_other_says_how_to_begin_and_has_no_entry_in_the_navigation()
    {
        Assert.Contains("webetcd --follow", _context.Open<FollowPage>("/ui/follow").Find(".command").TextContent, StringComparison.Ordinal);
        Assert.DoesNotContain(PageDirectory.Of(_context.Services), page => page.Name == "Follow");
    }

    [Fact]
    public void The_picture_shows_the_lag_and_which_cluster_accepts_writes()
    {
        IRenderedComponent<FollowPage> page = OpenPage();
        Assert.Equal("7 behind", page.Find(".pair__link").TextContent.Trim());
        Assert.Equal(["accepts writes", "read-only"], page.FindAll(".pair .tag").Select(tag => tag.TextContent));
        Assert.Contains(PageDirectory.Of(_context.Services), entry => entry.Name == "Follow");
    }

    [Fact]
    public void Every_page_says_that_this_is_a_copy_until_it_has_taken_over()
    {
        OpenPage();
        Assert.Contains("standby of the cluster at http://etcd-1:2379", _context.Open<CopyNote>("/ui/keys").Markup, StringComparison.Ordinal);
        _follow.Current = _follow.Current with { Phase = FollowPhase.Independent };
        Assert.Empty(_context.Open<CopyNote>("/ui/keys").FindAll(".safety"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_offers_a_new_key_only_if_it_forwards_writes(bool forwardsWrites)
    {
        _follow.Current = _follow.Current with { ForwardsWrites = forwardsWrites };
        OpenPage();
        IRenderedComponent<KeysPage> page = _context.Open<KeysPage>("/ui/keys");
        page.WaitForAssertion(() => Assert.Equal(forwardsWrites, page.Markup.Contains("New key", StringComparison.Ordinal)), DashboardContext.Patience);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_takeover_that_would_be_refused_is_not_offered(bool isReadOnly, bool hasOtherHistory)
    {
        _follow.Current = _follow.Current with { IsReadOnly = isReadOnly, HasOtherHistory = hasOtherHistory };
        IRenderedComponent<FollowPage> page = OpenPage();
        Assert.Equal(isReadOnly, Button(page, "Rehearse").HasAttribute("disabled"));
        Assert.True(Button(page, "Take over…").HasAttribute("disabled"));
    }

    [Fact]
    public void A_rehearsal_lists_the_steps_and_changes_nothing()
    {
        IRenderedComponent<FollowPage> page = OpenPage();
        Button(page, "Rehearse").Click();
        page.WaitForAssertion(() => Assert.Equal(FakeFollow.Plan.Select(step => step.Name), page.FindAll(".step__name").Select(name => name.TextContent)), DashboardContext.Patience);
        Assert.True(Assert.Single(_follow.Takeovers).IsDryRun);
        Assert.Equal(FollowPhase.Following, _follow.Current.Phase);
    }

    [Fact]
    public void A_takeover_waits_for_the_choice_of_a_fence_in_each_dialog()
    {
        IRenderedComponent<FollowPage> page = OpenPage();
        Button(page, "Take over…").Click();
        page.Find("input[name=fence][value=true]").Change("true");
        Button(page, "Cancel").Click();

        Button(page, "Take over…").Click();
        page.Find("input[name=confirm]").Input("take over");
        Assert.True(Button(page, "Take over").HasAttribute("disabled"));
        page.Find("dialog form").Submit();
        Assert.Empty(_follow.Takeovers);

        page.Find("input[name=fence][value=false]").Change("false");
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.False(Assert.Single(_follow.Takeovers).FencesSource), DashboardContext.Patience);
    }

    [Fact]
    public void A_takeover_with_a_fence_blocks_the_source_and_can_be_reversed()
    {
        IRenderedComponent<FollowPage> page = OpenPage();
        Button(page, "Take over…").Click();
        page.Find("input[name=fence][value=true]").Change("true");
        page.Find("input[name=confirm]").Input("take over");
        page.Find("dialog form").Submit();
        page.WaitForAssertion(() => Assert.Equal(["refuses writes", "accepts writes"], page.FindAll(".pair .tag").Select(tag => tag.TextContent)));
        Assert.Equal(new TakeOverOptions(IsDryRun: false, FencesSource: true, AcceptsLostSource: false), Assert.Single(_follow.Takeovers));

        Button(page, "Go back…").Click();
        page.FindAll("dialog button").Single(button => button.TextContent == "Go back").Click();
        page.WaitForAssertion(() => Assert.Equal(FollowPhase.Following, _follow.Current.Phase), DashboardContext.Patience);
    }

    [Fact]
    public void A_comparison_shows_the_hash_of_both()
    {
        IRenderedComponent<FollowPage> page = OpenPage();
        Button(page, "Compare now").Click();
        page.WaitForAssertion(() => Assert.Contains("43981", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public void The_command_for_a_source_with_another_history_names_this_node_and_the_user()
    {
        _context.AddAuthorization().SetAuthorized("ann").SetClaims(new Claim("webetcd:name", "ann"));
        _follow.Current = _follow.Current with { HasOtherHistory = true };
        Assert.Matches(@"^webetcd take-over --endpoints=http://localhost\S* --user=ann --without-source$", OpenPage().Find(".command code").TextContent);
    }

    [Theory]
    [InlineData(FollowPhase.Following, false, SourceWrites.Accepted, 12, "no recent answer")]
    [InlineData(FollowPhase.Following, true, SourceWrites.Alarm, 0, "alarm, refuses writes")]
    [InlineData(FollowPhase.Following, true, SourceWrites.Unknown, 0, "")]
    [InlineData(FollowPhase.TakingOver, true, SourceWrites.Accepted, 12, "accepts writes")]
    [InlineData(FollowPhase.TakingOver, true, SourceWrites.Fenced, 12, "refuses writes")]
    [InlineData(FollowPhase.Independent, true, SourceWrites.Fenced, 12, "refuses writes")]
    [InlineData(FollowPhase.Independent, true, SourceWrites.Accepted, 12, "still gets writes")]
    [InlineData(FollowPhase.Independent, true, SourceWrites.Accepted, 0, "accepts writes")]
    public void The_tag_of_the_source_comes_from_its_last_answer(FollowPhase phase, bool isAnswering, SourceWrites writes, double rate, string tag)
    {
        _follow.Current = _follow.Current with { Phase = phase, IsSourceAnswering = isAnswering, SourceWrites = writes, SourceWritesPerSecond = rate };
        IRenderedComponent<FollowPage> page = OpenPage();
        Assert.Equal("Source" + tag, page.Find(".pair__head").TextContent);
        Assert.Equal(isAnswering && rate > 0, page.Find(".pair__note").TextContent.Contains("12 writes per second", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(90)]
    public void A_source_with_late_keys_is_not_to_be_stopped(long putAfter)
    {
        _follow.Current = _follow.Current with { Phase = FollowPhase.Independent, PutAfterRevision = putAfter, SourceSeenAt = null };
        string page = OpenPage().Markup;
        Assert.Equal(putAfter > 0, page.Contains("--rev=91", StringComparison.Ordinal));
        Assert.Equal(putAfter == 0, page.Contains("Stop the source", StringComparison.Ordinal));
        Assert.DoesNotContain(" yet", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_takeover_from_a_silent_source_names_the_command_that_does_without_it(bool isAnswering)
    {
        _follow.Current = _follow.Current with { IsSourceAnswering = isAnswering };
        IRenderedComponent<FollowPage> page = OpenPage();
        Button(page, "Take over…").Click();
        Assert.Equal(!isAnswering, page.Find("dialog").TextContent.Contains("--without-source", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(FollowPhase.Following)]
    [InlineData(FollowPhase.Independent)]
    public void A_source_that_refuses_the_login_is_not_called_silent(FollowPhase phase)
    {
        _follow.Current = _follow.Current with { Phase = phase, IsSourceAnswering = false, SourceRefusal = "Wrong password." };
        IRenderedComponent<FollowPage> page = OpenPage();
        if (phase == FollowPhase.Following)
        {
            Button(page, "Take over…").Click();
        }

        Assert.Equal("Sourcerefuses this cluster", page.Find(".pair__head").TextContent);
        Assert.Contains("Wrong password.", page.Markup, StringComparison.Ordinal);
        Assert.Equal(phase == FollowPhase.Independent, page.Markup.Contains("refuses the check for later writes", StringComparison.Ordinal));
        Assert.DoesNotMatch("--without-source|has not answered|Stop the source", page.Markup);
    }

    public async ValueTask DisposeAsync() => await _context.DisposeAsync();

    private static IElement Button(IRenderedComponent<FollowPage> page, string text) => page.FindAll("button").Single(button => button.TextContent == text);

    private IRenderedComponent<FollowPage> OpenPage()
    {
        _context.Services.AddSingleton<IFollowService>(_follow);
        return _context.Open<FollowPage>("/ui/follow");
    }
}
