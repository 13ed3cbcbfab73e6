using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Tests.Services;

public sealed class ClusterFeaturesTests : IAsyncDisposable
{
    private readonly FakeLinks _links = new();
    private readonly ClusterFeatures _features;

    public ClusterFeaturesTests()
    {
        MemberRecord[] members = [new(1, "n1", [], [], false), new(2, "n2", [], [], false), new(0x3a, "", [], [], true)];
        _features = new ClusterFeatures(_links, () => members, 1, new SteppedTime());
    }

    [Fact]
    public async Task A_feature_that_all_members_know_can_be_used()
    {
        _links.Answer = (_, _, _) => ClusterFeatures.OwnNames;

        Assert.Null(await ObstacleAsync(isInUse: false));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_of_an_earlier_release_is_named(bool isInUse)
    {
        _links.Answer = (member, _, _) => member == 2 ? throw new EtcdException(StatusCode.Unimplemented, "no") : ClusterFeatures.OwnNames;

        Assert.EndsWith("upgrade n2 first", (await ObstacleAsync(isInUse))?.Message);
    }

    [Fact]
    public async Task A_member_that_knows_only_other_features_is_named()
    {
        _links.Answer = (member, _, _) => member == 2 ? "named-tokens-2\nother"u8.ToArray() : ClusterFeatures.OwnNames;

        Assert.EndsWith("upgrade n2 first", (await ObstacleAsync(isInUse: false))?.Message);
    }

    [Fact]
    public async Task A_silent_member_prevents_only_the_first_use()
    {
        _links.Answer = (member, _, _) => member == 0x3a ? throw new EtcdException(StatusCode.Unavailable, "no") : ClusterFeatures.OwnNames;

        Assert.EndsWith("no response from 3a", (await ObstacleAsync(isInUse: false))?.Message);
        Assert.Null(await ObstacleAsync(isInUse: true));
    }

    public ValueTask DisposeAsync() => _links.DisposeAsync();

    private Task<EtcdError?> ObstacleAsync(bool isInUse) =>
        _features.FindObstacleAsync(ClusterFeature.NamedTokens, isInUse, TestContext.Current.CancellationToken);
}
