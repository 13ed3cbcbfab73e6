using WebEtcd.Client;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Claims;

/// <summary>A holder learns that its key was deleted, although its lease lives.</summary>
public sealed class LostClaimTests(SharedServers servers)
{
    private static readonly TimeSpan TimeToLive = TimeSpan.FromHours(1);

    private readonly string _own = $"lost-claims/{Guid.NewGuid():N}";

    public static TheoryData<string> Kinds => SharedServers.Kinds;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_claim_is_lost_with_its_key_but_not_by_a_new_value_or_a_release(string kind)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using EtcdClient etcd = await servers.ConnectAsync(kind);
        await using EtcdLeadership leadership = await etcd.CampaignAsync(_own + "-election", "a", TimeToLive, cancellation);
        await using EtcdLock released = await etcd.LockAsync(_own + "-released", TimeToLive, cancellation);

        // This key is deleted and written again at once, usually before its watch begins.
        await using EtcdLock replaced = await etcd.LockAsync(_own + "-replaced", TimeToLive, cancellation);
        await etcd.DeleteAsync(replaced.Key, cancellation);
        await etcd.PutAsync(replaced.Key, "", cancellationToken: cancellation);
        await UntilLostAsync(replaced);

        await leadership.ProclaimAsync("b", cancellation);
        await released.DisposeAsync();
        Assert.False(leadership.Lost.IsCancellationRequested);

        await etcd.DeleteAsync(leadership.Key, cancellation);
        await UntilLostAsync(leadership);
        Assert.False(released.Lost.IsCancellationRequested);
    }

    private static Task UntilLostAsync(EtcdClaim claim) =>
        Eventually.TrueAsync($"the loss of {claim.Name}", () => Task.FromResult(claim.Lost.IsCancellationRequested));
}
