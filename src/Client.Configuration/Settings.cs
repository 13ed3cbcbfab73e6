using System.Text.Json;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Configuration;

/// <summary>The configuration that the keys of one revision give.</summary>
internal sealed record Settings(Dictionary<string, string?> Data, IReadOnlyList<SettingsProblem> Problems);

/// <summary>Converts keys to settings. It remembers the last good settings of values, so each provider has its own.</summary>
internal interface ISettingsReader
{
    /// <summary>The prefix or the key, for messages.</summary>
    string Name { get; }

    EtcdRange Range { get; }

    Settings Read(IEnumerable<EtcdEntry> entries);
}

/// <param name="Text">May name settings, but never quotes a value.</param>
internal sealed record SettingsProblem(string Text, ProblemLevel Level)
{
    /// <summary>Leaves out the message of the JSON parser, which quotes the value.</summary>
    public static string DescribeJson(Exception error) => error switch
    {
        JsonException json => $"is not valid JSON (line {json.LineNumber + 1}, byte {json.BytePositionInLine + 1})",
        FormatException => $"is not a valid settings file ({error.Message})",
        _ => "is not valid JSON (a string is not valid Unicode)",
    };

    public static SettingsProblem? OfEncoding(Dictionary<string, string?> data)
        => data.FirstOrDefault(setting => setting.Value?.Contains('\uFFFD') == true).Key is { } name
            ? new SettingsProblem($"'{name}' has a replacement character; save the JSON as UTF-8", ProblemLevel.Hint)
            : null;
}

internal enum ProblemLevel
{
    /// <summary>Is only logged.</summary>
    Hint,

    /// <summary>Also fails the health check.</summary>
    Stale,

    /// <summary>Also fails a start, unless the source is optional.</summary>
    Unusable,
}
