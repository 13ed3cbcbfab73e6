using WebEtcd.Client.Tests.Fakes;

namespace WebEtcd.Client.Tests;

public sealed class SignInTests
{
    [Fact]
    public async Task A_refused_password_is_not_sent_with_each_call()
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync();
        member.Refuse("Authenticate", Grpc.Core.StatusCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password");
        await using EtcdClient etcd = new(new EtcdClientOptions { Endpoints = member.Address, User = "al", Password = "outdated" });
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal(EtcdErrorKind.Unauthenticated, (await Assert.ThrowsAsync<EtcdException>(() => etcd.GetAsync("a"))).Kind);
        }

        Assert.InRange(member.CountOf("Authenticate"), 1, 4);
    }
}
