using System.Net.Security;
using System.Net.Sockets;
using Google.Protobuf;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Tls;

public sealed class LeavingClientTests
{
    /// <summary>Whether unsent bytes remain depends on the order in which the server's tasks see the reset, so many clients leave.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_client_that_leaves_in_the_middle_of_a_response_causes_no_error_in_the_log()
    {
        await using ListeningNode node = await ListeningNode.StartAsync();
        foreach (string key in (string[])["a", "b"])
        {
            // Each of these bytes has six characters in JSON.
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(new string('\u0001', 500_000)) };
            await node.Get<IKeyValueService>().PutAsync(put, CallContext.None).AsTask().Soon();
        }

        for (int round = 0; round < 20; round++)
        {
            await LeaveAsync(node, "GET /api/v1/keys HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray()).Soon();
            await LeaveAsync(node, "GET /api/v1/watch/a?revision=2 HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray()).Soon();
        }

        await node.StopAsync().Soon();
        Assert.Empty(node.Errors.Lines);
    }

    private static async Task LeaveAsync(ListeningNode node, byte[] request)
    {
        using TcpClient tcp = new() { ReceiveBufferSize = 4096 };
        await tcp.ConnectAsync(node.Encrypted);
#pragma warning disable CA5359 // The node has made its own certificate.
        await using SslStream tls = new(tcp.GetStream(), leaveInnerStreamOpen: false, static (_, _, _, _) => true);
#pragma warning restore CA5359
        await tls.AuthenticateAsClientAsync("localhost");
        await tls.WriteAsync(request);
        await tls.ReadExactlyAsync(new byte[100_000]);
    }
}
