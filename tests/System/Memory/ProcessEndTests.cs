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
        Assert.Null(await FullStore.PutAsync(member, 0, 5200, nameBytes: 50_000));
        await member.TerminateAsync();

        member.OwnFlags = ["--memory-limit=256MiB"];
        cluster.Launch(member);
        Assert.Equal(1, await member.Process.WaitForExitAsync());
        await Eventually.PrintedAsync("webetcd: out of memory: the limit is 256 MiB (--memory-limit)", () => member.Output);

        member.OwnFlags = ["--memory-limit=1GiB"];
        await cluster.RestartAsync(member);
    }
}
