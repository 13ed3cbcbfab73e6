using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Tls;

/// <summary>The timeout of a handshake, of TLS or of SignalR, counts only the time in which the node runs.</summary>
public sealed class HandshakeTimeoutTests : ClusterTest
{
    private static readonly TimeSpan LongerThanTimeout = TimeSpan.FromSeconds(16);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_pause_closes_no_handshake_and_a_silent_client_is_still_closed()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no timeout for a handshake");
        int port = ServerPorts.Free().Client;
        ServerCluster cluster = Prepare(new ClusterOptions { Size = 1 });
        ClusterMember member = cluster.Members[0];
        member.OwnFlags = ["--auto-tls", $"--listen-client-urls={member.Ports.ClientUrl},https://127.0.0.1:{port}"];
        await cluster.StartAsync();
        using ClientWebSocket hub = new();
        await hub.ConnectAsync(new Uri($"ws://127.0.0.1:{member.Ports.Client}/hubs/cluster"), Cancellation).Soon();
        using TcpClient waiting = new("127.0.0.1", port);
        using TcpClient early = new("127.0.0.1", port);

        // The node accepts connections in their order, so the timeout of the first one runs now.
        await using SslStream open = await ShakeHandsAsync(early);
        using TcpClient silent = new("127.0.0.1", port);
        await member.PauseAsync();
        await Task.Delay(LongerThanTimeout, Cancellation);
        await member.ResumeAsync();

        await using SslStream late = await ShakeHandsAsync(waiting);
        await AssertServedAsync(late);
        byte[] answer = new byte[100];
        await hub.SendAsync("{\"protocol\":\"json\",\"version\":1}\u001e"u8.ToArray(), WebSocketMessageType.Text, true, Cancellation);
        await hub.ReceiveAsync(answer, Cancellation).Soon();
        Assert.StartsWith("{}", Encoding.UTF8.GetString(answer), StringComparison.Ordinal);
        await AssertServedAsync(open);
        int received = 0;
        Exception? end = await Record.ExceptionAsync(async () =>
            received = await silent.GetStream().ReadAsync(new byte[1], Cancellation).AsTask().Soon());
        Assert.True(received == 0 && end is null or IOException, $"{end}");
        await AssertServedAsync(open);
    }

    private static async Task<SslStream> ShakeHandsAsync(TcpClient client)
    {
        SslStream stream = new(client.GetStream());
        SslClientAuthenticationOptions options = new()
        {
            TargetHost = "localhost",
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        };
        await stream.AuthenticateAsClientAsync(options, Cancellation).Soon();
        return stream;
    }

    private static async Task AssertServedAsync(SslStream stream)
    {
        await stream.WriteAsync("GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"u8.ToArray(), Cancellation);
        byte[] buffer = new byte[4096];
        for (string answer = ""; !answer.Contains("etcdserver", StringComparison.Ordinal);)
        {
            int bytes = await stream.ReadAsync(buffer, Cancellation).AsTask().Soon();
            Assert.True(bytes > 0, "The node has closed the connection.");
            answer += Encoding.UTF8.GetString(buffer, 0, bytes);
        }
    }
}
