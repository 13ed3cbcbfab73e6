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
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("permission revoked", false)]
    [InlineData("permission only for writing", false)]
    [InlineData("role revoked", true)]
    [InlineData("role deleted", true)]
    public async Task A_watcher_that_loses_its_right_is_canceled_and_then_its_stream_ends(string change, bool endsBoth)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        await using IWatchSession session = node.Get<IWatchService>().Open(alice);
        long app = (await WatchAsync(session, "/app/a")).WatchId;
        long other = (await WatchAsync(session, "/other/a")).WatchId;

        await ChangeAsync(node, root, change);
        await node.PutAsync("/app/a", root);
        await node.PutAsync("/other/a", root);

        (List<WatchResponse> responses, EtcdError end) = await ReadToEndAsync(session);
        Assert.Equal(endsBoth ? [app, other] : [app], responses.Select(response => response.WatchId));
        Assert.All(responses, response => Assert.Equal((true, 0), (response.Canceled, response.Events.Count)));
        Assert.Equal(StatusCode.PermissionDenied, WatchRefusal.CodeOf(responses[0].CancelReason));

        // Clients open a stream again only after Unavailable.
        Assert.Equal(endsBoth ? StatusCode.PermissionDenied : StatusCode.Unavailable, end.Code);
        await using IWatchSession again = node.Get<IWatchService>().Open(alice);
        Assert.Equal(responses[0].CancelReason, (await WatchAsync(again, "/app/a")).CancelReason);
        Assert.Equal(endsBoth, (await WatchAsync(again, "/other/a")).Canceled);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_client_gets_all_cancellations_before_the_end_although_they_do_not_fit_into_its_queue()
    {
        const int Watchers = 300;
        await using AuthNode node = await TokenNode.StartAsync();
        await using IWatchSession session = node.Get<IWatchService>().Open(await node.LoginAsync("alice", "apw"));
        for (int i = 0; i < Watchers; i++)
        {
            await WatchAsync(session, $"/app/{i}");
        }

        await ChangeAsync(node, await node.LoginAsync("root", "rpw"), "role revoked");

        (List<WatchResponse> responses, EtcdError end) = await ReadToEndAsync(session);
        Assert.Equal((Watchers, EtcdErrors.PermissionDenied), (responses.Count(response => response.Canceled), end));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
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
    [Trait(Gate.Trait, Gate.Only)]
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

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("login", true)]
    [InlineData("named token", false)]
    [InlineData("certificate", false)]
    public async Task A_new_password_ends_only_the_streams_of_logins(string credential, bool ends)
    {
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = credential switch
        {
            "login" => await node.LoginAsync("alice", "apw"),
            "named token" => (await node.CreateTokenAsync("alice")).Caller(),
            _ => new CallContext { CertificateUser = "alice" },
        };
        await using IWatchSession session = node.Get<IWatchService>().Open(alice);
        await WatchAsync(session, "/app/a");
        Action requirePassword = await node.Get<ICallerService>().TrackPasswordAsync(alice);
        await ChangeAsync(node, root, "other user added");
        requirePassword();

        await ChangeAsync(node, root, "password changed");
        await node.PutAsync("/app/a", root);

        EtcdError? expected = ends ? EtcdErrors.InvalidAuthToken : null;
        Assert.Equal(expected, await TokenNode.ErrorOfAsync(session.Responses.WaitToReadAsync(Cancellation)).Soon());
        Assert.Equal(expected, (Record.Exception(requirePassword) as EtcdException)?.Error);
        await node.Auth.DisableAsync(new AuthDisableRequest(), root);
        requirePassword();
    }

    [Fact]
    public async Task A_stream_ends_if_its_user_was_made_anew_while_authentication_was_off()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        await using IWatchSession session = node.Get<IWatchService>().Open(await node.LoginAsync("alice", "apw"));
        await WatchAsync(session, "/app/a");

        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        await node.Auth.UserDeleteAsync(new() { Name = "alice" }, CallContext.None);
        await node.AddUserAsync("alice", "other");
        await node.Auth.UserGrantRoleAsync(new() { User = "alice", Role = "alice" }, CallContext.None);
        await node.Auth.EnableAsync(new AuthEnableRequest(), CallContext.None);
        await node.PutAsync("/app/a", await node.LoginAsync("root", "rpw"));

        Assert.Equal(EtcdErrors.InvalidAuthToken, await TokenNode.ErrorOfAsync(session.Responses.WaitToReadAsync(Cancellation)).Soon());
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
        await WatchAsync(session, "/app/a");
        await node.Auth.DisableAsync(new AuthDisableRequest(), await node.LoginAsync("root", "rpw"));
        long outside = (await WatchAsync(session, "/other/a")).WatchId;

        await node.Auth.EnableAsync(new AuthEnableRequest(), CallContext.None);
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.PutAsync("/other/a", root);

        (List<WatchResponse> responses, EtcdError end) = await ReadToEndAsync(session);
        WatchResponse only = Assert.Single(responses);
        Assert.Equal((outside, true, 0, StatusCode.Unavailable), (only.WatchId, only.Canceled, only.Events.Count, end.Code));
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

    private static async Task<(List<WatchResponse> Responses, EtcdError End)> ReadToEndAsync(IWatchSession session)
    {
        List<WatchResponse> responses = [];
        EtcdException end = await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            await foreach (WatchResponse response in session.Responses.ReadAllAsync(Cancellation))
            {
                responses.Add(response);
            }
        }).Soon();
        return (responses, end.Error);
    }

    private static Task<WatchResponse> ReadAsync(IWatchSession session) => session.Responses.ReadAsync(Cancellation).AsTask().Soon();
}
