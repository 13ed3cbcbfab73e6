using System.Net.Sockets;
using WebEtcd.SystemTests.Durability;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Refusals;

/// <summary>More clients than the limit of open files allows.</summary>
public sealed class CrowdTests
{
    private const int OpenFiles = 600;
    private const int Idle = 700;

    /// <summary>The .NET runtime raises the limit itself, so only a native file (WEBETCD_PUBLISHED_FILE) depends on the node's code.</summary>
    [Fact]
    public async Task A_low_soft_limit_of_open_files_is_raised_to_the_hard_one()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the limit is set by a shell of Linux here");
        using var directory = new TestDirectory();
        var target = ServerProgram.Target();
        string script = "ulimit -n 1000; ulimit -Sn 400; exec \"$0\" \"$@\"";
        var limited = new ServerProgram(target.Name, "bash", ["-c", script, target.File, .. target.FirstArguments]);
        await using ServerNode node = await ServerNode.StartAsync(limited, directory["data"]);
        Assert.Contains("\nprocess_max_fds 1000\n", await node.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Idle_connections_beyond_the_limit_of_open_files_affect_no_other_client()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the limit is set by a shell of Linux here");
        using var directory = new TestDirectory();
        var target = ServerProgram.Target();
        var limited = new ServerProgram(target.Name, "bash", ["-c", $"ulimit -n {OpenFiles}; exec \"$0\" \"$@\"", target.File, .. target.FirstArguments]);
        await using ServerNode node = await ServerNode.StartAsync(limited, directory["data"], "--snapshot-count=100");
        var client = new StoreClient(node.Http);
        await client.PutAsync("crowd/0", "0");

        var crowd = new List<Socket>();
        for (int i = 0; i < Idle; i++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync("127.0.0.1", node.Ports.Client);
            await socket.SendAsync("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
            crowd.Add(socket);
        }

        // Enough writes for new files of the log, and for checkpoints.
        for (int i = 1; i <= 500; i++)
        {
            await client.PutAsync($"crowd/{i}", $"{i}");
        }

        crowd.ForEach(socket => socket.Dispose());
        using var late = new HttpClient { BaseAddress = node.Http.BaseAddress, Timeout = ServerNode.Deadline };
        Assert.Equal(501, (await new StoreClient(late).ListAsync("crowd/")).Keys.Count);
        Assert.Contains(await node.TerminateAsync(), new[] { 0, 128 + 15 });
    }
}
