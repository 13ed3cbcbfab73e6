using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Backups;

/// <summary>Talos and the guide of Kubernetes restore with etcd's code, and then start the server on the result.</summary>
public sealed class EtcdutlDirectoryTests
{
    private static readonly Uri Key = new("/api/v1/keys/greeting", UriKind.Relative);

    [Fact]
    public async Task Directories_that_etcdutl_has_restored_start_as_one_cluster()
    {
        using TestDirectory directory = new();
        string backup = await SaveAsync(directory);
        await using var cluster = ServerCluster.Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), Size = 2 });
        cluster.Members[1].OwnFlags = [$"--wal-dir={directory["log"]}"];
        foreach (ClusterMember member in cluster.Members)
        {
            await RunAsync("etcdutl", [
                "snapshot", "restore", backup, $"--data-dir={member.DataDirectory}", $"--name={member.Name}", "--initial-cluster-token=own",
                $"--initial-cluster={cluster.InitialCluster}", $"--initial-advertise-peer-urls={member.AdvertisedPeerUrl}", .. member.OwnFlags]);
        }

        // As after a start that has ended in the middle of the conversion.
        string first = cluster.Members[0].DataDirectory;
        byte[] original = await File.ReadAllBytesAsync(Path.Combine(first, "member", "snap", "db"));
        Directory.Move(Path.Combine(first, "member"), Path.Combine(first, "member.converting"));
        Directory.CreateDirectory(Path.Combine(first, "restoring", "member"));

        await cluster.StartAsync();
        Assert.Equal("kept", await cluster.Members[1].Process.Http.GetStringAsync(Key));
        Assert.Equal(original, await File.ReadAllBytesAsync(Path.Combine(first, "member.etcdutl", "snap", "db")));
    }

    [Fact]
    public async Task A_directory_that_etcd_has_used_since_is_refused_with_the_shortest_way()
    {
        using TestDirectory directory = new();
        string data = directory["data"];
        await RunAsync("etcdutl", ["snapshot", "restore", await SaveAsync(directory), $"--data-dir={data}"]);
        await using (ServerNode etcd = await ServerNode.StartAsync(ServerProgram.Etcd(), data))
        {
            await etcd.TerminateAsync();
        }

        await using var node = ServerNode.Launch(ServerProgram.WebEtcd(), data, ServerPorts.Free());
        Assert.Equal(1, await node.WaitForExitAsync());
        await Eventually.PrintedAsync($"snapshot restore {Path.Combine(data, "member", "snap", "db")} --skip-hash-check", () => node.Output);
        Assert.Equal([Path.Combine(data, "member")], Directory.GetFileSystemEntries(data));
    }

    private static async Task<string> SaveAsync(TestDirectory directory)
    {
        await using ServerNode source = await ServerNode.StartAsync(ServerProgram.Etcd(), directory["source"]);
        await RunAsync("etcdctl", [$"--endpoints={source.Ports.ClientUrl}", "--command-timeout=60s", "put", "greeting", "kept"]);

        await RunAsync("etcdctl", [$"--endpoints={source.Ports.ClientUrl}", "snapshot", "save", directory["backup.db"]]);
        return directory["backup.db"];
    }

    private static async Task RunAsync(string tool, string[] arguments)
    {
        CommandRun run = await CommandRun.OfAsync(ServerProgram.EtcdTool(tool), arguments);
        Assert.True(run.ExitCode == 0, run.Errors);
    }
}
