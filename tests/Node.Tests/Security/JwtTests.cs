using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Cli;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Tests.Security;

public sealed class JwtTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-jwt-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("RS256")]
    [InlineData("RS512")]
    [InlineData("PS256")]
    [InlineData("ES256")]
    [InlineData("ES384")]
    [InlineData("ES512")]
    [InlineData("HS256")]
    [InlineData("HS512")]
    public async Task Only_a_member_with_the_key_accepts_a_token(string method)
    {
        JwtTokens tokens = Open(OptionsOf(method, "one"));
        string token = tokens.Finish(tokens.Begin(), "5", "alice", 3, []);
        Assert.Equal(new AuthIdentity("alice", 3), await ReadAsync(tokens, token));
        Assert.Null(await ReadAsync(Open(OptionsOf(method, "two")), token));
        string[] parts = token.Split('.');
        Assert.Null(await ReadAsync(tokens, $"{parts[0]}.{Encode("""{"username":"root","revision":3,"exp":99999999999}""")}.{parts[2]}"));
        Assert.Null(await ReadAsync(tokens, $"{parts[0]}.{parts[1]}."));
        Assert.Null(await ReadAsync(tokens, $"{Encode("""{"alg":"none","typ":"JWT"}""")}.{parts[1]}."));
        Assert.Null(await ReadAsync(tokens, "not.a.token!"));
    }

    [Fact]
    public async Task Only_the_configured_algorithm_is_accepted()
    {
        TokenOptions options = OptionsOf("HS256", "one");
        JwtTokens tokens = Open(options);
        byte[] secret = File.ReadAllBytes(options.PrivateKeyFile!);
        string Sign(string header, string claims)
        {
            string signed = Encode(header) + "." + Encode(claims);
            return signed + "." + Base64Url.EncodeToString(HMACSHA256.HashData(secret, Encoding.ASCII.GetBytes(signed)));
        }

        const string Good = """{"alg":"HS256","typ":"JWT"}""";
        Assert.NotNull(await ReadAsync(tokens, Sign(Good, """{"username":"a","revision":1,"exp":99999999999}""")));
        Assert.Null(await ReadAsync(tokens, Sign("""{"alg":"RS256"}""", """{"username":"a","revision":1,"exp":99999999999}""")));
    }

    [Theory]
    [InlineData("jwt")]
    [InlineData("jwt,sign-method=none,priv-key=x")]
    [InlineData("jwt,sign-method=RS256")]
    [InlineData("jwt,sign-method=HS256,pub-key=x")]
    [InlineData("jwt,sign-method=RS256,priv-key=x,color=red")]
    [InlineData("jwt,sign-method=RS256,priv-key=x,ttl=soon")]
    [InlineData("other")]
    public void Invalid_options_are_rejected_at_startup(string text) => Assert.Throws<FlagFormatException>(() => TokenOptions.Parse(text));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_key_for_another_algorithm_is_rejected_at_startup()
    {
        TokenOptions rsa = OptionsOf("RS256", "one");
        Assert.Throws<IOException>(() => JwtKey.Load(TokenOptions.Parse($"jwt,sign-method=ES256,priv-key={rsa.PrivateKeyFile}")));
        Assert.Throws<IOException>(() => JwtKey.Load(TokenOptions.Parse($"jwt,sign-method=ES384,priv-key={OptionsOf("ES256", "one").PrivateKeyFile}")));
        Assert.Throws<FileNotFoundException>(() => JwtKey.Load(TokenOptions.Parse($"jwt,sign-method=RS256,priv-key={_directory.FullName}/missing")));
    }

    [Fact]
    public async Task A_change_of_users_makes_tokens_outdated()
    {
        TokenOptions options = OptionsOf("ES256", "one");
        await using AuthNode node = await AuthNode.StartAsync("--auth-token", $"jwt,sign-method=ES256,priv-key={options.PrivateKeyFile},pub-key={options.PublicKeyFile}");
        await node.AddUserAsync("alice", "apw");
        await node.GrantAsync("alice", (Permission.Types.Type.Readwrite, "own", ""));
        await node.EnableAsync();
        CallContext alice = await node.LoginAsync("alice", "apw");
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("own") }, alice);
        await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("own") }, alice);
        await node.AddUserAsync("bob", "bpw", await node.LoginAsync("root", "rpw"));
        Assert.Equal(EtcdErrors.AuthOldRevision, await RpcMatrixTests.ErrorOfAsync(() => node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("own") }, alice).AsTask()));
        Assert.Equal(EtcdErrors.AuthOldRevision, await RpcMatrixTests.ErrorOfAsync(() => node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("own") }, alice).AsTask()));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("root", "rpw")]
    [InlineData("alice", "apw")]
    public async Task Only_root_keeps_its_leases_with_an_outdated_token(string user, string password)
    {
        await using AuthNode node = await StartNodeAsync();
        CallContext caller = await node.LoginAsync(user, password);
        await node.Leases.GrantAsync(new() { ID = 7, TTL = 600 }, caller);
        Assert.Null(await node.PutAsync("/app/a", caller, lease: 7));

        await node.AddUserAsync("bob", "bpw", await node.LoginAsync("root", "rpw"));

        // Applying still refuses an old revision, as earlier releases do.
        var entry = new InternalRaftRequest { LeaseRevoke = new() { ID = 7 } };
        Assert.Equal(EtcdErrors.AuthOldRevision, node.Runtime.State.Machine.CheckChangePermissions(entry, new AuthIdentity(user, 1)));
        EtcdError? expected = user == "root" ? null : EtcdErrors.AuthOldRevision;
        Assert.Equal(EtcdErrors.AuthOldRevision, await node.PutAsync("/app/b", caller, lease: 7));
        Assert.Equal(expected, await TokenNode.ErrorOfAsync(node.Leases.KeepAliveAsync(new() { ID = 7 }, caller)));
        Assert.Equal(expected, await TokenNode.ErrorOfAsync(node.Leases.TimeToLiveAsync(new() { ID = 7, Keys = true }, caller)));
        Assert.Equal(expected, await TokenNode.ErrorOfAsync(node.Leases.RevokeAsync(new() { ID = 7 }, caller)));
    }

    [Fact]
    public async Task An_outdated_token_is_no_session_of_a_page_and_can_be_signed_out()
    {
        await using AuthNode node = await StartNodeAsync();
        ICallerService callers = node.Get<ICallerService>();
        CallContext root = await node.LoginAsync("root", "rpw");
        var page = new CallContext { Token = root.Token, IsFromPage = true };
        Assert.Equal("root", await callers.NameAsync(page));

        await node.AddUserAsync("bob", "bpw", root);
        Assert.Equal(EtcdErrors.AuthOldRevision, await TokenNode.ErrorOfAsync(callers.NameAsync(page)));
        Assert.Equal("root", await callers.NameAsync(root));

        await node.Get<ISignOutService>().SignOutAsync(root.Token!);
        Assert.Equal(EtcdErrors.InvalidAuthToken, await TokenNode.ErrorOfAsync(callers.NameAsync(root)));
    }

    [Fact]
    public async Task A_sign_out_is_kept_for_the_whole_life_of_a_token()
    {
        var time = new ManualTime();
        string kind = $"jwt,sign-method=HS256,priv-key={OptionsOf("HS256", "one").PrivateKeyFile},ttl=168h";
        await using AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-jwt-").FullName, ["--auth-token", kind], services => services.AddSingleton(new SignOutList(time)));
        await node.EnableAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Get<ISignOutService>().SignOutAsync(root.Token!);

        time.Advance(TimeSpan.FromDays(6));
        node.Get<SignOutList>().RemoveExpired();
        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("k", root));
        time.Advance(TimeSpan.FromDays(3));
        node.Get<SignOutList>().RemoveExpired();
        Assert.False(node.Get<SignOutList>().HasRows);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Each_token_of_a_renewed_login_signs_out_all_of_them(int leaving)
    {
        await using AuthNode node = await StartNodeAsync();
        ISignOutService signOuts = node.Get<ISignOutService>();
        CallContext other = await node.LoginAsync("root", "rpw");
        List<string> tokens = [(await node.LoginAsync("root", "rpw")).Token!];
        for (int i = 0; i < 2; i++)
        {
            tokens.Add(await signOuts.ReplaceAsync(tokens[^1], (await node.LoginAsync("root", "rpw")).Token!));
            Assert.Null(await node.PutAsync("k", new CallContext { Token = tokens[^1] }));
        }

        // A tab with the first token fails over, and so does one of another login.
        string moved = (await node.LoginAsync("root", "rpw")).Token!;
        tokens.Add(await signOuts.ReplaceAsync(tokens[^1], tokens[0]));
        tokens.Add(await signOuts.ReplaceAsync(tokens[^1], moved));
        Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("k", new CallContext { Token = moved }));
        Assert.Null(await node.PutAsync("k", new CallContext { Token = tokens[0] }));

        Assert.DoesNotContain(tokens, signOuts.IsSignedOut);
        await signOuts.SignOutAsync(tokens[leaving]);
        foreach (string token in tokens)
        {
            Assert.Equal(EtcdErrors.InvalidAuthToken, await node.PutAsync("k", new CallContext { Token = token }));
        }

        Assert.False(signOuts.IsSignedOut(other.Token!));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_sign_in_ends_all_tokens_of_an_outdated_login_which_does_not_look_signed_out()
    {
        await using AuthNode node = await StartNodeAsync();
        ISignOutService signOuts = node.Get<ISignOutService>();
        string first = (await node.LoginAsync("root", "rpw")).Token!;
        string renewed = await signOuts.ReplaceAsync(first, (await node.LoginAsync("root", "rpw")).Token!);

        // This outdates both tokens, with which root still manages users.
        await node.AddUserAsync("ann", "pw", new CallContext { Token = first });
        await node.AddUserAsync("bob", "pw", new CallContext { Token = renewed });
        CallContext fresh = await node.LoginAsync("root", "rpw");
        Assert.Equal(fresh.Token, await signOuts.ReplaceAsync(renewed, fresh.Token!));

        Assert.Null(await node.PutAsync("k", fresh));
        foreach (string token in (string[])[first, renewed])
        {
            EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => node.AddUserAsync("eve", "pw", new CallContext { Token = token }));
            Assert.Equal((EtcdErrors.InvalidAuthToken, false), (refusal.Error, signOuts.IsSignedOut(token)));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewed_token_lasts_as_long_as_the_newer_one(bool isPreviousNewer)
    {
        var time = new ManualTime();
        TokenOptions options = OptionsOf("HS256", "one");
        JwtTokens tokens = new(options, JwtKey.Load(options), time);
        string older = tokens.Finish(tokens.Begin(), "5", "alice", 3, []);
        time.Advance(options.TimeToLive - TimeSpan.FromSeconds(5));
        string newer = tokens.Finish(tokens.Begin(), "6", "alice", 3, []);
        string renewed = (isPreviousNewer ? tokens.Renew(newer, older) : tokens.Renew(older, newer))!;

        time.Advance(options.TimeToLive - TimeSpan.FromSeconds(5));
        Assert.Equal((null, "alice"), (tokens.OwnerOf(older), tokens.OwnerOf(renewed)));
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Null(tokens.OwnerOf(renewed));
    }

    [Fact]
    public void Two_logins_at_the_same_time_have_different_fingerprints()
    {
        TokenOptions options = OptionsOf("HS256", "one");
        JwtTokens tokens = new(options, JwtKey.Load(options), new ManualTime());
        string LogIn() => TokenFingerprint.OfToken(tokens.Finish(tokens.Begin(), "5", "alice", 3, []));
        Assert.NotEqual(LogIn(), LogIn());
    }

    private Task<AuthNode> StartNodeAsync() =>
        TokenNode.StartAsync(null, "--auth-token", $"jwt,sign-method=HS256,priv-key={OptionsOf("HS256", "one").PrivateKeyFile}");

    private static JwtTokens Open(TokenOptions options) => new(options, JwtKey.Load(options), TimeProvider.System);

    private static async Task<AuthIdentity?> ReadAsync(JwtTokens tokens, string token) => await tokens.ReadAsync(token, 9, CancellationToken.None);

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    private TokenOptions OptionsOf(string method, string name)
    {
        string privateFile = Path.Combine(_directory.FullName, $"{method}-{name}.key");
        string publicFile = Path.Combine(_directory.FullName, $"{method}-{name}.pub");
        if (method[0] == 'H')
        {
            File.WriteAllBytes(privateFile, RandomNumberGenerator.GetBytes(32));
            return TokenOptions.Parse($"jwt,sign-method={method},priv-key={privateFile}");
        }

        ECCurve curve = method == "ES384" ? ECCurve.NamedCurves.nistP384 : method == "ES512" ? ECCurve.NamedCurves.nistP521 : ECCurve.NamedCurves.nistP256;
        using AsymmetricAlgorithm key = method[0] == 'E' ? ECDsa.Create(curve) : RSA.Create(2048);
        File.WriteAllText(privateFile, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(publicFile, key.ExportSubjectPublicKeyInfoPem());
        return TokenOptions.Parse($"jwt,sign-method={method},priv-key={privateFile},pub-key={publicFile}");
    }
}
