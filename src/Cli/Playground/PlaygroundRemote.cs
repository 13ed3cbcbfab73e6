using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Playground;

/// <summary>Calls the nodes at their client ports.</summary>
internal sealed class PlaygroundRemote : IDisposable
{
    /// <summary>Part of the error of a write without a token while authentication is on.</summary>
    private const string NoUserError = "user name is empty";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Longer than a node waits for a change of members, so that its answer arrives.</summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = new(HttpHandlers.Create()) { Timeout = RequestTimeout };
    private readonly HttpClient _patientHttp = new(HttpHandlers.Create()) { Timeout = ChangeTimeout };

    public PlaygroundRemote(string token) => _http.DefaultRequestHeaders.Add(PlaygroundAccess.TokenHeader, token);

    /// <summary>
    /// Sets the members from which and to which a node drops messages, and restores its other links. Returns the error message; null for success.
    /// </summary>
    public Task<string?> SetCutsAsync(PlaygroundNode node, IReadOnlyList<string> inbound, IReadOnlyList<string> outbound) =>
        PostSettingAsync(node, $"{PlaygroundAccess.CutsPath}?inbound={string.Join(',', inbound)}&outbound={string.Join(',', outbound)}");

    /// <summary>Slows the links of a node to these members, and ends its other delays. Returns the error message; null for success.</summary>
    public Task<string?> SetRoundTripsAsync(PlaygroundNode node, IReadOnlyDictionary<string, int> roundTripsMs) =>
        PostSettingAsync(node, $"{PlaygroundAccess.DelaysPath}?{string.Join('&', roundTripsMs.Select(link => $"{link.Key}={link.Value}"))}");

    public Task<string?> SetDiskDelayAsync(PlaygroundNode node, int milliseconds) =>
        PostSettingAsync(node, $"{PlaygroundAccess.SlowPath}?ms={milliseconds.ToString(CultureInfo.InvariantCulture)}");

    public Task<string?> DamageAsync(PlaygroundNode node) => PostSettingAsync(node, PlaygroundAccess.DamagePath);

    /// <summary>Does not wait until the snapshot is taken.</summary>
    public Task<string?> RequestSnapshotAsync(PlaygroundNode node) => PostSettingAsync(node, PlaygroundAccess.SnapshotPath);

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

    /// <summary>Returns null if the node does not answer.</summary>
    public async Task<NodeReport?> ReadReportAsync(PlaygroundNode node, bool withEvents)
    {
        try
        {
            Uri address = new(node.ListenAddress, PlaygroundAccess.ReportPath + (withEvents ? "?events" : ""));
            return await _http.GetFromJsonAsync(address, PlaygroundJson.Default.NodeReport);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException or JsonException or IOException)
        {
            return null;
        }
    }

    /// <summary>Returns the error message; null for success.</summary>
    public async Task<string?> PutAsync(PlaygroundNode node, string key, string value, string? userToken)
    {
        JsonObject put = new()
        {
            ["key"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(key)),
            ["value"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(value)),
        };
        return (await CallAsync(_http, node, "/v3/kv/put", put, userToken, "start the writes")).Problem;
    }

    /// <param name="call">One of list, add, promote, remove.</param>
    public Task<(JsonElement Answer, string? Problem)> ChangeMembersAsync(PlaygroundNode node, string call, JsonObject request, string? userToken) =>
        CallAsync(_patientHttp, node, "/v3/cluster/member/" + call, request, userToken, "do this");

    public void Dispose()
    {
        _http.Dispose();
        _patientHttp.Dispose();
    }

    /// <param name="task">What the user must do on a page if the call needs a token.</param>
    private static async Task<(JsonElement Answer, string? Problem)> CallAsync(
        HttpClient http, PlaygroundNode node, string path, JsonObject body, string? userToken, string task)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(node.ListenAddress, path))
            {
                Content = new ByteArrayContent(JsonText.Of(body)),
            };
            if (userToken is not null)
            {
                request.Headers.TryAddWithoutValidation("Authorization", userToken);
            }

            using HttpResponseMessage response = await http.SendAsync(request);
            string answer = await response.Content.ReadAsStringAsync();
            if (response.IsSuccessStatusCode)
            {
                return (JsonElement.Parse(answer), null);
            }

            string error = ErrorOf(answer);
            bool needsUser = userToken is null && error.Contains(NoUserError, StringComparison.Ordinal);
            return (default, needsUser ? $"authentication is on, so {task} on a page where you are signed in" : $"{node.Name}: {error}");
        }
        catch (OperationCanceledException)
        {
            // A node without a quorum runs, and lets the call wait.
            return (default, $"{node.Name} has not confirmed it within {http.Timeout.TotalSeconds} s");
        }
        catch (Exception error) when (error is HttpRequestException or JsonException)
        {
            return (default, $"{node.Name} does not answer");
        }
    }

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
                HttpStatusCode.NotFound or HttpStatusCode.Conflict => $"{node.Name}: {await response.Content.ReadAsStringAsync()}",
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
