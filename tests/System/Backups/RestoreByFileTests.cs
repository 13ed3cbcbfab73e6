using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Backups;

/// <summary>Root restores the members of a packaged cluster from their configuration files.</summary>
public sealed class RestoreByFileTests
{
    private const string ServiceUser = "65534";

    [Fact]
    public async Task The_members_start_on_the_restored_data_which_belongs_to_the_user_of_the_service()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "only root can give files to another user");
        var program = ServerProgram.WebEtcd();
        using TestDirectory directory = new();
        await using (ServerNode source = await ServerNode.StartAsync(program, directory["source"]))
        {
            await RunAsync(ServerProgram.EtcdTool("etcdctl"), $"--endpoints={source.Ports.ClientUrl}", "--command-timeout=60s", "put", "greeting", "kept");
            await RunAsync(ServerProgram.EtcdTool("etcdctl"), $"--endpoints={source.Ports.ClientUrl}", "snapshot", "save", directory["backup.db"]);
        }

        await RunAsync("chown", ServiceUser, directory.Root);
        ServerPorts[] members = [ServerPorts.Free(), ServerPorts.Free()];
        string FileOf(ServerPorts member) => directory[$"{member.Peer}.yaml"];
        foreach (ServerPorts member in members)
        {
            await File.WriteAllTextAsync(FileOf(member), $"""
                name: n{member.Peer}
                data-dir: {directory[$"data-{member.Peer}"]}
                listen-client-urls: {member.ClientUrl}
                advertise-client-urls: {member.ClientUrl}
                listen-peer-urls: {member.PeerUrl}
                initial-advertise-peer-urls: {member.PeerUrl}
                join: {members[0].PeerUrl},{members[1].PeerUrl}
                cluster-size: 2
                """);
            string printed = await RunAsync(program.File, [.. program.FirstArguments, "snapshot", "restore", directory["backup.db"], "--config-file", FileOf(member)]);
            Assert.Contains($"--bump-revision 1000000000 --config-file {FileOf(member)}", printed, StringComparison.Ordinal);
            Assert.Equal("", await RunAsync("find", directory[$"data-{member.Peer}"], "!", "-uid", ServiceUser));
        }

        await using var first = ServerNode.LaunchWith(program, members[0], ["--config-file", FileOf(members[0])]);
        await using var second = ServerNode.LaunchWith(program, members[1], ["--config-file", FileOf(members[1])]);
        await second.WaitHealthyAsync();
        Assert.Equal("kept", await second.Http.GetStringAsync(new Uri("/api/v1/keys/greeting", UriKind.Relative)));
    }

    private static async Task<string> RunAsync(string file, params string[] arguments)
    {
        CommandRun run = await CommandRun.OfAsync(file, arguments);
        Assert.True(run.ExitCode == 0, run.Errors);
        return run.Output;
    }
}
