using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Security.Endings;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>A JWT that this cluster has issued ends with the password of its user.</summary>
public sealed class JwtPasswordTests : IDisposable
{
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly string _keyFile = Path.GetTempFileName();

    public JwtPasswordTests() => File.WriteAllBytes(_keyFile, _key);

    private string Flag => $"--auth-token=jwt,sign-method=HS256,priv-key={_keyFile},ttl=1h";

    public void Dispose() => File.Delete(_keyFile);

    [Fact]
    public async Task The_old_token_of_root_can_do_nothing_after_a_new_password()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, Flag);
        CallContext old = await node.LoginAsync("root", "rpw");
        var page = new CallContext { Token = old.Token, IsFromPage = true, AcceptsLocalState = true };

        // Other changes of users end nothing.
        await node.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "new" }, old);
        await node.AddUserAsync("bob", "bpw", old);
        await node.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "second" }, old);

        EtcdError?[] errors =
        [
            await node.GetAsync("k", old),
            await node.PutAsync("k", old),
            await RpcMatrixTests.ErrorOfAsync(() => node.Get<IMaintenanceService>().SnapshotAsync(new(), old).ToListAsync().AsTask()),
            await TokenNode.ErrorOfAsync(node.Leases.GrantAsync(new() { TTL = 60 }, old)),
            await TokenNode.ErrorOfAsync(node.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "third" }, old)),
            await TokenNode.ErrorOfAsync(node.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "third" }, page)),
            await TokenNode.ErrorOfAsync(node.Get<ICallerService>().NameAsync(page)),
        ];

        Assert.All(errors, error => Assert.Equal(EtcdErrors.InvalidAuthToken, error));
        Assert.Equal(StatusCodes.Status401Unauthorized, await ConnectToHubAsync(node, old));
        Assert.Null(await node.PutAsync("k", await node.LoginAsync("root", "second")));
    }

    [Fact]
    public async Task A_token_ends_with_its_user_and_does_not_return_with_the_same_name_and_password()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, Flag);
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");

        await node.Auth.UserDeleteAsync(new() { Name = "alice" }, root);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await CheckAsync(node, alice));
        await node.AddUserAsync("alice", "apw", root);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await CheckAsync(node, alice));
    }

    [Fact]
    public async Task A_token_without_the_claim_is_only_outdated()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, Flag);
        CallContext foreign = SignForRoot(RevisionOf(node), claim: "");

        await node.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "second" }, foreign);

        await node.AddUserAsync("bob", "bpw", foreign);
        Assert.Equal(EtcdErrors.AuthOldRevision, await node.GetAsync("k", foreign));
    }

    /// <summary>A token from before a restore looks like this one: its revision is higher, and its password was never applied.</summary>
    [Fact]
    public async Task Only_a_token_that_differs_and_is_ahead_needs_a_leader()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, Flag);
        CallContext valid = await node.LoginAsync("root", "rpw");
        CallContext ahead = SignForRoot(RevisionOf(node) + 1);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await CheckAsync(node, ahead));

        // From now on, each wait for the leader fails with this error.
        node.Runtime.Consensus.Reads.Close(EtcdErrors.Timeout);

        Assert.Equal(StatusCode.Unavailable, (await CheckAsync(node, ahead))?.Code);
        Assert.Equal(StatusCodes.Status503ServiceUnavailable, await ConnectToHubAsync(node, ahead));
        Assert.Equal(EtcdErrors.InvalidAuthToken, await CheckAsync(node, SignForRoot(RevisionOf(node))));
        Assert.Null(await CheckAsync(node, SignForRoot(RevisionOf(node) + 1, claim: "")));
        Assert.Null(await CheckAsync(node, valid));
    }

    [Fact]
    public async Task A_sign_in_does_not_continue_a_session_from_before_a_restore()
    {
        await using AuthNode node = await TokenNode.StartAsync(null, Flag);
        CallContext fresh = await node.LoginAsync("root", "rpw");

        string kept = await node.Get<ISignOutService>().ReplaceAsync(SignForRoot(RevisionOf(node) + 1).Token!, fresh.Token!);

        Assert.Null(await CheckAsync(node, new CallContext { Token = kept }));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_lagging_member_catches_up_for_the_token_of_a_new_password()
    {
        await using AuthCluster cluster = await AuthCluster.StartAsync(Flag);
        (AuthNode leader, AuthNode follower) = (cluster.Leader, cluster.Followers[0]);
        await leader.EnableAsync();
        CallContext old = await leader.LoginAsync("root", "rpw");
        await cluster.CatchUpAsync();

        Task<EtcdError?> check;
        using (var pause = new ApplyPause(follower))
        {
            await leader.AddUserAsync("bob", "bpw", old);
            await pause.Reached;
            await leader.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "second" }, old);
            check = CheckAsync(follower, await leader.LoginAsync("root", "second"));
        }

        Assert.Null(await check.Soon());
        Assert.Equal(EtcdErrors.InvalidAuthToken, await CheckAsync(follower, old));
    }

    private static ulong RevisionOf(AuthNode node) => node.Runtime.State.Machine.Auth.State.Revision;

    private static Task<EtcdError?> CheckAsync(AuthNode node, CallContext caller) =>
        TokenNode.ErrorOfAsync(node.Get<Authorizer>().RequireUserAsync(caller));

    private static async Task<int> ConnectToHubAsync(AuthNode node, CallContext caller)
    {
        var http = new DefaultHttpContext { RequestServices = node.Get<IServiceProvider>() };
        http.Request.Headers.Authorization = $"Bearer {caller.Token}";
        await HubAccess.RunAsync(http, static _ => Task.CompletedTask);
        return http.Response.StatusCode;
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    private CallContext SignForRoot(ulong revision, string claim = ",\"webetcd_password\":\"other\"")
    {
        string signed = Encode("""{"alg":"HS256"}""") + "." + Encode($$"""{"username":"root","revision":{{revision}}{{claim}}}""");
        return new CallContext { Token = signed + "." + Base64Url.EncodeToString(HMACSHA256.HashData(_key, Encoding.ASCII.GetBytes(signed))) };
    }
}
