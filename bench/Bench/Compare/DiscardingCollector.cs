using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace WebEtcd.Bench.Compare;

/// <summary>Accepts spans as OTLP over gRPC on loopback, and only counts their bytes.</summary>
internal sealed class DiscardingCollector : IAsyncDisposable
{
    /// <summary>An empty gRPC message, which says that no span was rejected.</summary>
    private static readonly byte[] Accepted = new byte[5];

    private readonly WebApplication _app;
    private long _receivedBytes;

    private DiscardingCollector()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            static kestrel => kestrel.Listen(IPAddress.Loopback, 0, static port => port.Protocols = HttpProtocols.Http2));
        _app = builder.Build();
        _app.Run(DiscardAsync);
    }

    /// <summary>The host and the port.</summary>
    public string Address => new Uri(_app.Urls.Single()).Authority;

    public long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

    public static async Task<DiscardingCollector> StartAsync()
    {
        var collector = new DiscardingCollector();
        await collector._app.StartAsync();
        return collector;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task DiscardAsync(HttpContext http)
    {
        ReadResult read;
        do
        {
            read = await http.Request.BodyReader.ReadAsync(http.RequestAborted);
            Interlocked.Add(ref _receivedBytes, read.Buffer.Length);
            http.Request.BodyReader.AdvanceTo(read.Buffer.End);
        }
        while (!read.IsCompleted);

        http.Response.ContentType = "application/grpc";
        http.Response.AppendTrailer("grpc-status", "0");
        await http.Response.BodyWriter.WriteAsync(Accepted, http.RequestAborted);
    }
}
