using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;

namespace WebEtcd.Extensions.Configuration;

/// <summary>Converts JSON to settings with the parser of <c>AddJsonFile</c>, whose rules for null and empty lists depend on its version.</summary>
internal static class JsonSettings
{
    private const string WrapperName = "_";

    private static readonly JsonReaderOptions ReaderOptions = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <exception cref="JsonException">The file is not JSON.</exception>
    /// <exception cref="FormatException">The file is no object, or names a setting twice.</exception>
    /// <exception cref="InvalidOperationException">A string is not valid Unicode.</exception>
    public static Dictionary<string, string?> ParseFile(byte[] file) => new Parser().Parse(file);

    /// <summary>Returns the settings of a value under a name. Unlike in a file, a setting may be repeated: its last value counts.</summary>
    /// <exception cref="InvalidOperationException">A string is not valid Unicode.</exception>
    public static Dictionary<string, string?> ParseSection(string name, JsonElement value)
    {
        Dictionary<string, string?> data = new(StringComparer.OrdinalIgnoreCase);
        foreach ((string setting, string? text) in SettingsOf(name, value))
        {
            data[setting] = text;
        }

        return data;
    }

    private static IEnumerable<(string Setting, string? Text)> SettingsOf(string name, JsonElement value)
    {
        try
        {
            return ParseFile(FileOf(value)).Select(setting => (name + setting.Key[WrapperName.Length..], setting.Value));
        }
        catch (Exception error) when (error is FormatException or JsonException)
        {
            // The parser refuses a repeated setting, and the wrapper can exceed its depth. It accepts the parts one by one.
            return PartsOf(value).SelectMany(part => SettingsOf(ConfigurationPath.Combine(name, part.Name), part.Value));
        }
    }

    private static IEnumerable<(string Name, JsonElement Value)> PartsOf(JsonElement value) => value.ValueKind == JsonValueKind.Object
        ? value.EnumerateObject().Select(member => (member.Name, member.Value))
        : value.EnumerateArray().Select((item, index) => ($"{index}", item));

    /// <summary>Wraps a value, because a file must be an object.</summary>
    private static byte[] FileOf(JsonElement value)
    {
        byte[] json = Encoding.UTF8.GetBytes(value.GetRawText());

        // Every version of the parser reads {} as null. Before version 10 it reads null as an empty text, and since then [].
        // The binder cannot pass that text to a number or to a constructor's list, and silently drops such a record from its collection.
        Utf8JsonReader reader = new(json, ReaderOptions);
        int? openingBracket = null;
        while (reader.Read())
        {
            int position = (int)reader.TokenStartIndex;
            if (reader.TokenType == JsonTokenType.Null)
            {
                "{  }"u8.CopyTo(json.AsSpan(position));
            }
            else if (reader.TokenType == JsonTokenType.EndArray && openingBracket is { } start)
            {
                json[start] = (byte)'{';
                json[position] = (byte)'}';
            }

            openingBracket = reader.TokenType == JsonTokenType.StartArray ? position : null;
        }

        return [.. Encoding.UTF8.GetBytes($"{{\"{WrapperName}\":"), .. json, .. "}"u8];
    }

    private sealed class Parser() : JsonStreamConfigurationProvider(new JsonStreamConfigurationSource())
    {
        public Dictionary<string, string?> Parse(byte[] file)
        {
            using MemoryStream stream = new(file);
            Load(stream);
            return new Dictionary<string, string?>(Data, StringComparer.OrdinalIgnoreCase);
        }
    }
}
