using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Security;

/// <summary>The source of a standby cluster sees only that cluster's user. So a call must be authorized before it is forwarded.</summary>
public sealed class ForwardingMatrixTests
{
    /// <summary>Ends a call at the moment at which it would leave for the source.</summary>
    private static readonly EtcdError Forwarded = new(StatusCode.Aborted, "forwarded");

    private bool _isCopy;

    [Fact]
    public async Task Every_caller_gets_the_result_of_the_matrix()
    {
        await using AuthNode node = await StartAsync();
        _isCopy = true;

        await RpcMatrixTests.CheckMatrixAsync(node);

        CallContext root = await node.LoginAsync("root", "rpw");
        IEnumerable<string> leaseCalls = RpcMatrix.Rows.Keys.Where(rpc => rpc.StartsWith("Lease.", StringComparison.Ordinal));
        foreach (string rpc in leaseCalls.Concat(["KV.Put", "KV.DeleteRange", "KV.Compact"]))
        {
            Assert.Equal(Forwarded, await RpcMatrixTests.ErrorOfAsync(() => RpcMatrix.Rows[rpc].Call!(node, root)));
        }
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("own", true)]
    [InlineData("other", false)]
    public async Task A_user_reaches_only_its_own_keys_and_their_leases(string key, bool isAllowed)
    {
        await using AuthNode node = await StartAsync();
        var put = new PutRequest { Key = AuthNode.Bytes(key) };
        await node.Leases.GrantAsync(new() { ID = 7, TTL = 1000 }, CallContext.None);
        await node.Keys.PutAsync(new() { Key = put.Key, Lease = 7 }, CallContext.None);
        await node.AddUserAsync("ann", "apw");
        await node.GrantAsync("ann", (Permission.Types.Type.Readwrite, "own", ""));
        await node.EnableAsync();
        CallContext ann = await node.LoginAsync("ann", "apw");
        _isCopy = true;
        Func<Task>[] calls =
        [
            () => node.Keys.PutAsync(put, ann).AsTask(),
            () => node.Keys.PutAsync(new() { Key = AuthNode.Bytes("own"), Lease = 7 }, ann).AsTask(),
            () => node.Keys.DeleteRangeAsync(new() { Key = put.Key }, ann).AsTask(),
            () => node.Keys.TxnAsync(new() { Failure = { new RequestOp { RequestPut = put } } }, ann).AsTask(),
            () => node.Leases.RevokeAsync(new() { ID = 7 }, ann).AsTask(),
            () => node.Leases.KeepAliveAsync(new() { ID = 7 }, ann).AsTask(),
            () => node.Leases.ListAsync(new(null, 1), ann).AsTask(),
            () => node.Leases.LeasesAsync(new(), ann).AsTask(),
        ];

        EtcdError?[] errors = await Task.WhenAll(calls.Select(RpcMatrixTests.ErrorOfAsync));

        Assert.All(errors, error => Assert.Equal(isAllowed ? Forwarded : EtcdErrors.PermissionDenied, error));
    }

    private Task<AuthNode> StartAsync() => AuthNode.StartAsync(
        Directory.CreateTempSubdirectory("webetcd-forward-").FullName,
        [],
        services => services.AddForwarding(new FollowOptions()).AddSingleton(CreateForwarder));

    private WriteForwarder CreateForwarder(IServiceProvider services) => new(
        services.GetRequiredService<SourceConnection>(), () => _isCopy, () => 0, services.GetRequiredService<ResponseHeaders>(), TimeProvider.System)
    {
        RequireSameSource = () => throw new EtcdException(Forwarded),
    };
}
