using System.Text;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Busiest;

public sealed class BusiestServiceTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Applied_changes_are_counted_with_their_growth_and_reported_by_the_rights_of_the_caller()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        IBusiestService busiest = node.Get<IBusiestService>();
        await node.AddUserAsync("ann", "pw");
        await node.GrantAsync("ann", (Permission.Types.Type.Readwrite, "a/", "a0"));
        await node.EnableAsync();
        CallContext ann = await node.LoginAsync("ann", "pw");
        CallContext root = await node.LoginAsync("root", "rpw");
        await PutAsync("a/1", 33, ann);
        await PutAsync("a/1", 133, ann);
        await PutAsync("a/2", 33, ann);
        await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("a/2") }, ann);
        await PutAsync("/registry/pods/default/p", 1000, root);

        BusiestReport own = await busiest.ReadAsync(new BusiestQuery(), ann);
        Assert.Equal(new WriteLoad(4, 467, 200), own.Total);
        Assert.Equal(["a/1", "a/2"], own.Keys.Select(key => Encoding.UTF8.GetString(key.Key.Span)));
        Assert.Equal("ann", Assert.Single(own.Clients).Client.User);
        BusiestReport all = await busiest.ReadAsync(new BusiestQuery(), root);
        Assert.Equal(["ann", "root"], all.Clients.Select(client => client.Client.User));
        Assert.Equal(EtcdErrors.UserEmpty, (await Assert.ThrowsAsync<EtcdException>(async () => await busiest.ReadAsync(new(), CallContext.None))).Error);

        // A token for one folder narrows the rights of root too.
        BusiestReport ofToken = await busiest.ReadAsync(new BusiestQuery(), (await node.CreateTokenAsync("root", "a/")).Caller());
        Assert.Equal(own.Total, ofToken.Total);
        Assert.Equal("ann", Assert.Single(ofToken.Clients).Client.User);

        // Only the objects that every API server creates show that this registry is that of Kubernetes.
        Assert.Empty(all.Kinds);
        await PutAsync("/registry/namespaces/default", 1, root);
        Assert.Equal(["pods", "namespaces"], (await busiest.ReadAsync(new BusiestQuery(), root)).Kinds.Select(kind => kind.Kind));

        async Task PutAsync(string key, int bytes, CallContext caller) =>
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(new string('v', bytes)) }, caller);
    }
}
