using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Hosting;

/// <summary>Some downgrades rely on an orderly stop, because the earlier release would apply the same entries differently.</summary>
public sealed class LastCheckpointTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_orderly_stop_leaves_no_entry_to_replay()
    {
        AuthNode first = await AuthNode.StartAsync();
        await first.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, CallContext.None);
        ulong appliedIndex = first.Runtime.State.Machine.AppliedIndex;

        await using AuthNode second = await first.RestartAsync();

        Assert.Equal(appliedIndex, second.Runtime.State.Storage.Recovered.Checkpoint?.AppliedIndex);
    }
}
