using WebEtcd.Node.Damage;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Copies;

namespace WebEtcd.Node.Tests.Damage;

/// <summary>What a member tells doctor about its peer URLs after its disk has moved.</summary>
public sealed class AdvertisedUrlTests
{
    private const string Flag = "--initial-advertise-peer-urls=";
    private const string Recorded = "http://127.0.0.1:1";

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(Flag + "http://127.0.0.1:2", new[] { "http://127.0.0.1:2" })]
    [InlineData(Flag, new string[0])]
    [InlineData("--name=default", new string[0])]
    public async Task Only_a_given_URL_is_reported_and_the_recorded_one_stays(string flag, string[] reported)
    {
        AuthNode first = await AuthNode.StartAsync(Flag + Recorded);
        await using AuthNode moved = await first.RestartAsync(flag, "--force-new-cluster");

        MemberState state = moved.Get<RunningCopies>().Describe(isConfirmed: true, []).State;

        Assert.Equal(reported, state.AdvertisedPeerUrls);
        Assert.Equal([Recorded], state.Own!.PeerUrls);
    }
}
