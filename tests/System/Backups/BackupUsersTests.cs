using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Backups;

/// <summary>A backup restores users, passwords and roles, and whether authentication is on, into either program.</summary>
public sealed class BackupUsersTests : IDisposable
{
    private const string Root = "--user=root:rpw";
    private const string Alice = "--user=alice:apw";

    private static readonly string[] Setting =
    [
        "user add root:rpw", "user grant-role root root", "user add alice:apw", "user add nopw --no-password", "role add r", "role add empty",
        "role grant-permission r readwrite own/ --prefix=true", "role grant-permission r read shared", "user grant-role alice r", "user grant-role nopw empty",
        "put shared 1", "put secret 1", "auth enable", $"put own/1 1 {Alice}",
    ];

    /// <summary>Commands of several users. The last ones write, to check that the restored store continues where the backup ended.</summary>
    private static readonly string[] Questions =
    [
        $"auth status {Root}", $"user list {Root}", $"user get alice --detail {Root}", $"user get nopw {Root}", $"role list {Root}", $"role get r {Root}",
        $"get own/ --prefix {Alice}", $"get shared {Alice}", $"get secret {Alice}", $"get secret {Root}", $"put shared 2 {Alice}", "get own/1", "get own/1 --user=alice:wrong",
        $"role grant-permission empty read secret {Root}", $"auth status {Root}", $"user passwd alice --interactive=false {Root}", "put own/1 2 --user=alice:new", "get own/1 --user=alice:apw",
    ];

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Users_are_restored(bool fromEtcd)
    {
        ServerProgram source = fromEtcd ? ServerProgram.Etcd() : ServerProgram.Target();
        string file = _directory["backup.db"];
        string expected;
        await using (ServerNode node = await ServerNode.StartAsync(source, _directory["source"]))
        {
            foreach (string command in Setting)
            {
                CommandRun run = await EtcdctlAsync(node, command);
                Assert.True(run.ExitCode == 0, $"{command}: {run.Errors}");
            }

            CommandRun saved = await EtcdctlAsync(node, $"snapshot save {file} {Root}");
            Assert.True(saved.ExitCode == 0, saved.Errors);
            expected = await AskAsync(node);
        }

        var ports = ServerPorts.Free();
        string[] restore =
        [
            "snapshot", "restore", file, "--data-dir", _directory["restored"],
            "--name", "n1", "--initial-cluster", $"n1={ports.PeerUrl}", "--initial-advertise-peer-urls", ports.PeerUrl,
        ];
        var program = ServerProgram.WebEtcd();
        CommandRun restoring = fromEtcd
            ? await CommandRun.OfAsync(program.File, [.. program.FirstArguments, .. restore])
            : await CommandRun.OfAsync(ServerProgram.EtcdTool("etcdutl"), restore);
        Assert.True(restoring.ExitCode == 0, restoring.Output + restoring.Errors);
        await using var restored = ServerNode.Launch(fromEtcd ? ServerProgram.Target() : ServerProgram.Etcd(), _directory["restored"], ports);
        await restored.WaitHealthyAsync();
        Assert.Equal(expected, await AskAsync(restored));
        Assert.Contains("AuthRevision: ", expected, StringComparison.Ordinal);
        Assert.Contains("permission denied", expected, StringComparison.Ordinal);
    }

    private static async Task<string> AskAsync(ServerNode node)
    {
        var text = new System.Text.StringBuilder();
        foreach (string question in Questions)
        {
            CommandRun run = await EtcdctlAsync(node, question);
            string shown = CommandOutput.Normalise(CommandStep.Of(question), run, [node.Ports], new Dictionary<string, string>());
            text.Append(question).Append('\n').Append(shown).Append('\n');
        }

        return text.ToString();
    }

    private static async Task<CommandRun> EtcdctlAsync(ServerNode node, string command) =>
        await CommandRun.OfAsync(
            ServerProgram.EtcdTool("etcdctl"),
            ["--endpoints", node.Ports.ClientUrl, "--dial-timeout=20s", "--command-timeout=20s", .. CommandStep.Words(command)],
            input: "new\n");
}
