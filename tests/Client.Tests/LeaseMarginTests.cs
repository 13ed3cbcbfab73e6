using WebEtcd.Client.Tests.Fakes;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client.Tests;

public sealed class LeaseMarginTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_lease_is_lost_in_the_last_tenth_of_its_time()
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync();
        member.Answer("Range", new RangeResponse());
        member.Answer("LeaseGrant", new LeaseGrantResponse { ID = 1, TTL = 2 }, after: () => Task.Delay(TimeSpan.FromSeconds(1.83)));
        await using EtcdClient etcd = new(member.Address);
        // Opens the connection, which could take the rest of the lease's time.
        await etcd.GetAsync("a");

        Assert.True((await etcd.GrantLeaseAsync(TimeSpan.FromSeconds(2))).Lost.IsCancellationRequested);
    }
}
