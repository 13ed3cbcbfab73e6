using WebEtcd.Peers.Tests.Fakes;

namespace WebEtcd.Peers.Tests;

public sealed class DialFailureTests
{
    [Fact]
    public async Task A_link_tells_a_process_that_refuses_from_a_closed_port()
    {
        await using var a = new TestPeer(1);
        await using (var other = new TestPeer(2, cluster: 0xC2))
        {
            a.Transport.SetPeers([other.Address]);
            await a.UntilAsync(links => links[0].Failure is { Outcome: DialOutcome.Rejected });
            Assert.StartsWith("it belongs to cluster c2", a.Transport.Links[0].Failure!.Reason, StringComparison.Ordinal);
        }

        await a.UntilAsync(links => links[0].Failure is { Outcome: DialOutcome.PortClosed });
        await using var b = new TestPeer(2);
        await TestPeer.ConnectAsync(a, b);
        Assert.Null(a.Transport.Links[0].Failure);
    }
}
