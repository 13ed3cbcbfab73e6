using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Without a quorum the log accepts no token, so the dashboard signs users in with this member's copy of the users.</summary>
public sealed class PageLoginTests
{
    [Fact]
    public async Task A_page_signs_in_without_a_quorum_and_its_session_becomes_a_full_one()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.EnableAsync();
        node.LoseLeader();
        string token = await SignInAsync(node, "root", "rpw");
        ICallerService callers = node.Get<ICallerService>();
        Assert.True(callers.MayOnlyRead(token));
        Assert.Equal("root", await callers.NameAsync(Page(token)));
        await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("k") }, Page(token));

        // Such a session is valid only for pages.
        Assert.Equal(EtcdErrors.InvalidAuthToken, await RpcMatrixTests.ErrorOfAsync(() => callers.NameAsync(new CallContext { Token = token }).AsTask()));

        node.RegainLeader();
        Assert.False(callers.MayOnlyRead(token));
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, Page(token));
    }

    [Fact]
    public async Task Signing_out_ends_a_session_that_began_without_a_quorum()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        node.LoseLeader();
        string leaving = await SignInAsync(node, "root", "rpw");
        string other = await SignInAsync(node, "root", "rpw");

        await node.Get<ISignOutService>().SignOutAsync(leaving);

        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.GetAsync("k", Page(leaving)));
        Assert.Null(await node.GetAsync("k", Page(other)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("new password")]
    [InlineData("rpw")]
    public async Task A_session_ends_when_this_member_applies_a_new_password(string password)
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.EnableAsync();
        node.LoseLeader();
        string token = await SignInAsync(node, "root", "rpw");
        node.RegainLeader();
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Auth.UserChangePasswordAsync(new AuthUserChangePasswordRequest { Name = "root", Password = password }, root);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await RpcMatrixTests.ErrorOfAsync(() => node.Get<ICallerService>().NameAsync(Page(token)).AsTask()));
        Assert.Equal(EtcdErrors.InvalidAuthToken, await RpcMatrixTests.ErrorOfAsync(() => node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, Page(token)).AsTask()));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Wrong_passwords_are_rejected_and_counted()
    {
        // Failures expire within seconds, so their clock stands still.
        await using AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-auth-").FullName,
            [],
            services => services.AddSingleton(new FailedLogins(new ManualTime(), NullLogger<FailedLogins>.Instance)));
        await node.EnableAsync();
        node.LoseLeader();
        for (int i = 0; i < FailedLogins.MaxFailuresOfUser; i++)
        {
            Assert.Equal(EtcdErrors.AuthFailed, await RpcMatrixTests.ErrorOfAsync(() => SignInAsync(node, "root", "wrong")));
        }

        Assert.Equal(FailedLogins.UserThrottled, await RpcMatrixTests.ErrorOfAsync(() => SignInAsync(node, "root", "rpw")));
    }

    private static CallContext Page(string? token) => new() { Token = token, Peer = "dashboard", AcceptsLocalState = true, IsFromPage = true };

    private static async Task<string> SignInAsync(AuthNode node, string name, string password) =>
        (await node.Auth.AuthenticateAsync(new AuthenticateRequest { Name = name, Password = password }, Page(null)).AsTask().Soon()).Token;
}
