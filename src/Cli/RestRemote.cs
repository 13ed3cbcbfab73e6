using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The connection of an <see cref="EndpointLoop"/> to one member.</summary>
internal sealed class RestRemote : MemberRemote
{
    private const int MaxAnswerBytes = 256 << 20;

    /// <inheritdoc cref="MemberRemote(Uri, ClientTls, string)"/>
    public RestRemote(Uri endpoint, ClientTls tls, string userAgent)
        : base(endpoint, tls, userAgent)
    {
        Http.MaxResponseContentBufferSize = MaxAnswerBytes;

        // A member that is cut off then refuses requests and ends streams, instead of letting them wait.
        Http.DefaultRequestHeaders.Add("Grpc-Metadata-Hasleader", "true");
    }

    /// <summary>Returns a route with its query. Parameters without a value are left out.</summary>
    public static string TargetOf(string route, params IEnumerable<(string Name, string? Value)> parameters) => $"{route}?" + string.Join(
        '&', parameters.Where(static pair => pair.Value is not null).Select(static pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value!)}"));

    /// <param name="login">Name and password, separated by a colon; null with a token, or to call without a user.</param>
    public async Task SignInAsync(string? login, string? token, CancellationToken cancellation)
    {
        if (token is not null)
        {
            SendToken(token);
        }

        await SignInAsync(login, cancellation);
    }

    public async Task<JsonElement> GetAsync(string target, CancellationToken cancellation)
    {
        using HttpResponseMessage response = await Http.GetAsync(UrlOf(target), cancellation);
        return await ReadJsonAsync(response, cancellation);
    }

    /// <param name="body">Not empty, because the runtime may silently repeat a request without a body.</param>
    public async Task<JsonElement> PostAsync(string target, byte[] body, string? note, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, UrlOf(target)) { Content = new ByteArrayContent(body) };
        if (note is not null)
        {
            request.Headers.Add(ChangeNote.Header, Uri.EscapeDataString(note));
        }

        using HttpResponseMessage response = await Http.SendAsync(request, cancellation);
        return await ReadJsonAsync(response, cancellation);
    }

    /// <summary>Opens a stream of server-sent events.</summary>
    public async Task<HttpResponseMessage> OpenAsync(string target, string? lastEventId, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, UrlOf(target));
        if (lastEventId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastEventId);
        }

        HttpResponseMessage response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (!response.IsSuccessStatusCode)
        {
            using (response)
            {
                await ReadJsonAsync(response, cancellation);
            }
        }

        return response;
    }

    private static Uri UrlOf(string target) => new($"{RestRoot}/{target}", UriKind.Relative);
}
