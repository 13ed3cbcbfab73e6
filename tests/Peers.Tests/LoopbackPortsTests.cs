using WebEtcd.Testing.Network;

namespace WebEtcd.Peers.Tests;

public sealed class LoopbackPortsTests
{
    [Theory]
    [InlineData(1719)]
    [InlineData(2049)]
    [InlineData(10080)]
    public void No_test_gets_a_port_that_browsers_refuse(int port) => Assert.False(LoopbackPorts.TryTake(port));
}
