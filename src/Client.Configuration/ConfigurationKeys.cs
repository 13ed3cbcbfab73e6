using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Configuration;

/// <summary>Converts keys of the cluster to keys of the configuration: slashes become colons, and JSON becomes sections.</summary>
internal sealed class ConfigurationKeys(string prefix, bool expandJson) : ISettingsReader
{
    private static readonly JsonDocumentOptions ParserOptions = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    private Dictionary<EtcdKey, Section> _sections = [];

    public string Name => prefix;

    public EtcdRange Range { get; } = EtcdRange.Prefix(prefix);

    /// <summary>A key overrides the same name inside a JSON value, because its entry comes later in the order of keys.</summary>
    public Settings Read(IEnumerable<EtcdEntry> entries)
    {
        Dictionary<EtcdKey, Section> sections = [];
        Dictionary<string, string?> data = new(StringComparer.OrdinalIgnoreCase);
        Dictionary<string, (string Spelling, string Section)> origins = new(StringComparer.OrdinalIgnoreCase);
        List<SettingsProblem> problems = [];
        foreach (EtcdEntry entry in entries)
        {
            string name = entry.Key.ToString()[prefix.Length..].Trim('/').Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal);
            if (name.Length == 0)
            {
                continue;
            }

            Section? last = _sections.GetValueOrDefault(entry.Key);
            Section section = sections[entry.Key] = last?.Entry == entry ? last : ReadSection(name, entry, last);
            if (section.Problem is { } problem)
            {
                problems.Add(problem);
            }

            foreach ((string setting, string? value) in section.Data)
            {
                if (origins.TryGetValue(setting, out (string Spelling, string Section) origin) && (origin.Spelling != setting || origin.Section == name))
                {
                    problems.Add(new SettingsProblem($"two keys name the same setting; '{setting}' overrides '{origin.Spelling}'", ProblemLevel.Hint));
                }

                origins[setting] = (setting, name);
                data[setting] = value;
            }
        }

        _sections = sections;
        return new Settings(data, problems);
    }

    private Section ReadSection(string name, EtcdEntry entry, Section? last)
    {
        Section plain = new(entry, new() { [name] = entry.Value.ToString() }, IsJson: false);
        if (!expandJson)
        {
            return plain;
        }

        // Decodes as AddJsonFile does: a byte order mark names the encoding, and invalid bytes become replacement characters.
        using StreamReader reader = new(new ReadOnlyMemoryStream(entry.Value.Bytes));
        string text = reader.ReadToEnd();
        try
        {
            using var document = JsonDocument.Parse(text, ParserOptions);
            if (document.RootElement.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            {
                return plain;
            }

            Dictionary<string, string?> data = JsonSettings.ParseSection(name, document.RootElement);
            return new Section(entry, data, IsJson: true, SettingsProblem.OfEncoding(data));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            string fault = $"'{name}' {SettingsProblem.DescribeJson(error)}";
            if (last is { IsJson: true } && last.Entry.CreateRevision == entry.CreateRevision)
            {
                return last with { Entry = entry, Problem = new SettingsProblem($"{fault}; its last good settings stay", ProblemLevel.Stale) };
            }

            return LevelOfInvalidJson(text) is { } level ? plain with { Problem = new SettingsProblem($"{fault}; it is taken as text", level) } : plain;
        }
    }

    // Templates and IPv6 addresses begin with a bracket too. Only a quoted name shows that the text was meant as JSON.
    private static ProblemLevel? LevelOfInvalidJson(string text)
    {
        Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { CommentHandling = JsonCommentHandling.Skip });
        ProblemLevel? level = null;
        try
        {
            while (reader.Read() && reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
            {
                level = ProblemLevel.Hint;
            }

            return reader.TokenType == JsonTokenType.PropertyName ? ProblemLevel.Stale : level;
        }
        catch (JsonException)
        {
            return level;
        }
    }

    /// <summary>The settings of one key.</summary>
    private sealed record Section(EtcdEntry Entry, Dictionary<string, string?> Data, bool IsJson, SettingsProblem? Problem = null);
}
