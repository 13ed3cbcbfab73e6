using System.Text;
using System.Text.Json;

namespace WebEtcd.Node.Options;

/// <summary>Checks appsettings.json before the web host loads it, because the host ends the process for a mistake, and has no limits.</summary>
internal static class SettingsFile
{
    // The host takes quadratic time for many names, and a stack frame for each colon in a name.
    private const int MaxTokens = 5000;
    private const int MaxNameBytes = 300;

    /// <summary>Returns the mistake of the first file that the host would fail to load; null if no mistake was found.</summary>
    public static string? Check(string directory)
    {
        string environment = Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT")
            ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT")
            ?? Environments.Production;
        foreach (string name in new[] { "appsettings.json", $"appsettings.{environment}.json" })
        {
            string path = Path.Combine(directory, name);
            try
            {
                if (File.Exists(path) && MistakeOf(ConfigText.Read(path)) is { } mistake)
                {
                    return $"{path}: {mistake}";
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return $"{path}: {e.Message}";
            }
        }

        return null;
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
            return IsTooLarge(json) ? "the file has too many names, or too long ones." : FindMistakeForHost(json);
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

    /// <summary>The host reads its own sections <c>Kestrel</c> and <c>Logging</c>, although the node has flags for both.</summary>
    private static string? FindMistakeForHost(byte[] json)
    {
        using MemoryStream stream = new(json);
        IConfiguration settings = new ConfigurationBuilder().AddJsonStream(stream).Build();
        if (settings.GetSection("Kestrel:Endpoints").Exists() || settings.GetSection("Kestrel:Certificates").Exists())
        {
            return $"the section Kestrel cannot set ports or certificates. Use {NodeSettings.Section}:listen-client-urls and the flags for TLS.";
        }

        foreach ((string name, string? value) in settings.GetSection("Logging").AsEnumerable())
        {
            bool isLevel = name.Contains(":LogLevel:", StringComparison.OrdinalIgnoreCase) && !string.IsNullOrEmpty(value);
            bool isSwitch = name.Equals("Logging:CaptureScopes", StringComparison.OrdinalIgnoreCase) && value is not null;
            if ((isLevel && !Enum.TryParse<LogLevel>(value, ignoreCase: true, out _)) || (isSwitch && !bool.TryParse(value, out _)))
            {
                return $"{name} cannot be '{value}'. The level of the node's log is {NodeSettings.Section}:log-level.";
            }
        }

        return null;
    }
}
