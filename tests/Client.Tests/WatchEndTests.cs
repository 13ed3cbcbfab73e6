using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using WebEtcd.Testing;

namespace WebEtcd.Client.Tests;

/// <summary>The exception of a watch that the server ends with a compact revision.</summary>
public sealed class WatchEndTests
{
    private const byte NextRevision = 9;

    [Theory]
    [InlineData("", "the requested revision is compacted; the oldest readable revision is 9")]
    [InlineData("the previous values are too large", "the previous values are too large; the watch can continue at revision 9")]
    public async Task The_message_has_the_reason_of_the_server(string reason, string message)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        await using WebApplication server = builder.Build();
        server.Run(http => EndWatchAsync(http, reason));
        await server.StartAsync(cancellation);
        await using EtcdClient etcd = new(server.Urls.First());
        EtcdWatchOptions options = new() { FromRevision = 2, WithPrevious = true };
        await using IAsyncEnumerator<EtcdEvent> changes = etcd.WatchAsync(EtcdRange.All, options, cancellation).GetAsyncEnumerator(cancellation);

        EtcdCompactedException end = await Assert.ThrowsAsync<EtcdCompactedException>(() => changes.MoveNextAsync().AsTask().Soon());

        Assert.Equal((message, (long)NextRevision), (end.Message, end.OldestRevision));
    }

    /// <summary>Answers the create request, and keeps the stream open as a member does.</summary>
    private static async Task EndWatchAsync(HttpContext http, string reason)
    {
        // The fields canceled (4), compact_revision (5) and cancel_reason (6) of WatchResponse.
        byte[] response = [4 << 3, 1, 5 << 3, NextRevision, (6 << 3) | 2, (byte)reason.Length, .. Encoding.ASCII.GetBytes(reason)];
        byte[] frame = [0, 0, 0, 0, (byte)response.Length, .. response];
        await http.Request.Body.ReadExactlyAsync(new byte[1], http.RequestAborted);
        http.Response.ContentType = "application/grpc";
        await http.Response.Body.WriteAsync(frame, http.RequestAborted);
        await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
    }
}
