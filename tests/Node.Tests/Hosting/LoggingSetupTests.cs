using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class LoggingSetupTests
{
    [Fact]
    public async Task The_host_creates_no_activity_for_each_request()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.AddNodeLogging(new LogOptions { Outputs = ["default"] });
        builder.Services.AddGrpcApi();
        await using WebApplication app = builder.Build();

        // What the host asks before it makes one.
        ILoggerFactory loggers = app.Services.GetRequiredService<ILoggerFactory>();
        Assert.False(loggers.CreateLogger("Microsoft.AspNetCore.Hosting.Diagnostics").IsEnabled(LogLevel.Critical));
        Assert.True(loggers.CreateLogger("WebEtcd.Grpc").IsEnabled(LogLevel.Warning));
    }

    [Fact]
    public async Task A_call_of_a_route_writes_no_line_at_the_level_debug()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.AddNodeLogging(new LogOptions { Level = LogLevel.Debug, Outputs = ["default"] });
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using WebApplication app = builder.Build();
        app.MapGet("/busy", static _ => Task.CompletedTask);
        await app.StartAsync();
        using HttpClient client = new() { BaseAddress = new Uri(app.Urls.First()) };
        (await client.GetAsync("/busy")).EnsureSuccessStatusCode();
        await app.StopAsync();

        LogRing ring = app.Services.GetRequiredService<LogRing>();
        await app.DisposeAsync(); // the queue before the ring is empty then
        IReadOnlyList<LogLine> lines = ring.Read(new LogQuery(NodeLogLevel.Debug, "", 100), NodeLogLevel.Debug).Lines;
        Assert.Contains(lines, static line => line.Category.StartsWith("Microsoft.", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, static line => line.Message.Contains("/busy", StringComparison.Ordinal));
    }
}
