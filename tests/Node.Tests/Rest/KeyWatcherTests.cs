using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>An idle stream of changes sends heartbeats and its position.</summary>
public sealed class KeyWatcherTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, ":")]
    [InlineData(false, ": no leader")]
    public async Task An_idle_stream_has_heartbeats_and_the_revision(bool hasLeader, string heartbeat)
    {
        FakeWatchService watches = new();
        await using WebApplication app = await StartAsync(watches, hasLeader, TimeSpan.FromMilliseconds(20));
        using HttpClient client = new() { BaseAddress = new Uri(app.Urls.First()), Timeout = Patience.Long };
        if (hasLeader)
        {
            client.DefaultRequestHeaders.Add("Grpc-Metadata-Hasleader", "true");
        }
        else
        {
            using HttpRequestMessage request = new(HttpMethod.Get, "/api/v1/watch/a") { Headers = { { "Grpc-Metadata-Hasleader", "true" } } };
            using HttpResponseMessage refusal = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
        }

        using Stream body = await client.GetStreamAsync("/api/v1/watch/a");
        using StreamReader lines = new(body);
        FakeWatchSession session = await watches.OpenedAsync();

        // Only a stream with the header ends when the leader is lost.
        Assert.Equal(hasLeader, session.Context.RequireLeader);
        Assert.Equal(8, (await session.Requests.ReadAsync().AsTask().Soon()).CreateRequest.StartRevision);
        Assert.Equal("id: 7", await lines.ReadLineAsync().Soon());
        Assert.Equal("", await lines.ReadLineAsync().Soon());
        Assert.Equal(heartbeat, await lines.ReadLineAsync().Soon());

        // Requests the progress of the watch; the response becomes the client's position.
        Assert.NotNull((await session.Requests.ReadAsync().AsTask().Soon()).ProgressRequest);
        await session.Feed.WriteAsync(new WatchResponse { WatchId = -1, Header = new ResponseHeader { Revision = 31 } });
        string? line;
        while ((line = await lines.ReadLineAsync().Soon()) == heartbeat || line is "")
        {
        }

        Assert.Equal("id: 31", line);

        // A stopping server ends the stream normally, so that the client reconnects.
        Task stopped = app.StopAsync();
        while (await lines.ReadLineAsync().Soon() is not null)
        {
        }

        await stopped.Soon();
        await session.Disposed.Soon();
    }

    /// <summary>The store gives no progress to a watcher that is behind.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_stream_asks_for_progress_at_its_timeout_and_keeps_its_position_without_an_answer()
    {
        FakeWatchService watches = new();
        await using WebApplication app = await StartAsync(watches, hasLeader: true, TimeSpan.FromHours(1));
        using HttpClient client = new() { BaseAddress = new Uri(app.Urls.First()), Timeout = Patience.Long };

        Assert.Equal("id: 2\n\n", await client.GetStringAsync("/api/v1/watch/a?revision=3&timeout=1"));

        FakeWatchSession session = await watches.OpenedAsync();
        Assert.NotNull((await session.Requests.ReadAsync().AsTask().Soon()).CreateRequest);
        Assert.NotNull((await session.Requests.ReadAsync().AsTask().Soon()).ProgressRequest);
    }

    [Fact]
    public async Task A_stream_that_stops_within_an_event_does_not_end_normally()
    {
        FakeWatchService watches = new();
        await using WebApplication app = await StartAsync(watches, hasLeader: true, TimeSpan.FromHours(1));
        using HttpClient client = new() { BaseAddress = new Uri(app.Urls.First()), Timeout = Patience.Long };
        using Stream body = await client.GetStreamAsync("/api/v1/watch/a");
        FakeWatchSession session = await watches.OpenedAsync();
        session.OnProgress = () => throw new OperationCanceledException();
        var large = new KeyValue { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFrom(new byte[300_000]), ModRevision = 8 };

        await session.Feed.WriteAsync(new WatchResponse { Header = new ResponseHeader { Revision = 8 }, Events = { new Event { Kv = large } } });

        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(Stream.Null).Soon());
    }

    private static async Task<WebApplication> StartAsync(FakeWatchService watches, bool hasLeader, TimeSpan heartbeat)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services
            .AddRestApiWithoutNode(options => options.Heartbeat = heartbeat)
            .AddSingleton<IKeyValueService, FakeKeyValueService>()
            .AddSingleton(UnusedService.Of<IKeyBrowserService>())
            .AddSingleton(UnusedService.Of<IChangeLogService>())
            .AddSingleton<ILeaseService, FakeLeaseService>()
            .AddSingleton<IWatchService>(watches)
            .AddSingleton<INodeHealth>(new FakeHealth { HasLeader = hasLeader });
        WebApplication app = builder.Build();
        app.UseUndecodedPaths();
        app.RequireDeclaredStatuses();
        app.UseRestApi();
        await app.StartAsync();
        return app;
    }
}
