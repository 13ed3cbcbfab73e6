using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Security.AuthNode;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Open watches follow the rights of their user. Alice may read /app/ and /other/.</summary>
public sealed class WatchRightsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("permission revoked", false)]
    [InlineData("permission only for writing", false)]
    [InlineData("role revoked", true)]
    [InlineData("role deleted", true)]
    public async Task A_watcher_that_loses_its_right_is_canceled_like_a_new_one(string change, bool endsBoth)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        await using IWatchSession session = node.Get<IWatchService>().Open(await node.LoginAsync("alice", "apw"));
        long app = (await WatchAsync(session, "/app/a")).WatchId;
        long other = (await WatchAsync(session, "/other/a")).WatchId;

        await ChangeAsync(node, root, change);
        await node.PutAsync("/app/a", root);
        await node.PutAsync("/other/a", root);

        WatchResponse first = await ReadAsync(session), second = await ReadAsync(session);
        Assert.Equal((app, true, 0), (first.WatchId, first.Canceled, first.Events.Count));
        Assert.Equal((other, endsBoth, endsBoth ? 0 : 1), (second.WatchId, second.Canceled, second.Events.Count));
        Assert.Equal(StatusCode.PermissionDenied, WatchRefusal.CodeOf(first.CancelReason));
        Assert.Equal((await WatchAsync(session, "/app/a")).CancelReason, first.CancelReason);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stream_ends_with_its_user_although_the_user_is_made_anew(bool hasCertificate)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = hasCertificate ? new CallContext { CertificateUser = "alice" } : await node.LoginAsync("alice", "apw");
        await using IWatchSession session = node.Get<IWatchService>().Open(alice);
        Assert.False((await WatchAsync(session, "/app/a")).Canceled);

        await node.Auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = "alice" }, root);
        EtcdError? ofNewCall = await node.GetAsync("/app/a", alice);
        Assert.True(node.Get<ICallerService>().IsLockedOut("alice"));
        await node.AddUserAsync("alice", "apw", root);
        await node.Auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "alice", Role = "alice" }, root);
        await node.PutAsync("/app/a", root);

        Assert.NotNull(ofNewCall);
        Assert.Equal(ofNewCall, await TokenNode.ErrorOfAsync(session.Responses.WaitToReadAsync(Cancellation)).Soon());
    }

    [Theory]
    [InlineData("password changed")]
    [InlineData("other user added")]
    [InlineData("other permission revoked")]
    [InlineData("role replaced by root")]
    [InlineData("authentication off and on")]
    public async Task Other_changes_end_nothing(string change)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        await using IWatchSession session = node.Get<IWatchService>().Open(await node.LoginAsync("alice", "apw"));
        await WatchAsync(session, "/app/a");

        await ChangeAsync(node, await node.LoginAsync("root", "rpw"), change);
        await node.PutAsync("/app/a", await node.LoginAsync("root", "rpw"));

        Assert.Single((await ReadAsync(session)).Events);
    }

    [Fact]
    public async Task Turning_authentication_on_ends_the_watches_of_strangers_only()
    {
        await using AuthNode node = await StartAsync();
        await using IWatchSession stranger = node.Get<IWatchService>().Open(CallContext.None);
        await using IWatchSession certified = node.Get<IWatchService>().Open(new CallContext { CertificateUser = "root" });
        await WatchAsync(stranger, "k");
        await WatchAsync(certified, "k");

        await node.EnableAsync();
        await node.PutAsync("k", await node.LoginAsync("root", "rpw"));

        Assert.Equal(EtcdErrors.UserEmpty, await TokenNode.ErrorOfAsync(stranger.Responses.WaitToReadAsync(Cancellation)).Soon());
        Assert.Single((await ReadAsync(certified)).Events);
    }

    [Fact]
    public async Task The_folder_of_a_named_token_also_limits_a_watcher_that_began_while_authentication_was_off()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        await using IWatchSession session = node.Get<IWatchService>().Open((await node.CreateTokenAsync("alice", "/app/")).Caller());
        long inside = (await WatchAsync(session, "/app/a")).WatchId;
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        long outside = (await WatchAsync(session, "/other/a")).WatchId;

        await node.Auth.EnableAsync(new AuthEnableRequest(), CallContext.None);
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.PutAsync("/other/a", root);
        await node.PutAsync("/app/a", root);

        WatchResponse first = await ReadAsync(session), second = await ReadAsync(session);
        Assert.Equal((outside, true, 0), (first.WatchId, first.Canceled, first.Events.Count));
        Assert.Equal((inside, false, 1), (second.WatchId, second.Canceled, second.Events.Count));
    }

    private static async Task ChangeAsync(AuthNode node, CallContext root, string change)
    {
        IAuthService auth = node.Auth;
        switch (change)
        {
            case "permission revoked" or "other permission revoked":
                string folder = change == "permission revoked" ? "/app" : "/other";
                await auth.RoleRevokePermissionAsync(new() { Role = "alice", Key = Bytes(folder + "/"), RangeEnd = Bytes(folder + "0") }, root);
                break;
            case "permission only for writing":
                var write = new Permission { PermType = Permission.Types.Type.Write, Key = Bytes("/app/"), RangeEnd = Bytes("/app0") };
                await auth.RoleGrantPermissionAsync(new() { Name = "alice", Perm = write }, root);
                break;
            case "role revoked":
                await auth.UserRevokeRoleAsync(new() { Name = "alice", Role = "alice" }, root);
                break;
            case "role deleted":
                await auth.RoleDeleteAsync(new() { Role = "alice" }, root);
                break;
            case "role replaced by root":
                await auth.UserGrantRoleAsync(new() { User = "alice", Role = "root" }, root);
                await auth.RoleDeleteAsync(new() { Role = "alice" }, root);
                break;
            case "password changed":
                await auth.UserChangePasswordAsync(new() { Name = "alice", Password = "new" }, root);
                break;
            case "other user added":
                await node.AddUserAsync("bob", "bpw", root);
                break;
            default:
                await auth.DisableAsync(new AuthDisableRequest(), root);
                await auth.EnableAsync(new AuthEnableRequest(), CallContext.None);
                break;
        }
    }

    private static async Task<WatchResponse> WatchAsync(IWatchSession session, string key)
    {
        await session.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes(key) } }, Cancellation);
        return await ReadAsync(session);
    }

    private static Task<WatchResponse> ReadAsync(IWatchSession session) => session.Responses.ReadAsync(Cancellation).AsTask().Soon();
}
