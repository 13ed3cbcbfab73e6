using System.Net.Sockets;
using System.Text;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>What the supervisor of a node sees of it.</summary>
public sealed class ProcessEndTests : ClusterTest
{
    [Fact]
    public async Task A_node_whose_memory_runs_out_ends_with_code_1_and_names_its_limit()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no memory limit");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1 });
        ClusterMember member = cluster.Members[0];
        Assert.Null(await FullStore.PutAsync(member, 0, 4100, nameBytes: 50_000));
        await member.TerminateAsync();

        member.OwnFlags = ["--memory-limit=256MiB"];
        cluster.Launch(member);
        Assert.Equal(1, await member.Process.WaitForExitAsync());
        await Eventually.PrintedAsync("webetcd: out of memory: the limit is 256 MiB (--memory-limit)", () => member.Output);

        member.OwnFlags = ["--memory-limit=1GiB"];
        await cluster.RestartAsync(member);
    }

    [Fact]
    public async Task A_member_without_a_quorum_feeds_the_watchdog_of_systemd()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no watchdog");
        ClusterMember member = Prepare(new ClusterOptions()).Members[0];
        string name = $"webetcd-notice-{Guid.NewGuid():N}";
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint("\0" + name));
        ServerProgram program = member.Program;
        string[] variables = [$"NOTIFY_SOCKET=@{name}", "WATCHDOG_USEC=600000"];
        member.Program = program with { File = "env", FirstArguments = [.. variables, program.File, .. program.FirstArguments] };
        member.Launch($"{member.Name}={member.AdvertisedPeerUrl},absent={ServerPorts.Free().PeerUrl}", "new", []);

        async Task<string> ReceiveAsync()
        {
            byte[] buffer = new byte[64];
            CancellationToken cancellation = TestContext.Current.CancellationToken;
            int length = await systemd.ReceiveAsync(buffer.AsMemory(), cancellation).AsTask().WaitAsync(Eventually.Deadline, cancellation);
            return Encoding.UTF8.GetString(buffer, 0, length);
        }

        await Eventually.TrueAsync("READY=1", async () => await ReceiveAsync() == "READY=1");
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal("WATCHDOG=1", await ReceiveAsync());
        }
    }
}
