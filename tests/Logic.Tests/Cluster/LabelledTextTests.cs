using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Logic.Tests.Cluster;

public sealed class LabelledTextTests
{
    private const string First = "ip-10-0-1-17" + CloudHosts.Domain;
    private const string Second = "ip-10-0-2-17" + CloudHosts.Domain;

    private static readonly ClusterView View = CloudHosts.Rename(Views.Cluster(3, Views.Start));

    [Theory]
    [InlineData($"{First} votes for {Second}", "ip-10-0-1-17 votes for ip-10-0-2-17")]
    [InlineData($"It follows {First}: see {Second}, ({First}).", "It follows ip-10-0-1-17: see ip-10-0-2-17, (ip-10-0-1-17).")]
    public void Sentences_get_the_labels(string text, string expected) => Assert.Equal(expected, new LabelledText(View).Of(text));

    [Theory]
    [InlineData($"at https://{First}:2380")]
    [InlineData($"cannot reach {First}:2380")]
    [InlineData($"start it with --name={First}")]
    [InlineData($"start it with --name {First} again")]
    [InlineData($"delete {First}.webetcd")]
    [InlineData($"old-{First} waits")]
    public void Addresses_commands_and_other_names_stay_whole(string text) => Assert.Equal(text, new LabelledText(View).Of(text));

    [Theory]
    [InlineData("ip-10-0-9-17" + CloudHosts.Domain, "ip-10-0-8-17" + CloudHosts.Domain)]
    [InlineData("ip-10-0-1-17.us-east-1.compute.internal", "ip-10-0-1-17.us-east-2.compute.internal")]
    [InlineData("ip-10-0-9-17.us-east-1.compute.internal", "ip-10-0-9-17.us-east-2.compute.internal")]
    [InlineData("ip-10-0-1-17", "default")]
    public void Removed_members_differ_from_each_other_and_from_the_present_ones(string one, string other)
    {
        ClusterView view = View with { Tenures = [Removed(8, one), Removed(9, other)] };
        ulong[] ids = [1, 2, 3, 8, 9];
        string text = string.Join(' ', ids.Select(id => MemberNames.Of(view, id)));
        Assert.Distinct(new LabelledText(view).Of(text).Split(' '));
    }

    [Fact]
    public void A_removed_member_is_shortened_too_and_a_replaced_one_keeps_its_label()
    {
        ClusterView view = View with { Tenures = [Removed(8, CloudHosts.NameOf(8)), Removed(9, First)] };
        Assert.Equal("ip-10-0-8-17", MemberNames.LabelOf(view, 8));
        Assert.Equal("ip-10-0-1-17", MemberNames.LabelOf(view, 9));
    }

    [Fact]
    public void Labels_are_computed_once_for_the_same_names()
    {
        ClusterView view = View with { Tenures = [.. Enumerable.Range(10, 32).Select(id => Removed((ulong)id, CloudHosts.NameOf((ulong)id)))] };

        // Other tests replace the kept labels now and then.
        Assert.Contains(Enumerable.Range(0, 100), _ => ReferenceEquals(MemberLabels.Of(view), MemberLabels.Of(view with { })));
        Assert.Equal("ip-10-0-1-17", MemberNames.LabelOf(view, 1));
        Assert.Equal(First, MemberNames.LabelOf(view with { Tenures = [Removed(8, "ip-10-0-1-17")] }, 1));
    }

    private static MemberTenure Removed(ulong id, string name) => new(id, 0, 1) { Name = name, RemovedTerm = 2 };
}
