using Bunit;
using WebEtcd.Dashboard.Pages.Traces;
using WebEtcd.Shared.Observation;
using static WebEtcd.Testing.Fakes.TraceScenes;

namespace WebEtcd.Dashboard.Tests.Pages.Traces;

public sealed class TraceViewTests : IDisposable
{
    private readonly BunitContext _context = new();

    public void Dispose() => _context.Dispose();

    [Fact]
    public void Steps_that_the_response_did_not_wait_for_are_folded_but_stay_in_the_table()
    {
        IRenderedComponent<TraceView> view = Show(Put());
        Assert.Equal((10, 13), (view.FindAll(".step").Count, view.FindAll("tbody tr").Count));
        Assert.Empty(view.FindAll(".arrow--lost"));
        Assert.Equal("Show 3 steps of infra1 and infra2 that the response did not wait for", view.Find(".trace__fold").TextContent.Trim());
        view.Find(".trace__fold").Click();
        Assert.Equal(13, view.FindAll(".step").Count);
        Assert.Contains("gets the response", view.Find(".step--pause").TextContent, StringComparison.Ordinal);
        Assert.DoesNotContain(view.FindAll(".step__time"), time => time.TextContent.Contains('+', StringComparison.Ordinal));
        Assert.Equal(13, Show(Put(), showsAll: true).FindAll(".step").Count);
    }

    [Fact]
    public void The_bar_is_to_scale()
    {
        IRenderedComponent<TraceView> view = Show(Put());
        Assert.Equal("104.2", view.Find(".trace__bar .slow__step--sync").GetAttribute("width"));
        Assert.Equal("The messages between infra0 and infra1 ≈ 40 ms", view.Find(".trace__parts li").TextContent);
    }

    [Fact]
    public void An_election_has_a_row_and_no_follower_commits()
    {
        IRenderedComponent<TraceView> view = Show(PutAcrossElection());
        Assert.Contains("An election has made infra2 the leader of term 3.", view.Find(".step--leads").TextContent, StringComparison.Ordinal);
        Assert.Equal(["", "follower", "new leader", "old leader"], view.FindAll(".sequence__name small").Select(note => note.TextContent));
        Assert.Equal(view.FindAll(".step").Count, view.FindAll("tbody tr").Count);
    }

    [Fact]
    public void A_leader_that_does_not_report_has_only_the_arrows_that_others_saw()
    {
        RequestTrace trace = Change(Put(), Leader, member => member with { Coverage = TraceCoverage.Silent, Events = [] });
        IRenderedComponent<TraceView> view = Show(trace with { Members = [.. trace.Members.Take(2)] });
        Assert.DoesNotContain(view.FindAll(".step__text"), step => step.TextContent.StartsWith("infra1", StringComparison.Ordinal));
        Assert.StartsWith("infra1 did not report", view.Find(".trace__gap").TextContent, StringComparison.Ordinal);
        Assert.Equal(4, view.FindAll(".sequence .arrow--dotted").Count);
        Assert.DoesNotContain(view.FindAll("dt"), label => label.TextContent == "Quorum");
    }

    private IRenderedComponent<TraceView> Show(RequestTrace trace, bool showsAll = false) => _context.Render<TraceView>(parameters => parameters
        .Add(view => view.Trace, trace).Add(view => view.View, Views.Cluster(3)).Add(view => view.ShowsAll, showsAll));
}
