using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.Bench.Circuits;

namespace WebEtcd.Bench.Browse;

/// <summary>
/// The actions of a user in the key browser, as requests. Pages are requested as by a browser, so the times include search, rendering and network.
/// </summary>
internal sealed partial class BrowseVisits(HttpClient http, RegistryTree tree, Random random)
{
    public IReadOnlyList<(string Name, Func<Task> Run)> All =>
    [
        ("open the root", () => PageAsync("/ui/keys")),
        ("open a folder of namespaces", () => PageAsync("/ui/keys?prefix=/registry/pods/")),
        ("open a folder of a namespace", () => PageAsync("/ui/keys?prefix=" + RegistryTree.NamespaceFolder(random.Next(3000)))),
        ("open the largest folder", () => PageAsync("/ui/keys?prefix=" + RegistryTree.LargeFolder)),
        ("page on in the largest folder", NextPageAsync),
        ("search by prefix", () => PageAsync($"/ui/keys?prefix={RegistryTree.LargeFolder}node-0{random.Next(10)}")),
        ("search by substring, found soon", () => PageAsync($"/ui/keys?prefix={RegistryTree.NamespaceFolder(random.Next(3000))}&contains=app-00")),
        ("search by substring everywhere", () => PageAsync($"/ui/keys?contains={random.Next():x8}")),
        ("find by name, first result", () => FindAsync($"in=names&find={tree.Key(random.Next(tree.Count))[^8..]}")),
        ("find by value, first result", () => FindAsync("in=values&find=thing")),
        ("open a key", () => PageAsync("/ui/keys?prefix=/registry/&key=" + tree.Key(random.Next(tree.Count)))),
        ("edit a key (compare and swap)", EditAsync),
    ];

    /// <summary>Searches that read all keys until they find something.</summary>
    public IReadOnlyList<(string Name, Func<Task> Run)> Searches =>
    [
        ("find by name", () => FindAsync($"in=names&find={tree.Key(random.Next(tree.Count))[^8..]}")),
        ("find by value", () => FindAsync($"in=values&find={random.Next():x8}", "Nothing found")),
    ];

    private string? _nextPage;

    private async Task<string> PageAsync(string address)
    {
        using HttpResponseMessage response = await http.GetAsync(address);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    // Results arrive in the open page, so this time includes opening it.
    private Task FindAsync(string query, string elementClass = "hit__name") => OpenPage.VisitAsync(http, "/ui/keys?" + query, elementClass);

    private async Task NextPageAsync()
    {
        string page = await PageAsync(_nextPage ?? "/ui/keys?prefix=" + RegistryTree.LargeFolder);
        _nextPage = Cursor().Match(page) is { Success: true } match
            ? $"/ui/keys?prefix={RegistryTree.LargeFolder}&from={match.Groups[1].Value}"
            : throw new InvalidDataException("a page of the largest folder has no link to a next page");
    }

    private async Task EditAsync()
    {
        string key = Convert.ToBase64String(Encoding.UTF8.GetBytes(tree.Key(random.Next(tree.Count))));
        string value = Convert.ToBase64String(Encoding.UTF8.GetBytes($"edited {random.Next()}"));
        var change = new
        {
            compare = new[] { new { key, target = "VERSION", result = "GREATER", version = "0" } },
            success = new[] { new { request_put = new { key, value } } },
        };
        using HttpResponseMessage response = await http.PostAsJsonAsync("/v3/kv/txn", change);
        string text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        if (!text.Contains("\"succeeded\":true", StringComparison.Ordinal))
        {
            throw new InvalidDataException("a key of the tree is missing: the node has other keys");
        }
    }

    [GeneratedRegex("&(?:amp;)?from=([A-Za-z0-9_-]+)\"[^>]*>Next page")]
    private static partial Regex Cursor();
}
