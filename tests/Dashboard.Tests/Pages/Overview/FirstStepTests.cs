using Bunit;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Pages.Overview;
using WebEtcd.Dashboard.Tests.Rendering;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Dashboard.Tests.Pages.Overview;

public sealed class FirstStepTests
{
    private static readonly Finding NoQuorum = new(FindingLevel.Error, FindingCodes.NoQuorum, "No quorum", "Two are gone.", "The whole text.")
    {
        FirstStep = "Start n2.",
    };

    [Theory]
    [InlineData("Start n2.", "What to do: Start n2.", "The whole text.")]
    [InlineData(null, "What to do: The whole text.", null)]
    public async Task The_whole_text_unfolds_below_a_first_step(string? firstStep, string shown, string? folded)
    {
        await using DashboardContext context = new();
        Finding[] findings = [NoQuorum with { FirstStep = firstStep }];
        IRenderedComponent<ProblemCards> cards = context.Render<ProblemCards>(parameters => parameters.Add(card => card.Findings, findings));
        Assert.Equal(shown, cards.Find(".problem__body > .problem__steps").TextContent);
        Assert.Equal(folded, cards.FindAll("details:not([open]) .problem__steps").SingleOrDefault()?.TextContent);
    }

    [Fact]
    public void A_member_that_the_browser_reaches_is_not_told_to_start()
    {
        Assert.Equal("Start n2.", MissingMembers.Correct(NoQuorum, new MissingMembers([], [])).FirstStep);
        Assert.Equal("Continue on n2.", MissingMembers.Correct(NoQuorum, new MissingMembers(["n2"], [])).FirstStep);
        Assert.Null(MissingMembers.Correct(NoQuorum, new MissingMembers([], ["n2"])).FirstStep);
    }
}
