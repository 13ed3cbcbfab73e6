using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.ClientPort;

/// <summary>With more clients than slots, open connections stay open, and further ones are accepted when another closes.</summary>
public sealed class ConnectionBoundTests
{
    private const int Most = 4;

    [Fact]
    public async Task A_connection_without_a_free_slot_waits_until_another_closes()
    {
        await using ClientPortServer server = await ClientPortServer.StartAsync(port => port.MaxConnections = Most);
        var served = new Queue<Socket>();
        for (int i = 0; i < Most; i++)
        {
            served.Enqueue(await ConnectAsync(server));
            await AskAsync(served.Last()).Soon();
        }

        var waiting = new Queue<(Socket Socket, Task Answer)>();
        for (int i = 0; i < 3 * Most; i++)
        {
            Socket socket = await ConnectAsync(server);
            waiting.Enqueue((socket, AskAsync(socket)));
        }

        while (waiting.TryDequeue(out (Socket Socket, Task Answer) next))
        {
            await AskAsync(served.Last()).Soon();
            Assert.False(next.Answer.IsCompleted);
            served.Dequeue().Dispose();
            await next.Answer.Soon();
            served.Enqueue(next.Socket);
        }

        Assert.Contains(server.Logs.Lines, line => line.Level == LogLevel.Warning && line.Text.Contains($"all {Most} client connections", StringComparison.Ordinal));
        foreach (Socket socket in served)
        {
            socket.Dispose();
        }
    }

    [Fact]
    public async Task A_server_without_a_free_slot_stops_in_order()
    {
        ClientPortServer server = await ClientPortServer.StartAsync(port => port.MaxConnections = 1);
        using Socket first = await ConnectAsync(server);
        await AskAsync(first).Soon();
        using Socket second = await ConnectAsync(server);
        await server.DisposeAsync().AsTask().Soon();
    }

    [Theory]
    [InlineData(1024, 250, 592)]
    [InlineData(1048576, 250, 1000000)]
    [InlineData(256, 200, 16)]
    [InlineData(null, 0, 1000000)]
    public void Clients_get_the_files_that_the_node_does_not_need(int? limit, int inUse, int clients)
    {
        var logs = new CapturedLogs();
        var budget = new ClientPortBudget(limit, inUse, logs.CreateLogger("port"));
        Assert.Equal(clients, budget.Clients.Free);
        Assert.True(budget.Metrics.Free > 0);
        Assert.Equal(limit is null ? 0 : 1, logs.Lines.Count(line => line.Text.Contains($"{limit}", StringComparison.Ordinal) && line.Text.Contains($"{clients}", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("Max open files            1024                 524288               files     ", 1024)]
    [InlineData("Max open files            unlimited            unlimited            files     ", null)]
    [InlineData("Max processes             1024                 524288               processes ", null)]
    public void The_limit_in_force_is_read(string line, int? limit) => Assert.Equal(limit, OpenFileLimit.ParseLimit(["Limit  Soft Limit  Hard Limit  Units", line]));

    [Fact]
    public void The_soft_limit_is_raised_to_the_hard_one()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "native code is built for Linux only");
        Assert.Equal(0, OpenFileLimit.GetLimits(OpenFileLimit.Resource, out OpenFileLimit.Limits limits));

        // Only by one, since other tests run in this process.
        Assert.Equal(0, OpenFileLimit.SetLimits(OpenFileLimit.Resource, limits with { Soft = limits.Hard - 1 }));
        Assert.Equal((int)limits.Hard - 1, OpenFileLimit.Current);
        OpenFileLimit.Raise();
        Assert.Equal((int)limits.Hard, OpenFileLimit.Current);
    }

    private static async Task<Socket> ConnectAsync(ClientPortServer server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server.Address);
        return socket;
    }

    private static async Task AskAsync(Socket socket)
    {
        await socket.SendAsync("GET /version HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray());
        var answer = new StringBuilder();
        byte[] buffer = new byte[4096];
        while (!answer.ToString().Contains("http1", StringComparison.Ordinal))
        {
            int count = await socket.ReceiveAsync(buffer);
            Assert.NotEqual(0, count);
            answer.Append(Encoding.ASCII.GetString(buffer, 0, count));
        }
    }
}
