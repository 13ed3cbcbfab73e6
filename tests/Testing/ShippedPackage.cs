using System.Text.Json;
using System.Xml.Linq;

namespace WebEtcd.Testing;

/// <summary>A NuGet package whose code is in the program.</summary>
/// <param name="Folder">Where the restore has unpacked it.</param>
public sealed record ShippedPackage(string Id, string Folder)
{
    /// <summary>Reads the direct and indirect packages from the last restore of <c>src/Node</c>.</summary>
    public static IReadOnlyList<ShippedPackage> ReadAll()
    {
        string file = Path.Combine(SolutionFolder.Path, "src", "Node", "obj", "project.assets.json");
        using var assets = JsonDocument.Parse(File.ReadAllBytes(file));
        JsonElement root = assets.RootElement;
        string[] caches = [.. root.GetProperty("packageFolders").EnumerateObject().Select(cache => cache.Name)];
        IEnumerable<JsonProperty> libraries = root.GetProperty("targets").EnumerateObject().First().Value.EnumerateObject();
        return [.. libraries.Where(HasCode).Select(library => new ShippedPackage(library.Name.Split('/')[0], FolderOf(library)))];

        string FolderOf(JsonProperty library) =>
            caches.Select(cache => Path.Combine(cache, library.Name.ToLowerInvariant())).First(Directory.Exists);
    }

    /// <summary>An element of the package's manifest, such as <c>license</c>; null if it has none.</summary>
    public string? Metadata(string name) => XDocument.Load(Directory.GetFiles(Folder, "*.nuspec").Single())
        .Descendants().FirstOrDefault(element => element.Name.LocalName == name)?.Value;

    private static bool HasCode(JsonProperty library) =>
        library.Value.GetProperty("type").GetString() == "package"
        && library.Value.TryGetProperty("runtime", out JsonElement files)
        && files.EnumerateObject().Any(file => file.Name.EndsWith(".dll", StringComparison.Ordinal));
}
