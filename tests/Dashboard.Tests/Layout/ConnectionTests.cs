using Bunit;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Layout;
using WebEtcd.Dashboard.Pages.Cluster;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Security;
using WebEtcd.Dashboard.Tests.Fakes;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Layout;

public sealed class ConnectionTests : IAsyncDisposable
{
    private const string LastResort = "--force-new-cluster";

    private readonly DashboardContext _context = new(members: 3);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_node_that_is_cut_off_offers_the_members_that_work()
    {
        IRenderedComponent<OverviewPage> page = OpenWithoutQuorum("", "ready");
        page.WaitForAssertion(() => Assert.Equal("This node is cut off", page.Find(".problem__title").TextContent), DashboardContext.Patience);
        Assert.DoesNotContain(LastResort, page.Markup, StringComparison.Ordinal);
        Assert.Single(page.FindAll(".continue-on")).Click();
        page.WaitForAssertion(() => Assert.Equal("infra2", _context.JSInterop.VerifyInvoke("webetcd.continueOn").Arguments[0]), DashboardContext.Patience);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_page_Cluster_of_a_node_that_is_cut_off_says_so_once()
    {
        OpenWithoutQuorum("", "ready");
        IRenderedComponent<ClusterPage> page = _context.Open<ClusterPage>("/ui/cluster");
        page.WaitForAssertion(() => Assert.Equal("Cut off", page.Find(".health").TextContent), DashboardContext.Patience);
        page.WaitForElement(".continue-on", DashboardContext.Patience);
        Assert.Equal("ui", page.Find(".cluster__advice").GetAttribute("href"));
        Assert.Equal("Quorum is 2 of 3.", page.Find(".quorum__text").TextContent);
        Assert.Empty(_context.Render<SafetyNote>().FindAll(".safety"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_new_cluster_is_not_advised_while_a_missing_member_answers()
    {
        IRenderedComponent<OverviewPage> page = OpenWithoutQuorum("alive", "");
        page.WaitForAssertion(() => Assert.Contains("Your browser reaches infra1", page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
        Assert.DoesNotContain(LastResort, page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_new_cluster_is_the_last_resort_when_no_missing_member_answers()
    {
        IRenderedComponent<OverviewPage> page = OpenWithoutQuorum("", "");
        page.WaitForAssertion(() => Assert.Contains(LastResort, page.Markup, StringComparison.Ordinal), DashboardContext.Patience);
    }

    [Fact]
    public void An_ended_session_opens_the_login_with_the_way_back()
    {
        _context.Services.AddSingleton<ICallerService>(new FakeCallers());
        _context.Open<SessionNote>("/ui/changes");
        Assert.Equal("ui/login?to=/ui/changes", _context.JSInterop.VerifyInvoke("webetcd.openLogin").Arguments[0]);
    }

    [Theory]
    [InlineData(ReturnAddress.MostCharacters, true)]
    [InlineData(ReturnAddress.MostCharacters + 1, false)]
    public void A_long_address_cannot_make_the_form_for_signing_out_too_large(int length, bool isSent)
    {
        _context.Services.AddSingleton<ICallerService>(new FakeCallers { AnybodyIs = "ann" });
        string address = "/ui/keys?prefix=".PadRight(length, 'a');
        Assert.Equal(isSent ? address : null, _context.Open<SessionNote>(address).Find("[name=to]").GetAttribute("value"));
    }

    [Theory]
    [InlineData("/ui/keys", true, 1)]
    [InlineData("/ui/users", true, 0)]
    [InlineData("/ui/users", false, 1)]
    public void Only_the_Access_page_stays_open_with_an_outdated_JWT(string address, bool isOutdated, int logins)
    {
        EtcdError refusal = isOutdated ? EtcdErrors.AuthOldRevision : EtcdErrors.InvalidAuthToken;
        _context.Services.AddSingleton<ICallerService>(new FakeCallers { Refusal = refusal });
        _context.Open<SessionNote>(address);
        Assert.Equal(logins, _context.JSInterop.Invocations.Count(call => call.Identifier == "webetcd.openLogin"));
    }

    public ValueTask DisposeAsync() => _context.DisposeAsync();

    private IRenderedComponent<OverviewPage> OpenWithoutQuorum(params string[] answers)
    {
        ClusterView view = Views.Cluster(3).With(1, member => member with { Links = [] });
        _context.Observer.Publish(view.With(2, member => member with { Reachable = false }).With(3, member => member with { Reachable = false }));
        _context.JSInterop.Setup<string[]?>("webetcd.askMembers", _ => true).SetResult(answers);
        IRenderedComponent<OverviewPage> page = _context.Open<OverviewPage>("/ui");
        Assert.DoesNotContain(LastResort, page.Markup, StringComparison.Ordinal);
        _context.Render<ServingNode>();
        return page;
    }
}
