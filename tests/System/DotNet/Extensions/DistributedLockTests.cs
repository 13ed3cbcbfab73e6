using Medallion.Threading;
using WebEtcd.Client;
using WebEtcd.DistributedLock;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>Locks behind the interfaces of DistributedLock.Core.</summary>
public sealed class DistributedLockTests(SharedServers servers)
{
    [Fact]
    public async Task Only_another_holder_makes_a_lock_taken()
    {
        var instant = TimeSpan.FromTicks(1);
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await using IDistributedSynchronizationHandle? held = await new EtcdDistributedLock(etcd, $"{Guid.NewGuid():N}").TryAcquireAsync(instant);
        Assert.NotNull(held);

        await using EtcdClient lonely = new(new EtcdClientOptions { Endpoints = ServerPorts.Free().ClientUrl, CallTimeout = TimeSpan.FromMilliseconds(200) });
        await Assert.ThrowsAsync<EtcdException>(() => new EtcdDistributedLock(lonely, "a").AcquireAsync(instant).AsTask());
    }

    [Fact]
    public async Task A_lock_keeps_the_rules_of_its_interface()
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        IDistributedLock one = new EtcdDistributedLockProvider(etcd).CreateLock($"{Guid.NewGuid():N}");
        EtcdDistributedLockHandle first = Assert.IsType<EtcdDistributedLockHandle>(await one.AcquireAsync());
        Assert.Null(await one.TryAcquireAsync());
        Assert.Null(one.TryAcquire(TimeSpan.FromMilliseconds(100)));
        await Assert.ThrowsAsync<TimeoutException>(() => one.AcquireAsync(TimeSpan.FromMilliseconds(100)).AsTask());
        Assert.True(first.HandleLostToken.CanBeCanceled);

        Task<IDistributedSynchronizationHandle> waiting = one.AcquireAsync(TimeSpan.FromMinutes(1)).AsTask();
        first.Dispose();
        await using EtcdDistributedLockHandle second = Assert.IsType<EtcdDistributedLockHandle>(await waiting);
        Assert.True(second.FencingToken > first.FencingToken);
    }
}
