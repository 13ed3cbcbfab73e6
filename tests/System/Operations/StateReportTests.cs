using WebEtcd.Bench.Disks;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Operations;

/// <summary>SIGQUIT prints the state report, and ends a real process with code 2 in whatever state it is.</summary>
public sealed class StateReportTests : IDisposable
{
    private const int Quit = 3;
    private const string Secret = "hunter2";

    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(Quit, 2, true)]
    [InlineData(15, 0, false)]
    public async Task A_working_node_stops_in_order(int signal, int exitCode, bool hasReport)
    {
        await using ServerNode node = await StartAsync();
        await PutAsync(node);

        await node.SignalAsync(signal);

        Assert.Equal(exitCode, await node.WaitForExitAsync());
        Assert.Contains("Member n1 stops", node.Output, StringComparison.Ordinal);
        Assert.Equal(hasReport, node.Output.Contains("State report of member n1", StringComparison.Ordinal));
        Assert.Equal(hasReport, node.Output.Contains(" raft            ", StringComparison.Ordinal));
        Assert.DoesNotContain(Secret, node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_report_names_the_sync_that_hangs()
    {
        if (SlowDisk.FindObstacle() is { } obstacle)
        {
            Assert.Skip(obstacle);
        }

        var disk = new SlowDisk();
        await using ServerNode node = await StartAsync(disk);
        disk.IsHanging = true;
        Task put = PutAsync(node);
        await Eventually.TrueAsync("a waiting sync", () => Task.FromResult(disk.WaitingSyncs > 0));

        await node.SignalAsync(Quit);

        Assert.Equal(2, await node.WaitForExitAsync());
        Assert.Matches(@"Pending disk operations:\s+Sync\w* /", node.Output);
        disk.IsHanging = false;
        await Assert.ThrowsAsync<HttpRequestException>(() => put);
    }

    [Fact]
    public async Task A_standard_error_that_is_not_read_does_not_hold_up_the_end()
    {
        // The shell opens a pipe that has no other reader, and fills it.
        string pipe = _directory["pipe"];
        string script = $"mkfifo '{pipe}'; exec 3<>'{pipe}'; dd if=/dev/zero of='{pipe}' bs=1 oflag=nonblock status=none; exec \"$@\" 2>&3";
        await using ServerNode node = await StartAsync(wrapper: ["sh", "-c", script, "sh"]);

        await node.SignalAsync(Quit);

        Assert.Equal(2, await node.WaitForExitAsync());
    }

    [Fact]
    public async Task A_node_that_waits_for_other_members_reports_too()
    {
        var ports = ServerPorts.Free();
        string[] flags =
        [
            $"--data-dir={_directory["data"]}", .. ServerNode.AddressFlags(ports).SkipLast(1),
            $"--join={ports.PeerUrl},http://127.0.0.1:{LoopbackPorts.Free()}", "--cluster-size=2",
        ];
        await using var node = ServerNode.LaunchWith(Program([]), ports, flags);
        await Eventually.PrintedAsync("Configuration", () => node.Output);

        await node.SignalAsync(Quit);

        Assert.Equal(2, await node.WaitForExitAsync());
        Assert.Contains("State report of a node that is still starting", node.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gateway")]
    [InlineData("grpc-proxy")]
    public async Task The_proxy_commands_refer_to_those_of_etcd(string command)
    {
        var program = ServerProgram.WebEtcd();

        CommandRun run = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, command, "start"]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains($"run 'etcd {command} start'", run.Errors, StringComparison.Ordinal);
    }

    /// <summary>A shell starts its background jobs, such as these tests, with SIGQUIT ignored.</summary>
    private static ServerProgram Program(string[] wrapper)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the threads of the report are Linux's");
        var program = ServerProgram.WebEtcd();
        return program with { File = "env", FirstArguments = ["--default-signal=QUIT", .. wrapper, program.File, .. program.FirstArguments] };
    }

    private static async Task PutAsync(ServerNode node)
    {
        using StringContent value = new(Secret);
        using HttpResponseMessage response = await node.Http.PutAsync($"/api/v1/keys/{Secret}", value);
        response.EnsureSuccessStatusCode();
    }

    private async Task<ServerNode> StartAsync(SlowDisk? disk = null, string[]? wrapper = null)
    {
        var ports = ServerPorts.Free();
        string[] flags = ["--name=n1", $"--data-dir={_directory["data"]}", .. ServerNode.AddressFlags(ports, "n1")];
        var node = ServerNode.LaunchWith(Program(wrapper ?? []), ports, flags, disk);
        try
        {
            await node.WaitHealthyAsync();
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }
}
