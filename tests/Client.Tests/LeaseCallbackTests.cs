using WebEtcd.Client.Tests.Fakes;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

public sealed class LeaseCallbackTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_callback_of_Lost_may_dispose_the_lease_and_wait_for_that()
    {
        TaskCompletionSource registered = new();
        await using ScriptedMember member = await ScriptedMember.StartAsync();

        // The renewal is due after a second, and its answer says that the lease was revoked.
        member.Answer("Range", new RangeResponse());
        member.Answer("LeaseGrant", new LeaseGrantResponse { ID = 1, TTL = 3 });
        member.Answer("LeaseKeepAlive", new LeaseKeepAliveResponse { ID = 1, TTL = 0 }, after: () => registered.Task);
        member.Answer("LeaseRevoke", new LeaseRevokeResponse());
        await using EtcdClient etcd = new(member.Address);
        await etcd.GetAsync("a");
        EtcdLease lease = await etcd.GrantLeaseAsync(TimeSpan.FromSeconds(3));

        // Callbacks run in reverse order, so the linked token comes after the disposal.
        using var work = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost);
        bool isDisposed = false;
        lease.Lost.Register(() => isDisposed = lease.DisposeAsync().AsTask().Wait(Patience.Long / 2));
        registered.SetResult();

        await Patience.UntilAsync(() => work.IsCancellationRequested);
        Assert.True(isDisposed);
    }
}
