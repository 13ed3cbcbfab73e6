using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.Fakes;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>The hub on a plain host, so that only its own memory is counted.</summary>
public sealed class HubConnectionTests : IAsyncLifetime, IClusterObserver
{
    private readonly MemoryBudget _budget = MemoryBudget.OfProcess(Ceilings.MinLimitBytes);
    private readonly ClientWebSocket _socket = new();
    private WebApplication _app = null!;

    public ClusterView Current { get; private set; } = new(1, 1, [], [], []);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddClusterHub()
            .AddSingleton<ICallerService, OpenCallers>()
            .AddSingleton(TimeProvider.System)
            .AddSingleton(new ClientMemory(_budget, TimeProvider.System))
            .AddSingleton<IClusterObserver>(this)
            .AddSingleton(UnusedService.Of<IWatchService>());
        _app = builder.Build();
        _app.MapClusterHub();
        await _app.StartAsync();
    }

    public ValueTask DisposeAsync()
    {
        _socket.Dispose();
        return _app.DisposeAsync();
    }

    public ClusterSubscription Subscribe() => new(Current, AsyncEnumerable.Empty<ClusterChange>(), static () => { });

    [Theory]
    [InlineData(0, "\"events\":[]")]
    [InlineData(1, "no memory for a further connection")]
    public async Task A_connection_takes_its_memory_from_the_pool_or_is_refused(int missingBytes, string expected)
    {
        long otherBytes = _budget.Clients.LimitBytes - HubConnectionFilter.ConnectionBytes + missingBytes;
        _budget.Clients.Take(otherBytes);

        await OpenEventsAsync();
        await ReadUntilAsync(expected);

        Assert.Equal((missingBytes == 0 ? _budget.Clients.LimitBytes : otherBytes, missingBytes), (_budget.Clients.UsedBytes, _budget.Clients.Refused));
        _socket.Abort();
        await _app.StopAsync(Cancellation).Soon();
        await Patience.UntilAsync(() => _budget.Clients.UsedBytes == otherBytes);
    }

    [Theory]
    [InlineData(0, 1, false)]
    [InlineData(1, 0, false)]
    [InlineData(1, 1, true)]
    public async Task Only_a_large_batch_without_spare_room_in_the_pool_waits_for_the_share(int excessBytes, int missingBytes, bool waits)
    {
        ClusterEvent empty = new(1, 1, default, 1, ClusterEventKind.BackupFailed, 0, "");
        string text = new('x', ClientMemory.SmallBytes - (int)EventBatch.SizeOf([empty]) + excessBytes);
        Current = new ClusterView(1, 1, [], [empty with { Text = text }], []);
        MemoryShare share = _budget.Responses;
        share.Take(share.LimitBytes);
        long otherBytes = (_budget.Clients.LimitBytes / 2) - HubConnectionFilter.ConnectionBytes - (2 * (ClientMemory.SmallBytes + excessBytes));
        _budget.Clients.Take(otherBytes + missingBytes);

        await OpenEventsAsync();
        Task read = ReadUntilAsync(text);
        await Patience.UntilAsync(() => read.IsCompleted || share.Waiting == 1);

        Assert.Equal(waits, !read.IsCompleted);
        share.Release(share.LimitBytes);
        await read;
        await Patience.UntilAsync(() => share.UsedBytes == 0);
        await Patience.UntilAsync(() => _budget.Clients.UsedBytes == otherBytes + missingBytes + HubConnectionFilter.ConnectionBytes);
    }

    [Theory]
    [InlineData(CountedHubProtocol.MaxCommas, "\"events\":[]")]
    [InlineData(CountedHubProtocol.MaxCommas + 1, "send fewer headers")]
    public async Task A_call_with_too_many_items_closes_its_connection(int commas, string expected)
    {
        // The call has four commas beside those between its headers.
        await OpenEventsAsync(string.Join(',', Enumerable.Range(0, commas - 3).Select(number => $"\"h{number}\":\"\"")));
        await ReadUntilAsync(expected);
    }

    private async Task OpenEventsAsync(string headers = "")
    {
        await _socket.ConnectAsync(new UriBuilder(_app.Urls.First()) { Scheme = "ws", Path = ClusterHubEndpoints.Path }.Uri, Cancellation).Soon();
        string call = $$"""{"type":4,"headers":{{{headers}}},"invocationId":"1","target":"ClusterEvents","arguments":[]}""";
        byte[] messages = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + $"\u001e{call}\u001e");
        await _socket.SendAsync(messages, WebSocketMessageType.Text, endOfMessage: true, Cancellation);
    }

    private async Task ReadUntilAsync(string expected)
    {
        // One deadline for all messages, because the hub sends pings.
        using CancellationTokenSource deadline = new(Patience.Long);
        byte[] buffer = new byte[4096];
        for (string text = ""; !text.Contains(expected, StringComparison.Ordinal);)
        {
            text += Encoding.UTF8.GetString(buffer, 0, (await _socket.ReceiveAsync(buffer, deadline.Token)).Count);
        }
    }
}
