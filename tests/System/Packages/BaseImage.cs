using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Packages;

/// <summary>
/// A registry on loopback with one image, which has the libraries of this machine that a .NET program loads, and the user of Microsoft's images. With it, the image of WebEtcd can be built without a network.
/// </summary>
internal sealed partial class BaseImage : IAsyncDisposable
{
    private const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json";
    private const string ConfigurationType = "application/vnd.docker.container.image.v1+json";
    private const string LayerType = "application/vnd.docker.image.rootfs.diff.tar.gzip";
    private const string User = "1654";

    private readonly WebApplication _registry;

    private BaseImage(WebApplication registry) => _registry = registry;

    /// <summary>The name of the image for a build. The SDK uses a registry without TLS only under the name localhost.</summary>
    public string Name => $"localhost:{new Uri(_registry.Urls.Single()).Port}/base:1";

    public static async Task<BaseImage> ServeAsync()
    {
        byte[] files = await FilesAsync();
        byte[] layer = Compress(files);
        byte[] configuration = JsonSerializer.SerializeToUtf8Bytes(new
        {
            architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64",
            os = "linux",
            config = new { User, Env = new[] { "PATH=/usr/local/bin:/usr/bin", $"APP_UID={User}", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true" } },
            rootfs = new { type = "layers", diff_ids = new[] { Digest(files) } },
        });
        byte[] manifest = JsonSerializer.SerializeToUtf8Bytes(new
        {
            schemaVersion = 2,
            mediaType = ManifestType,
            config = new { mediaType = ConfigurationType, size = configuration.Length, digest = Digest(configuration) },
            layers = new[] { new { mediaType = LayerType, size = layer.Length, digest = Digest(layer) } },
        });

        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        WebApplication registry = builder.Build();
        registry.Urls.Add("http://127.0.0.1:0");
        registry.MapMethods("/v2/base/manifests/{reference}", [HttpMethods.Get, HttpMethods.Head], () => Results.Bytes(manifest, ManifestType));
        foreach ((byte[] blob, string type) in new[] { (configuration, ConfigurationType), (layer, LayerType) })
        {
            registry.MapMethods($"/v2/base/blobs/{Digest(blob)}", [HttpMethods.Get, HttpMethods.Head], () => Results.Bytes(blob, type));
        }
        await registry.StartAsync(TestContext.Current.CancellationToken);
        return new BaseImage(registry);
    }

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    private static async Task<byte[]> FilesAsync()
    {
        using MemoryStream content = new();
        await using (TarWriter archive = new(content, leaveOpen: true))
        {
            foreach (string folder in (string[])["etc/", "tmp/", "proc/", "dev/", "home/", "home/app/"])
            {
                await archive.WriteEntryAsync(new PaxTarEntry(TarEntryType.Directory, folder) { Mode = (UnixFileMode)0b111_101_101 });
            }
            byte[] users = Encoding.UTF8.GetBytes($"root:x:0:0:root:/root:/bin/false\napp:x:{User}:{User}::/home/app:/bin/false\n");
            await archive.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, "etc/passwd") { DataStream = new MemoryStream(users) });
            foreach (string library in await LibrariesAsync())
            {
                // Links are resolved, but keep their names, since programs load a library by the name of its link.
                await using FileStream file = File.OpenRead(library);
                await archive.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, library.TrimStart('/')) { DataStream = file, Mode = (UnixFileMode)0b111_101_101 });
            }
        }
        return content.ToArray();
    }

    /// <summary>The libraries that the runtime needs, and OpenSSL, which it loads for the first hash.</summary>
    private static async Task<IReadOnlyCollection<string>> LibrariesAsync()
    {
        HashSet<string> found = [.. await NeededByAsync(Directory.GetFiles(RuntimeEnvironment.GetRuntimeDirectory(), "*.so"))];
        string folder = Path.GetDirectoryName(found.First(path => Path.GetFileName(path).StartsWith("libc.", StringComparison.Ordinal)))!;
        string[] encryption = Directory.GetFiles(folder, "libssl.so.*");
        return [.. found.Union(encryption).Union(await NeededByAsync(encryption))];
    }

    private static async Task<IEnumerable<string>> NeededByAsync(string[] programs) =>
        LibraryPath().Matches((await CommandRun.OfAsync("ldd", programs)).Output).Select(match => match.Groups[1].Value);

    private static byte[] Compress(byte[] content)
    {
        using MemoryStream compressed = new();
        using (GZipStream gzip = new(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(content);
        }
        return compressed.ToArray();
    }

    private static string Digest(byte[] content) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(content));

    [GeneratedRegex(@"^\s+(?:\S+ => )?(/\S+)", RegexOptions.Multiline)]
    private static partial Regex LibraryPath();
}
