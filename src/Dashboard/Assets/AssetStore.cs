using System.IO.Compression;
using System.Reflection;
using System.Security.Cryptography;

namespace WebEtcd.Dashboard.Assets;

/// <summary>The static files of the dashboard, in memory.</summary>
internal sealed class AssetStore
{
    private readonly Dictionary<string, Asset> _assets;

    public AssetStore()
    {
        IReadOnlyDictionary<string, byte[]> files = AssetFiles.Read();
        HashSet<string> parts = [.. AssetBundle.All.SelectMany(bundle => bundle.Parts)];
        _assets = files.Where(file => !parts.Contains(file.Key)).Select(file => new Asset(file.Key, file.Value))
            .Concat(AssetBundle.All.Select(bundle => bundle.Join(files)))
            .ToDictionary(asset => asset.Path, StringComparer.Ordinal);
    }

    /// <summary>Every file that is served: bundles, and files that are not part of a bundle.</summary>
    public IEnumerable<Asset> All => _assets.Values;

    /// <summary>Returns the address of a file, relative to the base of the page. It contains the version, so that browsers can cache the file forever.</summary>
    public string Link(string path) => _assets.TryGetValue(path, out Asset? asset)
        ? $"{path}?v={asset.Version}"
        : throw new InvalidOperationException($"The dashboard has no file '{path}'.");

    /// <summary>Compresses all files with Brotli now. Few nodes need gzip, so its first request compresses a file.</summary>
    public void Compress()
    {
        foreach (Asset asset in All)
        {
            _ = asset.Brotli;
        }
    }
}

/// <summary>Reads the files of <c>wwwroot</c>. They are embedded in the assembly, because a node can be a single file and can start in any directory.</summary>
internal static class AssetFiles
{
    private const string Prefix = "wwwroot/";

    private static readonly Assembly DashboardAssembly = typeof(AssetFiles).Assembly;

    /// <summary>The files by their paths below <c>wwwroot</c>, with slashes.</summary>
    public static IReadOnlyDictionary<string, byte[]> Read() => ResourceNames().ToDictionary(PathOf, Content, StringComparer.Ordinal);

    /// <summary>The paths of the files in a folder, sorted.</summary>
    /// <param name="folder">The folder below <c>wwwroot</c>, with a slash at the end.</param>
    public static IEnumerable<string> In(string folder) => ResourceNames().Select(PathOf).Where(path => path.StartsWith(folder, StringComparison.Ordinal)).Order(StringComparer.Ordinal);

    private static IEnumerable<string> ResourceNames() => DashboardAssembly.GetManifestResourceNames().Where(name => name.StartsWith(Prefix, StringComparison.Ordinal));

    private static string PathOf(string name) => name[Prefix.Length..].Replace('\\', '/');

    private static byte[] Content(string name)
    {
        using Stream resource = DashboardAssembly.GetManifestResourceStream(name)!;
        byte[] content = new byte[resource.Length];
        resource.ReadExactly(content);
        return content;
    }
}

/// <summary>A static file in memory, plain and compressed.</summary>
internal sealed class Asset
{
    private readonly Lazy<byte[]?> _brotli;
    private readonly Lazy<byte[]?> _gzip;

    public Asset(string path, byte[] content)
    {
        Path = path;
        Content = content;
        Version = Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 8));
        ContentType = System.IO.Path.GetExtension(path) switch
        {
            ".css" => "text/css; charset=utf-8",
            ".js" => "text/javascript; charset=utf-8",
            ".svg" => "image/svg+xml",
            ".png" => "image/png",
            ".txt" => "text/plain; charset=utf-8",
            string other => throw new InvalidOperationException($"Static file '{path}': unknown file type '{other}'."),
        };
        _brotli = new Lazy<byte[]?>(() => Compress(static target => new BrotliStream(target, CompressionLevel.Optimal, leaveOpen: true)));
        _gzip = new Lazy<byte[]?>(() => Compress(static target => new GZipStream(target, CompressionLevel.Optimal, leaveOpen: true)));
    }

    /// <summary>Path below the base address, without a leading slash.</summary>
    public string Path { get; }

    public byte[] Content { get; }

    public string ContentType { get; }

    /// <summary>Hash of the content.</summary>
    public string Version { get; }

    /// <summary>A weak tag, because all encodings of the file share it.</summary>
    public string ETag => $"W/\"{Version}\"";

    /// <summary>The content compressed with Brotli; null if that does not make it smaller.</summary>
    public byte[]? Brotli => _brotli.Value;

    /// <summary>The content compressed with gzip; null if that does not make it smaller.</summary>
    public byte[]? Gzip => _gzip.Value;

    private byte[]? Compress(Func<Stream, Stream> openCompressor)
    {
        if (ContentType is "image/png")
        {
            return null;
        }

        using MemoryStream target = new();
        using (Stream compressor = openCompressor(target))
        {
            compressor.Write(Content);
        }

        return target.Length < Content.Length ? target.ToArray() : null;
    }
}
