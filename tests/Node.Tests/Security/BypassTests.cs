using System.Text;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Lease;
using Kind = WebEtcd.Shared.Protos.Permission.Types.Type;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Ways to bypass permission checks that etcd once had, and similar ones.</summary>
public sealed class BypassTests
{
    [Fact]
    public async Task A_lease_with_keys_of_other_users_can_be_neither_used_nor_revoked()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 1000 }, root);
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("secret"), Lease = 7 }, root);
        await DeniedAsync(() => node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("own"), Lease = 7 }, alice).AsTask());
        await DeniedAsync(() => node.Keys.TxnAsync(
            new TxnRequest { Failure = { new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes("own"), Lease = 7 } } } }, alice).AsTask());
        await DeniedAsync(() => node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = 7 }, alice).AsTask());
        await DeniedAsync(() => node.Leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = 7 }, alice).AsTask());
        await DeniedAsync(() => node.Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 7, Keys = true }, alice).AsTask());
        await DeniedAsync(() => node.Leases.ListAsync(new LeaseQuery(null, 1), alice).AsTask());
        await DeniedAsync(() => node.Leases.LeasesAsync(new LeaseLeasesRequest(), alice).AsTask());
        Assert.Equal(1000, (await node.Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 7 }, alice)).GrantedTTL);
        await node.Leases.RevokeAsync(new LeaseRevokeRequest { ID = 7 }, root);
    }

    [Fact]
    public async Task A_watch_needs_permission_for_its_whole_range()
    {
        await using AuthNode node = await StartAsync();
        CallContext alice = await node.LoginAsync("alice", "apw");
        await using IWatchSession session = node.Get<IWatchService>().Open(alice);
        foreach ((string key, string end) in new[] { ("own", "\0"), ("", "\0"), ("", "own"), ("own", "p"), ("", "") })
        {
            await session.SendAsync(
                new WatchRequest { CreateRequest = new WatchCreateRequest { Key = AuthNode.Bytes(key), RangeEnd = AuthNode.Bytes(end) } }, CancellationToken.None);
            WatchResponse response = await session.Responses.ReadAsync(CancellationToken.None);
            Assert.True(response.Canceled);
            Assert.Equal(-1, response.WatchId);
            Assert.Equal("rpc error: code = PermissionDenied desc = etcdserver: permission denied", response.CancelReason);
        }
    }

    [Fact]
    public async Task Changing_a_password_deleting_the_user_and_disabling_authentication_end_tokens()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        await node.Auth.UserChangePasswordAsync(new AuthUserChangePasswordRequest { Name = "alice", Password = "new" }, root);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await GetOwnAsync(node, alice));
        Assert.Equal(EtcdErrors.AuthFailed, await LoginErrorAsync(node, "alice", "apw"));

        alice = await node.LoginAsync("alice", "new");
        await node.Auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = "alice" }, root);
        await node.AddUserAsync("alice", "apw", root);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await GetOwnAsync(node, alice));

        await node.Auth.DisableAsync(new AuthDisableRequest(), root);
        await node.Auth.EnableAsync(new AuthEnableRequest(), CallContext.None);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await GetOwnAsync(node, root));
    }

    [Fact]
    public async Task Users_survive_a_restart_but_tokens_do_not()
    {
        AuthNode node = await StartAsync();
        CallContext alice = await node.LoginAsync("alice", "apw");
        Assert.Null(await GetOwnAsync(node, alice));
        node = await node.RestartAsync();
        try
        {
            Assert.Equal(EtcdErrors.InvalidAuthToken, await GetOwnAsync(node, alice));
            Assert.Null(await GetOwnAsync(node, await node.LoginAsync("alice", "apw")));
            Assert.Equal(EtcdErrors.UserEmpty, await GetOwnAsync(node, CallContext.None));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_permission_ends_before_its_revocation_is_acknowledged()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        Assert.Null(await GetOwnAsync(node, alice));
        await node.Auth.RoleRevokePermissionAsync(new AuthRoleRevokePermissionRequest { Role = "alice", Key = AuthNode.Bytes("own") }, root);
        Assert.Equal(EtcdErrors.PermissionDenied, await GetOwnAsync(node, alice));
        Assert.Equal(EtcdErrors.InvalidAuthManagement, await RpcMatrixTests.ErrorOfAsync(() => node.Auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = "root" }, root).AsTask()));
        Assert.Equal(EtcdErrors.InvalidAuthManagement, await RpcMatrixTests.ErrorOfAsync(
            () => node.Auth.UserRevokeRoleAsync(new AuthUserRevokeRoleRequest { Name = "root", Role = "root" }, root).AsTask()));
    }

    [Fact]
    public async Task Passwords_and_tokens_are_not_in_the_data_directory()
    {
        const string Password = "correct-horse-battery";
        string directory = Directory.CreateTempSubdirectory("webetcd-auth-").FullName;
        string token;
        await using (AuthNode node = await AuthNode.StartAsync(directory, []))
        {
            await node.AddUserAsync("alice", "first-" + Password);
            await node.EnableAsync();
            CallContext root = await node.LoginAsync("root", "rpw");
            await node.Auth.UserChangePasswordAsync(new AuthUserChangePasswordRequest { Name = "alice", Password = Password }, root);
            token = (await node.LoginAsync("alice", Password)).Token!;
            foreach (string file in Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Where(static file => Path.GetFileName(file) != "LOCK"))
            {
                byte[] bytes = await ReadSharedAsync(file);
                Assert.False(bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Password)) >= 0, file);
                Assert.False(bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(token.Split('.')[0])) >= 0, file);
            }
        }
    }

    [Fact]
    public async Task Failed_logins_do_not_reveal_whether_a_user_exists()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Auth.UserAddAsync(new AuthUserAddRequest { Name = "machine", Options = new UserAddOptions { NoPassword = true } }, root);
        Assert.Equal(EtcdErrors.AuthFailed, await LoginErrorAsync(node, "alice", "wrong"));
        Assert.Equal(EtcdErrors.AuthFailed, await LoginErrorAsync(node, "unknown", "wrong"));
        Assert.Equal(EtcdErrors.AuthFailed, await LoginErrorAsync(node, "machine", ""));
        Assert.Equal(EtcdErrors.AuthFailed, await LoginErrorAsync(node, "", ""));
    }

    public static TheoryData<string> KeyBrowserMethods() => [.. typeof(IKeyBrowserService).GetMethods().Select(method => method.Name)];

    [Theory]
    [MemberData(nameof(KeyBrowserMethods))]
    public async Task The_key_browser_checks_permissions(string method)
    {
        await using AuthNode node = await StartAsync();
        CallContext alice = await node.LoginAsync("alice", "apw");
        IKeyBrowserService browser = node.Get<IKeyBrowserService>();
        Task<EtcdError?> ErrorOfAsync(string name, CallContext caller) =>
            RpcMatrixTests.ErrorOfAsync(() => BrowseAsync(browser, method, Encoding.UTF8.GetBytes(name), caller));

        // A search refuses no prefix: it leaves out the keys of others (KeySearchTests).
        Assert.Equal(method == nameof(browser.FindAsync) ? null : EtcdErrors.PermissionDenied, await ErrorOfAsync("other/", alice));
        Assert.Equal(EtcdErrors.UserEmpty, await ErrorOfAsync("folder/", CallContext.None));
        Assert.Equal(EtcdErrors.UserEmpty, await ErrorOfAsync("", CallContext.None));
        Assert.Null(await ErrorOfAsync("folder/", alice));
        Assert.Null(await ErrorOfAsync("folder/sub/", alice));
    }

    /// <param name="name">The key or the prefix.</param>
    private static Task BrowseAsync(IKeyBrowserService browser, string method, byte[] name, CallContext caller) => method switch
    {
        nameof(browser.ListFolderAsync) => browser.ListFolderAsync(new FolderQuery(name, (byte)'/', default, null, 10), caller).AsTask(),
        nameof(browser.ListRevisionsAsync) => browser.ListRevisionsAsync(new KeyRevisionsQuery(name, 0, 10), caller).AsTask(),
        nameof(browser.CompareAsync) => browser.CompareAsync(new RevisionDiffQuery(name, 1, 0, null, 10), caller).AsTask(),
        nameof(browser.MeasureSpaceAsync) => browser.MeasureSpaceAsync(new SpaceQuery(name, (byte)'/', null), caller).AsTask(),
        nameof(browser.PreviewAsync) => browser.PreviewAsync(new PreviewQuery([name], 10), caller).AsTask(),
        nameof(browser.FindAsync) => browser.FindAsync(new FindQuery(name, "text", 10), caller).ToListAsync().AsTask(),
        _ => throw new NotSupportedException($"{method} has no test of its permissions. Add its call here."),
    };

    [Fact]
    public async Task The_list_of_locks_respects_the_callers_permissions()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        IQueueBrowserService board = node.Get<IQueueBrowserService>();
        async Task<QueuePage> List(CallContext caller) => await board.ListAsync(new QueueQuery(default, null, 10, 10), caller);
        foreach ((string name, long lease) in new[] { ("folder/lock", 1L), ("hidden", 2L), ("folder/other", 3L) })
        {
            await node.Leases.GrantAsync(new LeaseGrantRequest { ID = lease, TTL = 1000 }, root);
            await node.Get<ILockService>().LockAsync(new LockRequest { Name = AuthNode.Bytes(name), Lease = lease }, root);
        }

        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("not/hers"), Lease = 3 }, root);
        Assert.Equal(EtcdErrors.UserEmpty, await RpcMatrixTests.ErrorOfAsync(() => List(CallContext.None)));
        QueuePage all = await List(root);
        Assert.Equal("folder/lock True, folder/other True, hidden True", Text(all));
        Assert.True(all.SeesAll);
        QueuePage hers = await List(alice);
        Assert.Equal("folder/lock True, folder/other False", Text(hers));
        Assert.False(hers.SeesAll);
    }

    private static string Text(QueuePage page) => string.Join(", ", page.Queues.Select(queue => $"{Encoding.UTF8.GetString(queue.Name)} {queue.MayRelease}"));

    [Fact]
    public async Task An_abandoned_lease_expires_with_authentication()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 9, TTL = 1000 }, root);
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("leased"), Lease = 9 }, root);
        await node.ExpireLeasesAsync();
        Assert.Empty((await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("leased") }, root)).Kvs);
    }

    [Fact]
    public async Task A_denied_renewal_does_not_count()
    {
        await using AuthNode node = await StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        CallContext alice = await node.LoginAsync("alice", "apw");
        await node.Leases.GrantAsync(new LeaseGrantRequest { ID = 9, TTL = 1000 }, root);
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("leased"), Lease = 9 }, root);

        // A new leader gives the lease the remaining time of its checkpoint.
        Lessor leases = node.Runtime.State.Machine.Leases;
        leases.Checkpoint(9, 500);
        leases.Promote(0, node.Runtime.Clock.NowMs);
        await DeniedAsync(() => node.Leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = 9 }, alice).AsTask());
        Assert.InRange((await node.Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 9 }, root)).TTL, 1, 500);

        await node.Leases.KeepAliveAsync(new LeaseKeepAliveRequest { ID = 9 }, root);
        Assert.InRange((await node.Leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 9 }, root)).TTL, 501, 1000);
    }

    [Fact]
    public async Task Asking_for_the_role_root_refuses_a_caller_who_is_no_user()
    {
        await using AuthNode node = await StartAsync();
        ICallerService callers = node.Get<ICallerService>();
        Assert.Equal(EtcdErrors.UserEmpty, await RpcMatrixTests.ErrorOfAsync(() => callers.IsRootAsync(CallContext.None).AsTask()));
        await DeniedAsync(() => callers.IsRootAsync(new CallContext { CertificateUser = "unknown" }).AsTask());
        Assert.False(await callers.IsRootAsync(await node.LoginAsync("alice", "apw")));
        Assert.True(await callers.IsRootAsync(await node.LoginAsync("root", "rpw")));
    }

    private static async Task<AuthNode> StartAsync()
    {
        AuthNode node = await AuthNode.StartAsync();
        await node.AddUserAsync("alice", "apw");
        await node.GrantAsync("alice", (Kind.Readwrite, "own", ""), (Kind.Readwrite, "folder/", "folder0"));
        await node.EnableAsync();
        return node;
    }

    private static async Task DeniedAsync(Func<Task> call) => Assert.Equal(EtcdErrors.PermissionDenied, await RpcMatrixTests.ErrorOfAsync(call));

    private static Task<EtcdError?> GetOwnAsync(AuthNode node, CallContext caller) =>
        RpcMatrixTests.ErrorOfAsync(() => node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("own") }, caller).AsTask());

    private static Task<EtcdError?> LoginErrorAsync(AuthNode node, string name, string password) =>
        RpcMatrixTests.ErrorOfAsync(() => node.Auth.AuthenticateAsync(new AuthenticateRequest { Name = name, Password = password }, CallContext.None).AsTask());

    private static async Task<byte[]> ReadSharedAsync(string file)
    {
        await using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var memory = new MemoryStream();
        await stream.CopyToAsync(memory);
        return memory.ToArray();
    }
}
