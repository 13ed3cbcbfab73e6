using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Durability;

/// <summary>Files of another user are not reported as lost. Root without its capabilities stands for a service user.</summary>
public sealed class OtherOwnerTests : IDisposable
{
    private const string OtherUser = "65534:65534";

    private readonly TestDirectory _directory = new();

    public OtherOwnerTests() => Assert.SkipUnless(Environment.IsPrivilegedProcess && OperatingSystem.IsLinux(), "another owner needs root");

    private string Data => _directory["home/data"];

    private string WalFlag => $"--wal-dir={_directory["disk/wal"]}";

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("home/data/member/store-1", "home/data")]
    [InlineData("disk/wal", "disk/wal")]
    [InlineData("disk", "disk")]
    [InlineData("home", "home")]
    [InlineData("home/data", "home/data")]
    public async Task A_closed_directory_is_named_with_the_command(string closed, string inCommand)
    {
        await RunOnceAsync();
        Assert.Equal(0, (await CommandRun.OfAsync("chmod", ["700", _directory[closed]])).ExitCode);
        Assert.Equal(0, (await CommandRun.OfAsync("chown", [OtherUser, _directory[closed]])).ExitCode);
        var server = ServerProgram.WebEtcd();
        string[] unprivileged = ["--bounding-set=-all", "--inh-caps=-all", server.File, .. server.FirstArguments];

        await using var node = ServerNode.Launch(new ServerProgram(server.Name, "setpriv", unprivileged), Data, ServerPorts.Free(), WalFlag);
        Assert.Equal(1, await node.WaitForExitAsync());
        CommandRun doctor = await CommandRun.OfAsync("setpriv", [.. unprivileged, "doctor", "--data-dir", Data]);
        foreach (string output in new[] { node.Output, doctor.Output + doctor.Errors }.Select(Unwrap))
        {
            Assert.Contains($"{_directory[closed]} belongs to user 65534", output, StringComparison.Ordinal);
            Assert.Matches($"run the same command as that user.*chown -R 0:0 .*{inCommand}", output);
            Assert.DoesNotMatch("missing|mounted|does not exist|Replace this member", output);
        }
    }

    [Fact]
    public async Task Root_starts_on_the_data_of_another_user_with_a_warning()
    {
        Assert.DoesNotContain("chown", await RunOnceAsync(), StringComparison.Ordinal);
        Assert.Equal(0, (await CommandRun.OfAsync("chown", ["-R", OtherUser, Data])).ExitCode);
        Assert.Contains($"chown -R {OtherUser} {Data} {_directory["disk/wal"]}", await RunOnceAsync(), StringComparison.Ordinal);
    }

    private static string Unwrap(string text) => string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private async Task<string> RunOnceAsync()
    {
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.WebEtcd(), Data, WalFlag);
        Assert.Equal(0, await node.TerminateAsync());
        return node.Output;
    }
}
