using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.ForeignClients;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Documents;

/// <summary>Runs the program of docs/monitoring.md that reads the hub.</summary>
public sealed partial class HubProgramTests : ClusterTest
{
    internal static readonly ForeignClient SignalR = new("@microsoft/signalr of npm", "", "node", ["-e", "require.resolve('@microsoft/signalr')"]);

    [Fact]
    public async Task The_program_prints_the_leader_and_the_figures_of_the_WAL()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no hub");
        await SignalR.RequireAsync();
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        string page = await File.ReadAllTextAsync(Path.Combine(SolutionFolder.Path, "docs", "monitoring.md"), cancellation);
        using TestDirectory directory = new();
        await File.WriteAllTextAsync(directory["live.cjs"], Assert.Single(Program().Matches(page)).Groups[1].Value, cancellation);

        ClusterMember member = (await StartAsync(new ClusterOptions { Size = 1, Flags = ["--snapshot-count=1"] })).Members[0];
        Assert.True((await member.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("key") }, Eventually.Deadline)).IsOk);

        // The first view can be older than the snapshot.
        string output = await Eventually.GetAsync("a line with a snapshot", async () =>
        {
            CommandRun run = await CommandRun.UntilLinesAsync("node", [directory["live.cjs"], member.Ports.ClientUrl], lines: 2, whileRunning: null);
            Assert.Equal("", run.Errors);
            return Figures().IsMatch(run.Output) ? run.Output : null;
        });
        Assert.Matches(@"term \d+: n1 ", output);
    }

    [GeneratedRegex("```js\r?\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Program();

    [GeneratedRegex(@"n1: WAL [1-9]\d* B, sync \d+\.\d ms, snapshot at [1-9]\d*, \d+ entries since")]
    private static partial Regex Figures();
}
