using WebEtcd.Node.Consoles;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Options;

public sealed class ClusterLabelTests
{
    [Theory]
    [InlineData("", "gray")]
    [InlineData("production", "gray", "--cluster-name= production ")]
    [InlineData("生产 <eu>", "red", "--cluster-color=RED", "--cluster-name=生产 <eu>")]
    [InlineData("می\u200cخواهم", "gray", "--cluster-name=می\u200cخواهم", "--cluster-colour=grey")]
    public void A_node_and_a_console_take_a_name_and_a_colour(string name, string color, params string[] args)
    {
        Assert.Equal(new ClusterLabel(name, color), Parse(args).Options?.Cluster.Label);
        Assert.Equal(new ClusterLabel(name, color), ConsoleOptions.Parse(args, _ => null).Label);
    }

    [Theory]
    [InlineData("purple", "--cluster-name=a", "--cluster-color=#ff0000")]
    [InlineData("--cluster-color needs --cluster-name", "--cluster-color=red")]
    [InlineData("one line", "--cluster-name=a\nb")]
    [InlineData("invisible", "--cluster-name=a\u202eb")]
    [InlineData("at most 63", "--cluster-name=0123456789012345678901234567890123456789012345678901234567890123")]
    public void A_bad_value_is_explained(string words, params string[] args)
    {
        Assert.Contains(words, Parse(args).Errors[0], StringComparison.Ordinal);
        Assert.Contains(words, ConsoleOptions.Parse(args, _ => null).Errors[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("production", "red", "production", "red", null)]
    [InlineData("", "gray", "", "", null)]
    [InlineData("production", "red", "", "", FindingLevel.Advice)]
    [InlineData("production", "red", "production", "blue", FindingLevel.Advice)]
    [InlineData("production", "red", "staging", "red", FindingLevel.Warning)]
    public void Members_that_disagree_are_found(string name, string color, string otherName, string otherColor, FindingLevel? level)
    {
        MemberView[] members =
        [
            new() { MemberId = 1, Name = "n1", Reachable = true, ClusterName = name, ClusterColor = color },
            new() { MemberId = 2, Name = "n2", Reachable = true, ClusterName = otherName, ClusterColor = otherColor },
            new() { MemberId = 3, Name = "never seen" },
        ];
        IReadOnlyList<Finding> findings = ClusterFindings.Of(new ClusterView(7, 1, members, [], []));
        Assert.Equal(level, findings.SingleOrDefault(finding => finding.Code == FindingCodes.ClusterLabelsDiffer)?.Level);
    }

    private static NodeOptionsResult Parse(string[] args) => NodeOptionsParser.Parse(args, new Dictionary<string, string?>());
}
