using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>The jobs of a copy change its tables at the same time.</summary>
public sealed class TableChangeTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_change_undoes_another()
    {
        await using AuthNode node = await AuthNode.StartAsync($"--follow=http://127.0.0.1:{LoopbackPorts.Free()}");
        CopyCluster cluster = node.Get<CopyCluster>();
        var first = new FollowTables { Phase = Phase.Following };
        await cluster.ProposeAsync(new FollowRequest { Phase = new PhaseChange { New = first } }, Cancellation).Soon();

        await Task.WhenAll(
            cluster.ChangeAsync(static changed => changed.OtherHistory = "restored", Cancellation),
            cluster.ChangeAsync(static changed => changed.SourceIndex = 7, Cancellation),
            cluster.ChangePhaseAnywhereAsync(first, revision: 0, static changed => changed.Phase = Phase.TakingOver, Cancellation)).Soon();

        // A change for a phase that has ended fails, and holds up no later one.
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(
            () => cluster.ChangePhaseAsync(first, revision: 0, static changed => changed.MustUnfence = true, Cancellation).Soon());
        await cluster.ChangeAsync(static changed => changed.IsClosed = true, Cancellation).Soon();

        Assert.Equal(EtcdErrors.FollowPhaseChanged, refusal.Error);
        Assert.Equal(new FollowTables { Phase = Phase.TakingOver, OtherHistory = "restored", SourceIndex = 7, IsClosed = true }, cluster.Follow);
    }
}
