using WebEtcd.Cli.Playground;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Tests;

public sealed class ReplacementsTests
{
    private static readonly PlaygroundNodeView Node = new(3, "n3", "http://localhost:32379", PlaygroundNodeState.Running, null, 0) { MemberId = 7 };

    private readonly Replacements _replacements = new();

    [Fact]
    public void A_replacement_is_announced_once_when_the_new_member_votes()
    {
        MemberView damaged = new() { MemberId = 7 };
        MemberView successor = new() { MemberId = 8 };
        PlaygroundNodeView[] before =
        [
            Node with { Member = damaged },
            Node with { Member = damaged, Healing = new(IsRemoved: false, null) },
            Node with { Healing = new(IsRemoved: true, null) },
            Node with { MemberId = 8, Member = damaged },
            Node with { MemberId = 8 },
            Node with { MemberId = 8, Member = successor with { IsLearner = true } },
        ];
        Assert.All(before, step => Assert.Empty(_replacements.Advance([step])));
        Assert.True(_replacements.IsWaiting);

        PlaygroundNodeView voter = Node with { MemberId = 8, Member = successor };
        Assert.Equal(["n3 is replaced. It has copied the data of the others, and votes again."], _replacements.Advance([voter]));
        Assert.False(_replacements.IsWaiting);
        Assert.Empty(_replacements.Advance([voter]));
    }

    [Fact]
    public void A_later_node_in_the_place_of_a_removed_one_is_no_replacement()
    {
        _replacements.Advance([Node with { Healing = new(IsRemoved: false, null) }]);
        _replacements.Advance([]);
        Assert.False(_replacements.IsWaiting);
        Assert.Empty(_replacements.Advance([Node with { MemberId = 8, Member = new MemberView { MemberId = 8 } }]));
    }
}
