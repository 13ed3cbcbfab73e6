using System.Text.Json.Nodes;

namespace WebEtcd.Bench.Growth;

/// <summary>A GET request whose CPU time is measured.</summary>
/// <param name="Address">Returns the address. It is called before each request, and is not measured.</param>
/// <param name="Scans">Whether the read must visit every key or change of its range, however short its answer is.</param>
internal sealed record MeasuredRead(string Title, Func<Task<string>> Address, bool Scans = false);

/// <summary>The reading routes of the REST API, and the main pages. Routes that only open a stream or need a standby or backups are left out.</summary>
internal static class MeasuredReads
{
    /// <summary>The key of the slow writer.</summary>
    public const string WrittenKey = "/api/v1/keys/other";

    private const string List = $"/api/v1/keys/{FilledStore.Root}?prefix";

    private static readonly string[] Routes =
        ["busiest", "cluster", "copies", "elections", "findings", "leases", "limits", "runs", "slow-requests", "support", "tokens"];

    private static readonly string[] Pages = ["busiest", "cluster", "leases", "logs", "metrics", "raft", "settings", "storage", "users", "watchers"];

    /// <summary>Writes a key, so that the later pages of lists are read at an earlier revision.</summary>
    public static async Task<IReadOnlyList<MeasuredRead>> PrepareAsync(HttpClient http, int keys)
    {
        string key = FilledStore.KeyOf(keys / 2);
        string folder = FilledStore.FolderOf(keys / 2);
        JsonNode list = await ReadAsync(http, List);
        JsonNode changes = await ReadAsync(http, "/api/v1/changes");
        long revision = list["revision"]!.GetValue<long>();
        await WriteAsync(http);

        // The lists of changes come first, while the newest changes are still those that filled the store.
        return
        [
            Of("the newest 100 changes", "/api/v1/changes"),
            Of("Overview page", "/ui"),
            Of("Changes page", "/ui/changes"),
            Of("the next 100 changes", $"/api/v1/changes?cursor={changes["next"]}"),
            new("changes, a poll that finds one", async () => $"/api/v1/changes?from={await WriteAsync(http)}"),
            new("changes, a poll that finds none", async () => $"/api/v1/changes?from={await WriteAsync(http) + 1}"),
            Of("changes of a key", $"/api/v1/changes/{key}"),
            Of("changes of a folder", $"/api/v1/changes/{folder}?prefix"),
            Of("changes, a filter that matches none", "/api/v1/changes?user=nobody") with { Scans = true },
            Of("a key", $"/api/v1/keys/{key}"),
            Of("a missing key", $"/api/v1/keys/{key}-missing"),
            Of("list, first page", List),
            Of("list, second page after a write", $"{List}&cursor={list["next"]}"),
            Of("list, first page at an earlier revision", $"{List}&revision={revision}") with { Scans = true },
            Of("list of subfolders", $"/api/v1/keys/{FilledStore.Root}000/?prefix&delimiter=/"),
            Of("export of a folder", $"/api/v1/export/{folder}"),
            Of("search in a folder", $"/api/v1/search/{folder}?text=absent"),
            Of("search in all names", "/api/v1/search?text=absent&in=names") with { Scans = true },
            Of("watchers of a key", $"/api/v1/watchers/{key}"),
            .. Routes.Select(route => Of($"/api/v1/{route}", $"/api/v1/{route}")),
            Of("Keys page", "/ui/keys"),
            Of("Keys page of a folder", $"/ui/keys?prefix={Uri.EscapeDataString(folder)}"),
            .. Pages.Select(page => Of($"/ui/{page}", $"/ui/{page}")),
        ];
    }

    /// <summary>Returns the revision of the write.</summary>
    public static async Task<long> WriteAsync(HttpClient http)
    {
        using var value = new StringContent("v");
        using HttpResponseMessage response = await http.PutAsync(new Uri(WrittenKey, UriKind.Relative), value);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["revision"]!.GetValue<long>();
    }

    private static MeasuredRead Of(string title, string address) => new(title, () => Task.FromResult(address));

    private static async Task<JsonNode> ReadAsync(HttpClient http, string address) =>
        JsonNode.Parse(await http.GetStringAsync(new Uri(address, UriKind.Relative)))!;
}
