using WebEtcd.Node.Consensus;

namespace WebEtcd.Node.Tests.Consensus;

/// <summary>
/// Member 1 judges. Each letter is its link to another voter, from member 2 on: both directions (b), only inbound (i), only outbound (o)
/// or down (d).
/// </summary>
public sealed class UpdateRulesTests
{
    private static readonly Uri New = new("http://new:2380");

    [Theory]
    [InlineData("", 1, null)]
    [InlineData("b", 1, null)]
    [InlineData("b", 2, null)]
    [InlineData("bb", 2, null)]
    [InlineData("bd", 1, null)]
    [InlineData("bd", 2, null)]
    [InlineData("bi", 2, 3UL)]
    [InlineData("bi", 1, 3UL)]
    [InlineData("i", 1, 2UL)]
    [InlineData("oo", 2, 1UL)]
    [InlineData("ob", 3, 1UL)]

    // The correction of a wrong URL cuts off nothing, or only the member that waits already.
    [InlineData("bi", 3, null)]
    [InlineData("oo", 1, null)]

    // Five voters can spare two members, but not three.
    [InlineData("bbbi", 2, null)]
    [InlineData("bbii", 2, 4UL)]
    [InlineData("bbdi", 2, 5UL)]
    [InlineData("bbdd", 2, null)]
    public void An_update_is_refused_if_another_voter_waits_and_the_rest_is_no_quorum(string links, ulong target, ulong? waiting) =>
        Assert.Equal(waiting, UpdateRules.FindWaiting(Voters(links), target, [New]));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_update_that_keeps_the_old_URL_is_never_refused(ulong target)
    {
        Assert.True(UpdateRules.CutsOff(Voters("bi"), target, [New]));
        Assert.False(UpdateRules.CutsOff(Voters("bi"), target, [UrlOf(target), New]));
        Assert.Null(UpdateRules.FindWaiting(Voters("bi"), target, [UrlOf(target), New]));
    }

    [Theory]
    [InlineData("oo", false)]
    [InlineData("od", false)]
    [InlineData("ob", true)]
    [InlineData("dd", true)]
    public void A_member_cannot_cut_itself_off_if_it_already_waits_for_all_others(string links, bool cutsOff) =>
        Assert.Equal(cutsOff, UpdateRules.CutsOff(Voters(links), target: 1, [New]));

    [Fact]
    public void The_update_of_a_learner_is_never_refused() => Assert.Null(UpdateRules.FindWaiting(Voters("ii"), target: 9, [New]));

    private static Uri UrlOf(ulong id) => new($"http://n{id}:2380");

    private static VoterLinks Voters(string links) => new(
        1,
        [UrlOf(1)],
        [.. links.Select((link, i) => new VoterLink((ulong)i + 2, link is 'b' or 'o' ? UrlOf((ulong)i + 2) : null, HasInbound: link is 'b' or 'i'))]);
}
