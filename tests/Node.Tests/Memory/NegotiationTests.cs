using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>When a node releases the negotiation of a connection, and what it counts for the messages of each transport.</summary>
public sealed class NegotiationTests : IAsyncLifetime
{
    private const string Page = "/_blazor";
    private const string Hub = ClusterHubEndpoints.Path;

    private readonly HttpClient _http = new();
    private readonly ClientWebSocket _socket = new();
    private ListeningNode _node = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private ClientMemory Memory => _node.Get<ClientMemory>();

    public async ValueTask InitializeAsync()
    {
        _node = await ListeningNode.StartAsync();
        _http.BaseAddress = new Uri($"http://{_node.Plain}");
    }

    public ValueTask DisposeAsync()
    {
        _socket.Dispose();
        _http.Dispose();
        return _node.DisposeAsync();
    }

    [Theory]
    [InlineData(Page)]
    [InlineData(Hub)]
    public async Task A_WebSocket_releases_its_own_negotiation_with_its_handshake(string path)
    {
        await NegotiateAsync(path);
        await ConnectAsync(await NegotiateAsync(path));
        Assert.Equal(2, Memory.Negotiations.Count);

        await ShakeHandsAsync(path);

        await Patience.UntilAsync(() => Memory.Negotiations.Count == 1);
    }

    [Theory]
    [InlineData(Page)]
    [InlineData(Hub)]
    public async Task A_WebSocket_that_ends_without_a_handshake_releases_its_negotiation(string path)
    {
        await ConnectAsync(await NegotiateAsync(path));

        _socket.Abort();

        await Patience.UntilAsync(() => Memory.Negotiations.Count == 0);
    }

    [Fact]
    public async Task A_WebSocket_that_skips_the_negotiation_releases_none()
    {
        await NegotiateAsync(Page);
        await ConnectAsync(Page);

        await ShakeHandsAsync(Page);

        Assert.Equal(1, Memory.Negotiations.Count);
    }

    [Theory]
    [InlineData(Page, 1)]
    [InlineData(Hub, 0)]
    public async Task A_connection_that_polls_counts_until_the_pool_is_charged_or_it_ends(string path, int afterHandshake)
    {
        string address = await NegotiateAsync(path);
        await SendAsync(HttpMethod.Get, address);
        Assert.Equal(1, Memory.Negotiations.Count);

        await SendAsync(HttpMethod.Post, address, HandshakeOf(path));
        await SendAsync(HttpMethod.Get, address);
        await Patience.UntilAsync(() => Memory.Negotiations.Count == afterHandshake);

        await SendAsync(HttpMethod.Delete, address);
        await Patience.UntilAsync(() => Memory.Negotiations.Count == 0);
        await Patience.UntilAsync(() => _node.Memory.Clients.UsedBytes % ConnectionGuard.ConnectionBytes == 0);
    }

    [Theory]
    [InlineData(Page, MessageSizes.PageCopies)]
    [InlineData(Hub, MessageMemory.Copies)]
    public async Task An_unfinished_message_of_a_connection_that_polls_is_counted(string path, int copies)
    {
        string address = await NegotiateAsync(path);
        await SendAsync(HttpMethod.Get, address);

        // The message follows the handshake at once, and no further byte arrives.
        await SendAsync(HttpMethod.Post, address, [.. HandshakeOf(path), .. Unfinished(10_000)]);

        await Patience.UntilAsync(() => Memory.Messages.UsedBytes == 10_000 * copies);
        await SendAsync(HttpMethod.Delete, address);
        await Patience.UntilAsync(() => Memory.Messages.UsedBytes == 0);
    }

    [Fact]
    public async Task A_page_with_a_WebSocket_stays_open_without_any_memory_for_messages()
    {
        _node.Memory.Clients.Take(_node.Memory.Clients.LimitBytes - (1 << 20));
        foreach (string user in (string[])["one", "other"])
        {
            Assert.True(Memory.Messages.Of(new HubCaller(user, null)).NewHold().TryHold(4 << 20));
        }

        await ConnectAsync(Page);
        await ShakeHandsAsync(Page);
        byte[] call = [0x95, 1, 0x80, 0xa1, .. "1"u8, 0xa6, .. "Absent"u8, 0x91, 0xda, 0x4e, 0x20, .. new byte[20_000]];
        byte[] length = [(byte)(call.Length | 128), (byte)((call.Length >> 7) | 128), (byte)(call.Length >> 14)];
        await _socket.SendAsync((byte[])[.. length, .. call], WebSocketMessageType.Binary, endOfMessage: true, Cancellation);

        byte[] answer = new byte[1024];
        int bytes;
        while ((bytes = (await _socket.ReceiveAsync(answer, Cancellation).Soon()).Count) == 3)
        {
            // This is a ping.
        }

        Assert.Contains("Absent", Encoding.Latin1.GetString(answer, 0, bytes), StringComparison.Ordinal);
    }

    private static byte[] HandshakeOf(string path) =>
        Encoding.UTF8.GetBytes($$"""{"protocol":"{{(path == Page ? "blazorpack" : "json")}}","version":1}""" + '\u001e');

    /// <summary>For a page, the first bytes announce a longer message.</summary>
    private static byte[] Unfinished(int bytes) => [0xff, 0x7f, .. new byte[bytes - 2]];

    private async Task<string> NegotiateAsync(string path)
    {
        string answer = await SendAsync(HttpMethod.Post, path + "/negotiate?negotiateVersion=1");
        return $"{path}?id={JsonElement.Parse(answer).GetProperty("connectionToken").GetString()}";
    }

    private Task ConnectAsync(string address) => _socket.ConnectAsync(new Uri($"ws://{_node.Plain}{address}"), Cancellation).Soon();

    private async Task ShakeHandsAsync(string path)
    {
        await _socket.SendAsync(HandshakeOf(path), WebSocketMessageType.Binary, endOfMessage: true, Cancellation);
        await _socket.ReceiveAsync(new byte[1024], Cancellation).Soon();
    }

    private async Task<string> SendAsync(HttpMethod method, string address, byte[]? body = null)
    {
        using HttpRequestMessage request = new(method, address) { Content = body is null ? null : new ByteArrayContent(body) };
        using HttpResponseMessage response = await _http.SendAsync(request, Cancellation);
        Assert.InRange(response.StatusCode, HttpStatusCode.OK, HttpStatusCode.NoContent);
        return await response.Content.ReadAsStringAsync(Cancellation);
    }
}
