using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Credentials;
using WebEtcd.Node.Services.Members;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;
using static WebEtcd.Node.Tests.Security.TokenNode;

namespace WebEtcd.Node.Tests.Security;

/// <summary>The life of a named token: creation, use, expiry and revocation.</summary>
public sealed class NamedTokenTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_token_and_its_last_use_outlast_a_restart_and_so_does_its_revocation()
    {
        AuthNode node = await StartAsync();
        try
        {
            CreatedToken token = await node.CreateTokenAsync("alice", "/app");
            Assert.Null((await ListAsync(node)).Single().LastUsedAt);
            Assert.Null(await node.GetAsync("/app/a", token.Caller()));
            Assert.Equal("10.0.0.7", (await ListAsync(node)).Single().LastUsedFrom);
            await node.Get<TokenUses>().RecordAsync(Cancellation);

            // Further uses within the hour need no log entry.
            ulong index = node.Runtime.State.Machine.AppliedIndex;
            Assert.Null(await node.GetAsync("/app/a", token.Caller()));
            await node.Get<TokenUses>().RecordAsync(Cancellation);
            Assert.Equal(index, node.Runtime.State.Machine.AppliedIndex);

            node = await node.RestartAsync();
            Assert.NotNull((await ListAsync(node)).Single().LastUsedAt);
            Assert.Null(await node.PutAsync("/app/a", token.Caller()));
            Assert.Equal(EtcdErrors.PermissionDenied, await node.PutAsync("/other/a", token.Caller()));
            await node.RevokeAsync(token);
            Assert.Equal(EtcdErrors.InvalidAuthToken, await node.GetAsync("/app/a", token.Caller()));
            node = await node.RestartAsync();
            Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("/app/a", token.Caller()));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_login_with_a_token_keeps_its_limits_and_name_and_ends_with_it(bool usesJwt)
    {
        string keyFile = Path.GetTempFileName();
        await File.WriteAllBytesAsync(keyFile, RandomNumberGenerator.GetBytes(32), Cancellation);
        await using AuthNode node = await StartAsync(null, usesJwt ? ["--auth-token", $"jwt,sign-method=HS256,priv-key={keyFile}"] : []);
        CallContext person = await node.LoginAsync("alice", "apw");
        File.Delete(keyFile);
        CreatedToken token = await node.CreateTokenAsync("alice", "/app/");
        CallContext session = await node.LoginAsync("alice", token.Secret);

        Assert.Null(await node.PutAsync("/app/a", session));
        ChangeOrigin origin = node.Get<IChangeLogService>().OriginOf(node.Runtime.State.Machine.Kv.CurrentRevision)!;
        Assert.Equal(("alice", "ci"), (origin.User, origin.Token));
        Assert.Equal(EtcdErrors.PermissionDenied, await node.GetAsync("/other/a", session));
        Assert.Equal(EtcdErrors.AuthFailed, await RpcMatrixTests.ErrorOfAsync(() => node.LoginAsync("root", token.Secret)));

        await node.RevokeAsync(token);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.GetAsync("/app/a", session));
        Assert.Equal(EtcdErrors.AuthFailed, await RpcMatrixTests.ErrorOfAsync(() => node.LoginAsync("alice", token.Secret)));

        // Other sessions go on, and their changes name no token.
        Assert.Null(await node.PutAsync("/app/a", person));
        Assert.Empty(node.Get<IChangeLogService>().OriginOf(node.Runtime.State.Machine.Kv.CurrentRevision)!.Token);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("revoked", true)]
    [InlineData("revoked", false)]
    [InlineData("expired", true)]
    [InlineData("expired", false)]
    [InlineData("user deleted", true)]
    public async Task A_running_watch_ends_with_its_token(string cause, bool hasEvent)
    {
        ShiftedTime time = new();
        await using AuthNode node = await StartAsync(time);
        CallContext root = await node.LoginAsync("root", "rpw");
        CreatedToken token = await node.CreateTokenAsync("alice", "/app/", expiresAt: time.GetUtcNow().AddHours(1));
        await using IWatchSession session = node.Get<IWatchService>().Open(token.Caller());
        await session.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = AuthNode.Bytes("/app/a") } }, Cancellation);
        Assert.False((await session.Responses.ReadAsync(Cancellation)).Canceled);
        await node.PutAsync("/app/a", root);
        Assert.Single((await session.Responses.ReadAsync(Cancellation)).Events);

        switch (cause)
        {
            case "revoked":
                await node.RevokeAsync(token);
                break;
            case "expired":
                time.Shift = TimeSpan.FromHours(1);
                break;
            default:
                await node.Auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = "alice" }, root);
                await node.AddUserAsync("alice", "apw", root);
                break;
        }

        if (hasEvent)
        {
            await node.PutAsync("/app/a", root);
        }
        else
        {
            node.Get<NamedTokens>().EndInvalid();
        }

        Assert.Equal(EtcdErrors.InvalidAuthToken, await ErrorOfAsync(session.Responses.WaitToReadAsync(Cancellation)).Soon());
        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("/app/a", token.Caller()));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Only_the_whole_text_is_accepted_and_only_its_hash_is_stored()
    {
        await using AuthNode node = await StartAsync();
        CreatedToken token = await node.CreateTokenAsync("alice");
        foreach (string wrong in new[] { token.Secret[..^1], token.Secret[..^1] + (token.Secret[^1] == '0' ? '1' : '0'), token.Token.Id })
        {
            Assert.Equal(EtcdErrors.InvalidAuthToken, await node.GetAsync("/app/a", new CallContext { Token = wrong }));
        }

        using IDiskFile file = new SimulatedDisk().Open("/backup", DiskOpenMode.CreateNew);
        await foreach (SnapshotResponse part in node.Get<BackupStream>().ReadAsync(Cancellation))
        {
            Assert.DoesNotContain(token.Secret[^20..], part.Blob.ToStringUtf8(), StringComparison.Ordinal);
            file.Write(file.Length, part.Blob.Span);
        }

        NamedTokenRow saved = Assert.Single(new BackupReader(file).Tables().Auth.Tokens);
        Assert.Equal(ByteString.CopyFrom(SHA256.HashData(AuthNode.Bytes(token.Secret).Span)), saved.Hash);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Users_manage_only_their_own_tokens()
    {
        await using AuthNode node = await StartAsync();
        ICredentialService credentials = node.Credentials();
        CallContext alice = await node.LoginAsync("alice", "apw");
        CreatedToken ofRoot = await node.CreateTokenAsync("root");
        CreatedToken own = await credentials.CreateTokenAsync(new NewToken("ci"), alice);

        Assert.Equal(["alice"], (await credentials.ListTokensAsync(alice)).Select(token => token.User));
        Assert.Equal(["alice", "root"], (await ListAsync(node)).Select(token => token.User));
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorOfAsync(credentials.CreateTokenAsync(new NewToken("x") { User = "root" }, alice)));
        Assert.Equal(CredentialErrors.TokenNotFound, await ErrorOfAsync(credentials.RevokeTokenAsync(new(ofRoot.Token.Id), alice)));
        Assert.Equal(CredentialErrors.TokenNameTaken, await ErrorOfAsync(credentials.CreateTokenAsync(new NewToken(" ci "), alice)));
        Assert.Equal(EtcdErrors.UserEmpty, await ErrorOfAsync(credentials.ListTokensAsync(CallContext.None)));
        Assert.Equal(EtcdErrors.UserNotFound, await RpcMatrixTests.ErrorOfAsync(() => node.CreateTokenAsync("nobody")));
        Assert.Null(await ErrorOfAsync(credentials.RevokeTokenAsync(new(own.Token.Id), alice)));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_token_creates_no_token_even_after_a_login_with_it()
    {
        await using AuthNode node = await StartAsync();
        CreatedToken token = await node.CreateTokenAsync("root");
        foreach (CallContext caller in new[] { token.Caller(), await node.LoginAsync("root", token.Secret) })
        {
            Assert.Equal(CredentialErrors.CreatedByToken, await ErrorOfAsync(node.Credentials().CreateTokenAsync(new NewToken("child"), caller)));
        }

        Assert.Null(await ErrorOfAsync(node.Credentials().RevokeTokenAsync(new(token.Token.Id), token.Caller())));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_member_that_cannot_learn_of_revocations_gives_a_token_its_status_but_no_keys()
    {
        ShiftedTime time = new();
        await using AuthNode node = await StartAsync(time);
        CallContext person = await node.LoginAsync("root", "rpw");
        CallContext script = (await node.CreateTokenAsync("root")).Caller();
        var local = new RangeRequest { Key = AuthNode.Bytes("/app/a"), Serializable = true };
        Assert.Null(await ErrorOfAsync(node.Keys.RangeAsync(local, script)));

        EtcdError noQuorum = EtcdErrors.NoLeader;
        node.Runtime.Consensus.Reads.Close(noQuorum);
        time.Shift = TimeSpan.FromSeconds(1);

        Assert.Equal(noQuorum, await ErrorOfAsync(node.Keys.RangeAsync(local, script)));
        Assert.Equal(noQuorum, await ErrorOfAsync(node.Get<INodeSettingsService>().ReadAsync(script)));
        await using IWatchSession session = node.Get<IWatchService>().Open(script);
        var watch = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = local.Key, StartRevision = 1 } };
        Assert.Equal(noQuorum, await RpcMatrixTests.ErrorOfAsync(() => session.SendAsync(watch, Cancellation).AsTask()));
        Assert.Equal("root", await node.Get<ICallerService>().NameAsync(script));
        Assert.Null(await ErrorOfAsync(node.Keys.RangeAsync(local, person)));
    }

    [Fact]
    public async Task A_user_without_a_password_gets_none_by_a_token_or_a_certificate()
    {
        await using AuthNode node = await StartAsync();
        var user = new AuthUserAddRequest { Name = "robot", Options = new UserAddOptions { NoPassword = true } };
        await node.Auth.UserAddAsync(user, await node.LoginAsync("root", "rpw"));
        CreatedToken token = await node.CreateTokenAsync("robot");
        foreach (CallContext caller in new[] { token.Caller(), new CallContext { CertificateUser = "robot" } })
        {
            foreach (string current in new[] { "", token.Secret })
            {
                EtcdError? error = await ErrorOfAsync(node.Credentials().ChangeOwnPasswordAsync(new PasswordChange(current, "new"), caller));
                Assert.Equal(CredentialErrors.WrongCurrentPassword, error);
            }
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Users_change_their_own_password_with_the_current_one()
    {
        await using AuthNode node = await StartAsync();
        CallContext alice = await node.LoginAsync("alice", "apw");
        CreatedToken token = await node.CreateTokenAsync("alice");
        Task<EtcdError?> ChangeAsync(string current, string next) =>
            ErrorOfAsync(node.Credentials().ChangeOwnPasswordAsync(new PasswordChange(current, next), alice));

        Assert.Equal(CredentialErrors.WrongCurrentPassword, await ChangeAsync("wrong", "new"));
        Assert.Equal(CredentialErrors.WrongCurrentPassword, await ChangeAsync(token.Secret, "new"));
        Assert.Equal(StatusCode.InvalidArgument, (await ChangeAsync("apw", ""))?.Code);
        Assert.Equal(StatusCode.InvalidArgument, (await ChangeAsync("apw", new string('é', 37)))?.Code);
        Assert.Null(await ChangeAsync("apw", "new"));

        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.GetAsync("/app/a", alice));
        Assert.Equal(EtcdErrors.AuthFailed, await RpcMatrixTests.ErrorOfAsync(() => node.LoginAsync("alice", "apw")));
        Assert.Null(await node.GetAsync("/app/a", await node.LoginAsync("alice", "new")));
        Assert.Null(await node.GetAsync("/app/a", token.Caller()));
    }

    private static async Task<IReadOnlyList<NamedToken>> ListAsync(AuthNode node) =>
        await node.Credentials().ListTokensAsync(await node.LoginAsync("root", "rpw"));
}
