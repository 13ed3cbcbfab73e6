using System.Net;
using System.Net.Sockets;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Observation;

public sealed class UnseenMemberTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Founders_that_never_started_are_shown_by_their_configured_names_also_after_a_restart()
    {
        // These ports are reserved, and refuse connections.
        using Socket second = Bind(), third = Bind();
        string[] flags =
            ["--name=n1", $"--initial-cluster=n1=http://localhost:2380,n2=http://{second.LocalEndPoint},n3=http://{third.LocalEndPoint}"];
        string directory = Directory.CreateTempSubdirectory("webetcd-unseen-").FullName;

        var first = AuthNode.Launch(directory, flags);
        await ExpectNamesAsync(first);
        await first.StopAsync();

        await using var restarted = AuthNode.Launch(directory, flags);
        await ExpectNamesAsync(restarted);
    }

    private static Socket Bind()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static async Task ExpectNamesAsync(AuthNode node)
    {
        await Patience.UntilAsync(() => node.Runtime.State.Machine.Membership.Members.Count == 3);

        Assert.Equal(["n1", "n2", "n3"], node.Get<ClusterViews>().Build().Members.Select(member => member.Name));
        Assert.All(node.Get<ClusterService>().List().Members, member => Assert.Empty(member.Name));
    }
}
