using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Gateway;

/// <summary>A client that leaves in the middle of its body is no error of the node.</summary>
public sealed class CutUploadTests
{
    private const string Kestrel = "Microsoft.AspNetCore.Server.Kestrel";
    private const int UploadsPerCall = 5;

    private static readonly string[] Calls =
    [
        "POST /v3/kv/put", "POST /v3/watch", "PUT /api/v1/keys/a", "DELETE /api/v1/keys/a", "POST /api/v1/import",
        "POST /api/v1/restore/a", "POST /ui/login",
    ];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_cut_upload_logs_no_warning_and_no_error(bool isEncrypted, bool isReset)
    {
        ListeningNode node = await ListeningNode.StartAsync(
            static services => services.AddLogging(static logging => logging.AddFilter(Kestrel, LogLevel.Warning)));
        await using (node)
        {
            await Task.WhenAll(Calls.SelectMany(call => Enumerable.Range(0, UploadsPerCall).Select(_ => CutAsync(call)))).Soon();
            await Patience.UntilAsync(() => node.Get<ClientConnections>().Current == 0);
        }

        Assert.Empty(node.Errors.Lines.Select(static line => line.Text));

        async Task CutAsync(string call)
        {
            using Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(isEncrypted ? node.Encrypted : node.Plain);
            await using NetworkStream plain = new(socket);
            await using SslStream tls = new(plain);
            if (isEncrypted)
            {
                SslClientAuthenticationOptions options = FrameClient.CreateTlsOptions();
                options.ApplicationProtocols = [SslApplicationProtocol.Http11];
                await tls.AuthenticateAsClientAsync(options);
            }

            // The first answer, 100 Continue, shows that the node has begun to read the body.
            Stream stream = isEncrypted ? tls : plain;
            string headers = $"Origin: http{(isEncrypted ? "s" : "")}://localhost\r\nContent-Type: application/x-www-form-urlencoded\r\n"
                + "Content-Length: 99\r\nExpect: 100-continue";
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{call} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n\r\n"));
            await stream.ReadAtLeastAsync(new byte[4096], 1);
            await stream.WriteAsync("{\"key\":"u8.ToArray());
            if (isReset)
            {
                socket.Close(timeout: 0);
            }
        }
    }
}
