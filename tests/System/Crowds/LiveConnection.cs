using System.Net.WebSockets;
using System.Text;
using WebEtcd.Bench.Circuits;
using WebEtcd.Dashboard.Streams;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>The live connection of a page without a browser, which sends any message.</summary>
internal sealed class LiveConnection : IDisposable
{
    public const string Handled = "handled";
    public const string Refused = "refused";
    public const string Closed = "closed";

    private readonly ClientWebSocket _socket = new();
    private byte[] _unread = [];

    public static async Task<LiveConnection> OpenAsync(Uri node, CancellationToken cancellation)
    {
        LiveConnection connection = new();
        await connection._socket.ConnectAsync(new UriBuilder(node) { Scheme = "ws", Path = "/_blazor" }.Uri, cancellation);
        await connection.SendAsync([.. """{"protocol":"blazorpack","version":1}"""u8, HubFrame.HandshakeEnd], cancellation);
        await connection.ReceiveAsync(cancellation);
        connection._unread = connection._unread[(Array.IndexOf(connection._unread, HubFrame.HandshakeEnd) + 1)..];
        return connection;
    }

    /// <summary>The messages with which a page sends a long argument ahead of its call.</summary>
    public static byte[] Pieces(string text) => [.. Encoding.UTF8.GetBytes(text).Chunk(30_000).SelectMany(Piece)];

    /// <summary>Encodes a call that asks for an answer.</summary>
    /// <param name="headers">An encoded map; null for none.</param>
    /// <param name="streamIds">An encoded array; null for none.</param>
    public static byte[] Call(string method, object?[] arguments, byte[]? headers = null, byte[]? streamIds = null, string? id = "1") =>
        HubFrame.PrependLength(
        [
            0x96, (byte)HubMessageType.Invocation, .. headers ?? [0x80], .. Pack(id), .. Pack(method),
            (byte)(0x90 | arguments.Length), .. arguments.SelectMany(Pack), .. streamIds ?? [0x90],
        ]);

    public static byte[] Pack(object? value) => value switch
    {
        byte[] bytes => [0xc5, (byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes],
        long number => new PackWriter().Number(number).Written.ToArray(),
        bool flag => new PackWriter().Bool(flag).Written.ToArray(),
        _ => new PackWriter().Text((string?)value).Written.ToArray(),
    };

    public Task SendAsync(byte[] messages, CancellationToken cancellation) =>
        _socket.SendAsync(messages, WebSocketMessageType.Binary, endOfMessage: true, cancellation);

    /// <summary>Sends messages that end with a call, and returns a word for its outcome.</summary>
    public async Task<string> CallAsync(byte[] messages, CancellationToken cancellation)
    {
        try
        {
            await SendAsync(messages, cancellation);
            string? outcome;
            while ((outcome = TakeOutcome()) is null && await ReceiveAsync(cancellation))
            {
            }

            return outcome ?? Closed;
        }
        catch (WebSocketException)
        {
            return Closed;
        }
    }

    public void Dispose() => _socket.Dispose();

    private static byte[] Piece(byte[] bytes) =>
        Call(PageMessageFilter.ChunkMethod, [PageMessageFilter.StreamId, 0L, bytes, null], id: null);

    private async Task<bool> ReceiveAsync(CancellationToken cancellation)
    {
        byte[] buffer = new byte[4096];
        WebSocketReceiveResult received = await _socket.ReceiveAsync(buffer, cancellation);
        _unread = [.. _unread, .. buffer.AsSpan(0, received.Count)];
        return received.MessageType != WebSocketMessageType.Close;
    }

    private string? TakeOutcome()
    {
        ReadOnlySpan<byte> stream = _unread;
        string? outcome = null;
        while (outcome is null && HubFrame.TryReadMessage(ref stream, out ReadOnlySpan<byte> message))
        {
            // Blazor reports an invalid argument to the page's script, before or after its answer.
            string text = Encoding.Latin1.GetString(message);
            outcome = (HubMessageType)message[1] switch
            {
                HubMessageType.Completion => text.Contains(PageMessageFilter.RefusalMark, StringComparison.Ordinal) ? Refused : Handled,
                HubMessageType.Invocation when text.Contains("JS.Error", StringComparison.Ordinal) => Handled,
                HubMessageType.Close => Closed,
                _ => null,
            };
        }

        _unread = stream.ToArray();
        return outcome;
    }
}
