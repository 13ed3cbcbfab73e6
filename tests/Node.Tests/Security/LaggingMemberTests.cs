using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Tests.Security;

/// <summary>A member applies the entry of a new user only while it identifies that user.</summary>
public sealed class LaggingMemberTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Permissions_are_checked_in_the_state_after_the_wait_for_a_token()
    {
        await using AuthNode node = await TokenNode.StartAsync();
        TaskCompletionSource applied = new();
        Authorizer authorizer = ActivatorUtilities.CreateInstance<Authorizer>(node.Get<IServiceProvider>(), new LateTokens(applied.Task));
        var bob = new CallContext { Token = "bob" };
        Task[] checks =
        [
            authorizer.RequireUserAsync(bob).AsTask(),
            authorizer.RequireRootAsync(bob).AsTask(),
            authorizer.RequireUnlimitedAsync(bob).AsTask(),
            authorizer.FindReadableAsync(bob, AuthNode.Bytes("a"), AuthNode.Bytes("b")).AsTask(),
            authorizer.RequireAsync(bob, AuthNode.Bytes("a"), static (key, state, caller) => state.CheckRead(caller, key, key)).AsTask(),
        ];
        Task unknown = authorizer.RequireUserAsync(new CallContext { Token = "carl" }).AsTask();

        CallContext root = await node.LoginAsync("root", "rpw");
        await node.AddUserAsync("bob", "bpw", root);
        await node.Auth.UserGrantRoleAsync(new() { User = "bob", Role = "root" }, root);
        applied.SetResult();

        await Task.WhenAll(checks);
        Assert.Equal(EtcdErrors.PermissionDenied, await RpcMatrixTests.ErrorOfAsync(() => unknown));
    }

    /// <summary>A token is the name of its user.</summary>
    private sealed class LateTokens(Task applied) : ITokenFormat
    {
        public TokenDraft Begin() => throw new NotSupportedException();

        public string Finish(TokenDraft draft, string index, string user, ulong revision, ReadOnlySpan<byte> passwordHash) => user;

        public string OwnerOf(string token) => token;

        public async ValueTask<AuthIdentity?> ReadAsync(string token, ulong revision, CancellationToken cancellation)
        {
            await applied;
            return new AuthIdentity(token, revision);
        }
    }
}
