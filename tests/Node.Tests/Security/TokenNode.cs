using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Security;

/// <summary>A member with authentication on, for tests of credentials. alice ("apw") may read and write /app/ and /other/.</summary>
internal static class TokenNode
{
    /// <param name="time">The clock by which tokens expire.</param>
    public static async Task<AuthNode> StartAsync(TimeProvider? time = null, params string[] flags)
    {
        AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-tokens-").FullName,
            flags,
            services => services.AddSingleton(p => ActivatorUtilities.CreateInstance<NamedTokens>(p, time ?? TimeProvider.System)));
        await node.AddUserAsync("alice", "apw");
        await node.GrantAsync("alice", (Permission.Types.Type.Readwrite, "/app/", "/app0"), (Permission.Types.Type.Readwrite, "/other/", "/other0"));
        await node.EnableAsync();
        return node;
    }

    public static ICredentialService Credentials(this AuthNode node) => node.Get<ICredentialService>();

    public static async Task<CreatedToken> CreateTokenAsync(
        this AuthNode node, string user, string folder = "", bool isReadOnly = false, DateTimeOffset? expiresAt = null, string name = "ci")
    {
        var request = new NewToken(name) { User = user, Folder = AuthNode.Bytes(folder).Memory, IsReadOnly = isReadOnly, ExpiresAt = expiresAt };
        return await node.Credentials().CreateTokenAsync(request, await node.LoginAsync("root", "rpw"));
    }

    public static async Task RevokeAsync(this AuthNode node, CreatedToken token) =>
        await node.Credentials().RevokeTokenAsync(new TokenRevocation(token.Token.Id), await node.LoginAsync("root", "rpw"));

    public static CallContext Caller(this CreatedToken token) => new() { Token = token.Secret, Peer = "10.0.0.7:1" };

    public static Task<EtcdError?> PutAsync(this AuthNode node, string key, CallContext caller, long lease = 0) =>
        ErrorOfAsync(node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Lease = lease }, caller));

    public static Task<EtcdError?> GetAsync(this AuthNode node, string key, CallContext caller, string end = "") =>
        ErrorOfAsync(node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes(key), RangeEnd = AuthNode.Bytes(end) }, caller));

    public static Task<EtcdError?> ErrorOfAsync<T>(ValueTask<T> call) => RpcMatrixTests.ErrorOfAsync(call.AsTask);

    public static Task<EtcdError?> ErrorOfAsync(ValueTask call) => RpcMatrixTests.ErrorOfAsync(call.AsTask);
}

/// <summary>The system's clock, which a test can put forward.</summary>
internal sealed class ShiftedTime : TimeProvider
{
    public TimeSpan Shift { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Shift.TotalSeconds * TimestampFrequency);
}
