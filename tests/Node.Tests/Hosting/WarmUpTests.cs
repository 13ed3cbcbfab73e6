using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Hosting;

public class WarmUpTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task MakesTheFirstCallsWithoutChangingTheNode()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        ulong appliedIndex = node.Runtime.State.Machine.AppliedIndex;

        GrpcMethodTable methods = await Task.Run(() => WarmUp.Run(node.Runtime)).Soon();

        Assert.Equal(
            ["Compact", "LeaseGrant", "Put", "Range", "Txn"],
            methods.Methods.Where(static method => method.Statistics.Handled(StatusCode.Ok) == 1).Select(static method => method.Name).Order());
        GrpcMethod watch = Assert.Single(methods.Methods, static method => method.Name == "Watch");
        Assert.True(watch.Statistics.MessagesSent > 0);
        Assert.Equal(appliedIndex, node.Runtime.State.Machine.AppliedIndex);
        Assert.Equal(1, node.Runtime.State.Machine.Kv.CurrentRevision);
        Assert.Empty(node.Runtime.State.Machine.Leases.Leases());
        Assert.Equal(0, node.Get<TrafficMeter>().Ranges.Count);
    }
}
