using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using System.Text;
using WebEtcd.Bench.Circuits;
using WebEtcd.Shared.Errors;
using WebEtcd.SystemTests.Client;

namespace WebEtcd.SystemTests.Crowds;

/// <summary>A request of which a crowd sends many at once.</summary>
internal abstract record CrowdRequest
{
    /// <summary>The answer does not end, so its beginning counts.</summary>
    public bool IsEndless { get; init; }

    /// <summary>Returns a word for the answer or the refusal.</summary>
    /// <exception cref="InvalidDataException">The node has failed, or has not said why it refuses.</exception>
    public abstract Task<string> SendAsync(HttpClient http, Visitor visitor, CancellationToken cancellation);

    protected static async Task<long> DrainAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        await using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        byte[] buffer = new byte[32 * 1024];
        long bytes = 0;
        for (int read; (read = await body.ReadAsync(buffer, cancellation)) > 0;)
        {
            bytes += read;
        }

        return bytes;
    }
}

/// <param name="Token">Null for a stranger.</param>
/// <param name="Cookie">The session of the pages; null for a stranger.</param>
/// <param name="Run">The ID of a bulk operation that has ended.</param>
internal sealed record Visitor(string Name, string? Token, string? Cookie, string Run = "");

internal sealed record HttpCall(string Method, string Target, byte[]? Body = null, string? ContentType = null) : CrowdRequest
{
    /// <summary>Stands for <see cref="Visitor.Run"/> in a target.</summary>
    public const string RunMark = "RUN";

    public override string ToString() => $"{Method} {Target[..Math.Min(Target.Length, 80)]} with {Body?.Length ?? 0} bytes";

    public override async Task<string> SendAsync(HttpClient http, Visitor visitor, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(new HttpMethod(Method), Target.Replace(RunMark, visitor.Run, StringComparison.Ordinal));
        if (Body is not null)
        {
            // Without this, an early refusal would reach the client as a broken connection.
            request.Headers.ExpectContinue = true;
            request.Content = new ByteArrayContent(Body) { Headers = { ContentType = ContentType is null ? null : MediaTypeHeaderValue.Parse(ContentType) } };
        }

        if (Target.StartsWith("/ui", StringComparison.Ordinal) || Target.StartsWith("/_blazor", StringComparison.Ordinal))
        {
            request.Headers.Add("Origin", http.BaseAddress!.GetLeftPart(UriPartial.Authority));
            request.Headers.TryAddWithoutValidation("Cookie", visitor.Cookie);
        }
        else if (visitor.Token is not null)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", visitor.Token);
        }

        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (response.StatusCode < HttpStatusCode.BadRequest)
        {
            _ = IsEndless ? 0 : await DrainAsync(response, cancellation);
            return $"{(int)response.StatusCode}";
        }

        string reason = await response.Content.ReadAsStringAsync(cancellation);

        // As in etcd, each refusal of a lock or an election has the code Unknown, and so status 500.
        bool hasFailed = response.StatusCode == HttpStatusCode.InternalServerError && !reason.Contains("\"code\":2", StringComparison.Ordinal);
        bool isClear = !hasFailed && (reason.Length > 0 || Method == "HEAD");
        return isClear ? $"{(int)response.StatusCode}" : throw new InvalidDataException($"{(int)response.StatusCode} {reason[..Math.Min(200, reason.Length)]}");
    }
}

/// <param name="Method"><c>package.Service/Method</c>.</param>
internal sealed record GrpcCall(string Method, byte[] Message) : CrowdRequest
{
    private readonly byte[] _frame = [0, .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(Message.Length)), .. Message];

    public override string ToString() => $"{Method} with {Message.Length} bytes";

    public override async Task<string> SendAsync(HttpClient http, Visitor visitor, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, "/" + Method)
        {
            Content = new ByteArrayContent(_frame) { Headers = { ContentType = new("application/grpc") } },
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.TryAddWithoutValidation("token", visitor.Token is null ? [] : [visitor.Token]);
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (IsEndless && GrpcStatus.Of(response).Code is null)
        {
            return "open";
        }

        await DrainAsync(response, cancellation);
        (StatusCode? code, string text) = GrpcStatus.Of(response);
        bool isClear = code is StatusCode.Ok || (code is not (null or StatusCode.Internal) && text.Length > 0);
        return isClear ? $"{code}" : throw new InvalidDataException($"{code} {text}");
    }
}

/// <summary>Opens a stream of the hub, and reads its first message.</summary>
internal sealed record HubCall(string Method, string Arguments, int Headers = 0) : CrowdRequest
{
    public override string ToString() => $"{Method} with {Headers} headers";

    public override async Task<string> SendAsync(HttpClient http, Visitor visitor, CancellationToken cancellation)
    {
        using ClientWebSocket socket = new();
        socket.Options.CollectHttpResponseDetails = true;
        Uri address = new UriBuilder(http.BaseAddress!) { Scheme = "ws", Path = "/hubs/cluster", Query = $"access_token={visitor.Token}" }.Uri;
        try
        {
            await socket.ConnectAsync(address, http, cancellation);
        }
        catch (WebSocketException) when (socket.HttpStatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.TooManyRequests)
        {
            return $"{(int)socket.HttpStatusCode}";
        }

        string headers = string.Join(',', Enumerable.Range(0, Headers).Select(static number => $"\"{number}\":\"\""));
        string call = $$"""{"type":4,"headers":{{{headers}}},"invocationId":"1","target":"{{Method}}","arguments":[{{Arguments}}]}""";
        byte[] messages = Encoding.UTF8.GetBytes("""{"protocol":"json","version":1}""" + $"\u001e{call}\u001e");
        await socket.SendAsync(messages, WebSocketMessageType.Text, endOfMessage: true, cancellation);
        byte[] buffer = new byte[4096];
        for (string text = ""; ;)
        {
            WebSocketReceiveResult received = await socket.ReceiveAsync(buffer, cancellation);
            text += Encoding.UTF8.GetString(buffer, 0, received.Count);
            if (Array.Find(["item", "error"], word => text.Contains($"\"{word}\":", StringComparison.Ordinal)) is { } outcome)
            {
                return outcome;
            }

            if (received.MessageType == WebSocketMessageType.Close)
            {
                throw new InvalidDataException($"closed after {text}");
            }
        }
    }
}

/// <summary>Opens the live connection of a page, and calls an unknown method with a long text.</summary>
internal sealed record LiveCall(int Characters) : CrowdRequest
{
    private readonly Lazy<byte[]> _messages = new(() =>
    [
        .. """{"protocol":"blazorpack","version":1}"""u8,
        HubFrame.HandshakeEnd,
        .. HubFrame.Call("Absent", 1, call => call.Text(new string('x', Characters)), "1"),
    ]);

    public override string ToString() => $"a message of a page with {Characters} characters";

    public override async Task<string> SendAsync(HttpClient http, Visitor visitor, CancellationToken cancellation)
    {
        using ClientWebSocket socket = new();
        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.SetRequestHeader("Cookie", visitor.Cookie);
        try
        {
            await socket.ConnectAsync(new UriBuilder(http.BaseAddress!) { Scheme = "ws", Path = "/_blazor" }.Uri, http, cancellation);
        }
        catch (WebSocketException) when (socket.HttpStatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.ServiceUnavailable)
        {
            return $"{(int)socket.HttpStatusCode}";
        }

        // A refusal arrives while the message is being sent.
        _ = socket.SendAsync(_messages.Value, WebSocketMessageType.Binary, endOfMessage: true, cancellation);
        byte[] buffer = new byte[4096];
        for (string text = ""; ;)
        {
            WebSocketReceiveResult received = await socket.ReceiveAsync(buffer, cancellation);
            text += Encoding.UTF8.GetString(buffer, 0, received.Count);
            if (Array.Find(["Absent", "more memory"], words => text.Contains(words, StringComparison.Ordinal)) is { } outcome)
            {
                return outcome;
            }

            if (received.MessageType == WebSocketMessageType.Close)
            {
                throw new InvalidDataException($"closed after {text}");
            }
        }
    }
}
