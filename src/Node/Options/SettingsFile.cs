using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;

namespace WebEtcd.Node.Options;

/// <summary>
/// Reads the <c>WebEtcd</c> section from the sources of an ASP.NET Core application. The web host never gets this configuration.
/// Each file is checked first, because the library that loads it has no limits.
/// </summary>
internal static class SettingsFile
{
    // The library takes quadratic time for many names, and a stack frame for each colon in a name.
    private const int MaxTokens = 5000;
    private const int MaxNameBytes = 300;

    /// <param name="settings">See <see cref="NodeSettings.Read"/>.</param>
    /// <param name="mistake">The mistake of the first file that cannot be used.</param>
    public static bool TryRead(
        string directory, [NotNullWhen(true)] out IReadOnlyDictionary<string, string?>? settings, [NotNullWhen(false)] out string? mistake)
    {
        // Later sources override earlier ones. A member whose data-dir came from a source that is dropped here would start empty.
        using ConfigurationManager sources = new();
        sources.AddEnvironmentVariables("ASPNETCORE_").AddEnvironmentVariables("DOTNET_");
        string environment = sources[HostDefaults.EnvironmentKey] ?? Environments.Production;
        mistake = AddFile(sources, Path.Combine(directory, "appsettings.json"))
            ?? AddFile(sources, Path.Combine(directory, $"appsettings.{environment}.json"));
        sources.AddEnvironmentVariables();
        settings = mistake is null ? NodeSettings.Read(sources) : null;
        return mistake is null;
    }

    public static string? MistakeOf(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return "the file is empty. Delete it, or write {} into it.";
        }

        try
        {
            byte[] json = Encoding.UTF8.GetBytes(text);
            return IsTooLarge(json) ? "the file has too many names, or too long ones." : FindKestrelSettings(json);
        }
        catch (JsonException e)
        {
            return $"line {e.LineNumber + 1}: {e.Message.Split(" LineNumber", 2)[0]}";
        }
        catch (Exception e) when (e is FormatException or InvalidOperationException)
        {
            return e.Message;
        }
    }

    /// <summary>Returns the file's mistake; null if the file was added, or does not exist.</summary>
    private static string? AddFile(ConfigurationManager sources, string path)
    {
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            string text = ConfigText.Read(path);
            if (MistakeOf(text) is { } mistake)
            {
                return $"{path}: {mistake}";
            }

            using MemoryStream stream = new(Encoding.UTF8.GetBytes(text));
            sources.AddJsonStream(stream);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"{path}: {e.Message}";
        }
    }

    private static bool IsTooLarge(byte[] json)
    {
        Utf8JsonReader reader = new(json, new JsonReaderOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = 8 });
        for (int tokens = 1; reader.Read(); tokens++)
        {
            if (tokens > MaxTokens || (reader.TokenType == JsonTokenType.PropertyName && reader.ValueSpan.Length > MaxNameBytes))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>These settings have no effect, so the node would lack the ports or the TLS that the file asks for.</summary>
    private static string? FindKestrelSettings(byte[] json)
    {
        using MemoryStream stream = new(json);
        IConfiguration settings = new ConfigurationBuilder().AddJsonStream(stream).Build();
        return settings.GetSection("Kestrel:Endpoints").Exists() || settings.GetSection("Kestrel:Certificates").Exists()
            ? $"the section Kestrel cannot set ports or certificates. Use {NodeSettings.Section}:listen-client-urls and the flags for TLS."
            : null;
    }
}
