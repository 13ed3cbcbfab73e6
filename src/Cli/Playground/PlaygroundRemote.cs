using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Cli.Connections;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Playground;

/// <summary>Calls the nodes at their client ports.</summary>
internal sealed class PlaygroundRemote : IDisposable
{
    /// <summary>Part of the error of a write without a token while authentication is on.</summary>
    private const string NoUserError = "user name is empty";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly HttpClient _http = new(HttpHandlers.Create()) { Timeout = RequestTimeout };

    public PlaygroundRemote(string token) => _http.DefaultRequestHeaders.Add(PlaygroundAccess.TokenHeader, token);

    /// <summary>Sets the members from which and to which a node drops messages, and restores its other links. Returns the error message; null for success.</summary>
    public Task<string?> SetCutsAsync(PlaygroundNode node, IReadOnlyList<string> inbound, IReadOnlyList<string> outbound) =>
        PostSettingAsync(node, $"{PlaygroundAccess.CutsPath}?inbound={string.Join(',', inbound)}&outbound={string.Join(',', outbound)}");

    public Task<string?> SetDiskDelayAsync(PlaygroundNode node, int milliseconds) =>
        PostSettingAsync(node, $"{PlaygroundAccess.SlowPath}?ms={milliseconds.ToString(CultureInfo.InvariantCulture)}");

    /// <summary>Reads the member ID, leader, term and revision of a node; null if the node does not answer.</summary>
    public async Task<PlaygroundStatus?> ReadStatusAsync(PlaygroundNode node)
    {
        try
        {
            using HttpResponseMessage response = await _http.PostAsync(new Uri(node.ListenAddress, "/v3/maintenance/status"), new StringContent("{}"));
            var status = JsonElement.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
            return PlaygroundStatus.Of(status);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException or JsonException or KeyNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Returns the error message; null for success.</summary>
    public async Task<string?> PutAsync(PlaygroundNode node, string key, string value, string? userToken)
    {
        try
        {
            JsonObject put = new() { ["key"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(key)), ["value"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(value)) };
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(node.ListenAddress, "/v3/kv/put")) { Content = new ByteArrayContent(JsonText.Of(put)) };
            if (userToken is not null)
            {
                request.Headers.TryAddWithoutValidation("Authorization", userToken);
            }

            using HttpResponseMessage response = await _http.SendAsync(request);
            if (response.IsSuccessStatusCode)
            {
                return null;
            }

            string error = ErrorOf(await response.Content.ReadAsStringAsync());
            return userToken is null && error.Contains(NoUserError, StringComparison.Ordinal)
                ? "authentication is on, so start the writes on a page where you are signed in"
                : $"{node.Name}: {error}";
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return $"{node.Name} does not answer";
        }
    }

    public void Dispose() => _http.Dispose();

    private static string ErrorOf(string answer)
    {
        try
        {
            using var document = JsonDocument.Parse(answer);
            return document.RootElement.TryGetProperty("message", out JsonElement message) ? message.ToString() : answer;
        }
        catch (JsonException)
        {
            return answer;
        }
    }

    /// <summary>Returns the error message; null for success.</summary>
    private async Task<string?> PostSettingAsync(PlaygroundNode node, string path)
    {
        try
        {
            using HttpResponseMessage response = await _http.PostAsync(new Uri(node.ListenAddress, path), null);
            return response.StatusCode switch
            {
                HttpStatusCode.NoContent => null,
                HttpStatusCode.NotFound => $"{node.Name}: {await response.Content.ReadAsStringAsync()}",
                _ => $"{node.Name} refuses: {(int)response.StatusCode}",
            };
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return $"{node.Name} does not answer";
        }
    }
}

/// <param name="LeaderId">The member ID of the leader; 0 if there is no leader.</param>
internal sealed record PlaygroundStatus(ulong MemberId, ulong LeaderId, ulong Term, long Revision)
{
    /// <summary>Reads a response of the JSON gateway, which omits zeros.</summary>
    public static PlaygroundStatus Of(JsonElement status)
    {
        JsonElement header = status.GetProperty("header");
        return new PlaygroundStatus(
            (ulong)Number(header, "member_id"), (ulong)Number(status, "leader"), (ulong)Number(status, "raftTerm"), (long)Number(header, "revision"));
    }

    private static decimal Number(JsonElement message, string name) =>
        message.TryGetProperty(name, out JsonElement value) ? decimal.Parse(value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture) : 0;
}
