using Google.Protobuf.Reflection;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Calls every RPC without a token, with an invalid one, as a user without roles and as root.</summary>
public sealed class RpcMatrixTests
{
    internal static readonly FileDescriptor[] Files =
    [
        KvReflection.Descriptor, WatchReflection.Descriptor, LeaseReflection.Descriptor, ClusterReflection.Descriptor, MaintenanceReflection.Descriptor,
        AuthReflection.Descriptor, LockReflection.Descriptor, ElectionReflection.Descriptor,
    ];

    /// <summary>
    /// Only the state machine checks these permissions, as in etcd. The requests of the other rows must be refused before they reach
    /// the Raft log. That includes the row of Txn, which only reads.
    /// </summary>
    private static readonly string[] CheckedWhenApplied = ["KV.Put", "KV.DeleteRange", "Auth.UserGet", "Auth.RoleGet"];

    [Fact]
    public void Every_rpc_has_a_row()
    {
        string[] all = [.. Files.SelectMany(file => file.Services).SelectMany(service => service.Methods.Select(method => $"{service.Name}.{method.Name}"))];
        Assert.NotEmpty(all);
        Assert.Equal(all.Order(StringComparer.Ordinal), RpcMatrix.Rows.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Every_caller_gets_the_expected_result_for_each_rpc()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await CheckMatrixAsync(node);
    }

    internal static async Task CheckMatrixAsync(AuthNode node)
    {
        await node.AddUserAsync("plain", "ppw");
        await node.EnableAsync();
        (string Name, CallContext Context, StatusCode Outcome)[] callers =
        [
            ("nobody", new CallContext(), StatusCode.InvalidArgument),
            ("a made-up token", new CallContext { Token = "made.1" }, StatusCode.Unauthenticated),
            ("a user", await node.LoginAsync("plain", "ppw"), StatusCode.PermissionDenied),
            ("root", await node.LoginAsync("root", "rpw"), StatusCode.Ok),
        ];
        List<string> wrong = [];
        foreach ((string rpc, RpcRow row) in RpcMatrix.Rows.Where(static pair => pair.Value.Call is not null))
        {
            foreach ((string name, CallContext context, StatusCode outcome) in callers)
            {
                StatusCode expected = row.Need == RpcNeed.NoWrongToken && outcome != StatusCode.Unauthenticated ? StatusCode.Ok
                    : row.Need == RpcNeed.User && outcome == StatusCode.PermissionDenied ? StatusCode.Ok
                    : outcome;
                EtcdError? error = await ErrorOfAsync(() => row.Call!(node, context));
                if (Refusal(error) != expected)
                {
                    wrong.Add($"{rpc} by {name}: {error?.Message ?? "allowed"} instead of {expected}");
                }
                else if (expected != StatusCode.Ok && !CheckedWhenApplied.Contains(rpc) && await ReachesLogAsync(node, () => row.Call!(node, context)))
                {
                    wrong.Add($"{rpc} by {name}: refused only after it was written to the Raft log");
                }
            }
        }

        Assert.Empty(wrong);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_user_sees_itself_and_its_own_roles()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.AddUserAsync("plain", "ppw");
        await node.GrantAsync("plain", (Permission.Types.Type.Read, "r", ""));
        await node.EnableAsync();
        CallContext plain = await node.LoginAsync("plain", "ppw");
        Assert.Equal(["plain"], (await node.Auth.UserGetAsync(new AuthUserGetRequest { Name = "plain" }, plain)).Roles);
        Assert.Single((await node.Auth.RoleGetAsync(new AuthRoleGetRequest { Role = "plain" }, plain)).Perm);
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorOfAsync(() => node.Auth.UserGetAsync(new AuthUserGetRequest { Name = "root" }, plain).AsTask()));
        Assert.Equal(EtcdErrors.PermissionDenied, await ErrorOfAsync(() => node.Auth.DisableAsync(new AuthDisableRequest(), plain).AsTask()));
        Assert.Equal(EtcdErrors.UserEmpty, await ErrorOfAsync(() => node.Auth.DisableAsync(new AuthDisableRequest(), CallContext.None).AsTask()));
    }

    [Fact]
    public async Task The_auth_revision_can_be_read_without_a_token()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        AuthStatusResponse off = await node.Auth.StatusAsync(new AuthStatusRequest(), CallContext.None);
        await node.EnableAsync();
        AuthStatusResponse on = await node.Auth.StatusAsync(new AuthStatusRequest(), CallContext.None);
        Assert.Equal((false, true), (off.Enabled, on.Enabled));
        Assert.True(on.AuthRevision > off.AuthRevision);
        await node.AddUserAsync("later", "lpw", await node.LoginAsync("root", "rpw"));
        Assert.Equal(on.AuthRevision + 1, (await node.Auth.StatusAsync(new AuthStatusRequest(), CallContext.None)).AuthRevision);
    }

    internal static async Task<EtcdError?> ErrorOfAsync(Func<Task> call)
    {
        try
        {
            await call().Soon();
            return null;
        }
        catch (EtcdException error)
        {
            return error.Error;
        }
    }

    /// <summary>The node also writes entries of its own, so one call without an entry decides.</summary>
    private static async Task<bool> ReachesLogAsync(AuthNode node, Func<Task> call)
    {
        EtcdStateMachine machine = node.Get<EtcdStateMachine>();
        for (int attempt = 0; attempt < 5; attempt++)
        {
            ulong before = machine.AppliedIndex;
            await ErrorOfAsync(call);
            if (machine.AppliedIndex == before)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The code of a refusal; Ok if the call was authorized, whatever its result.</summary>
    private static StatusCode Refusal(EtcdError? error) =>
        error is not null && (error == EtcdErrors.UserEmpty || error == EtcdErrors.InvalidAuthToken || error == EtcdErrors.PermissionDenied)
            ? error.Code
            : StatusCode.Ok;
}
