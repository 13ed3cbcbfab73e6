using System.Text.Json;
using Microsoft.Extensions.Configuration.Json;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Configuration;

/// <summary>Reads a JSON file in one key with the parser of <c>AddJsonFile</c>, whose rules for null and empty lists depend on its version.</summary>
internal sealed class SettingsFile(string key, bool isOptional) : ISettingsReader
{
    private Dictionary<string, string?> _lastGood = [];

    public string Name => key;

    public EtcdRange Range { get; } = EtcdRange.Key(key);

    public Settings Read(IEnumerable<EtcdEntry> entries)
    {
        EtcdEntry? entry = entries.FirstOrDefault();
        if (entry is null && !isOptional)
        {
            return KeepLast("the key does not exist");
        }

        try
        {
            _lastGood = entry is null ? [] : new Parser().Parse(entry.Value);
            return new Settings(_lastGood, SettingsProblem.OfEncoding(_lastGood) is { } problem ? [problem] : []);
        }
        catch (Exception error) when (error is JsonException or FormatException or InvalidOperationException)
        {
            return KeepLast($"the value {SettingsProblem.DescribeJson(error)}");
        }
    }

    private Settings KeepLast(string fault)
        => new(_lastGood, [new SettingsProblem(_lastGood.Count == 0 ? fault : $"{fault}; the last good settings stay", ProblemLevel.Unusable)]);

    private sealed class Parser() : JsonStreamConfigurationProvider(new JsonStreamConfigurationSource())
    {
        public Dictionary<string, string?> Parse(EtcdValue value)
        {
            using MemoryStream stream = new(value.Bytes.ToArray());
            Load(stream);
            return new Dictionary<string, string?>(Data, StringComparer.OrdinalIgnoreCase);
        }
    }
}
