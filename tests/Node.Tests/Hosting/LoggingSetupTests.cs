using System.Net;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Fakes;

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
    [Trait(Gate.Trait, Gate.Only)]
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

    /// <summary>The unused observer fails the stream of events, as a bug would.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("Metrics", "1", 0)]
    [InlineData("ClusterEvents", "", 1)]
    public async Task The_hub_logs_its_own_failures_but_no_refusal(string stream, string arguments, int errors)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.AddNodeLogging(new LogOptions { Outputs = ["default"] });
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddClusterHub()
            .AddSingleton<ICallerService, OpenCallers>()
            .AddSingleton(TimeProvider.System)
            .AddSingleton(UnusedService.Of<IClusterObserver>())
            .AddSingleton(UnusedService.Of<IWatchService>());
        await using WebApplication app = builder.Build();
        app.MapClusterHub();
        await app.StartAsync();
        using (ClientWebSocket socket = new())
        {
            using CancellationTokenSource patience = new(Patience.Long);
            await socket.ConnectAsync(new UriBuilder(app.Urls.First()) { Scheme = "ws", Path = ClusterHubEndpoints.Path }.Uri, patience.Token);
            string call = $$"""{"type":4,"invocationId":"1","target":"{{stream}}","arguments":[{{arguments}}]}""";
            byte[] messages = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + $"\u001e{call}\u001e");
            await socket.SendAsync(messages, WebSocketMessageType.Text, endOfMessage: true, patience.Token);
            byte[] buffer = new byte[4096];
            while (buffer.AsSpan().IndexOf("\"error\""u8) < 0)
            {
                await socket.ReceiveAsync(buffer, patience.Token);
            }
        }

        await app.StopAsync();

        LogRing ring = app.Services.GetRequiredService<LogRing>();
        await app.DisposeAsync(); // the queue before the ring is empty then
        Assert.Equal(errors, ring.Read(new LogQuery(NodeLogLevel.Warn, "", 10), NodeLogLevel.Info).Lines.Count);
    }
}
