using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>Keys as a JSON object. Comments and trailing commas are allowed when reading.</summary>
internal static class JsonKeys
{
    /// <summary>A parsed document takes 12 bytes for each token, however short that is.</summary>
    private const int FileBytesPerToken = 16;

    private static readonly JsonSerializerOptions WriteOptions = new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = KeyFile.MaxDepth };
    private static readonly JsonDocumentOptions ReadOptions = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = KeyFile.MaxDepth };

    public static byte[] Write(IReadOnlyList<NamedValue> values) => Encoding.UTF8.GetBytes(KeyTree.Of(values).ToJsonString(WriteOptions) + "\n");

    /// <exception cref="InvalidDataException">The text is not a JSON object.</exception>
    public static KeyFile Read(string text, int mostBytes)
    {
        try
        {
            byte[] json = Encoding.UTF8.GetBytes(text);
            RequireFewTokens(json, mostBytes);
            using var document = JsonDocument.Parse(json, ReadOptions);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
            {
                throw new InvalidDataException("This JSON is not an object with names and values.");
            }

            KeyFile file = new(mostBytes);
            if (!EtcdctlJson.TryRead(document.RootElement, file) && !ListJson.TryRead(document.RootElement, file))
            {
                AddEntries(file, [], document.RootElement);
            }

            return file;
        }
        catch (JsonException error)
        {
            throw new InvalidDataException($"Line {error.LineNumber + 1} is not valid JSON: {error.Message.Split(" LineNumber", 2)[0]}");
        }
        catch (InvalidOperationException)
        {
            throw new InvalidDataException("A name or value in this file contains an incomplete character.");
        }
    }

    private static void RequireFewTokens(ReadOnlySpan<byte> json, int mostBytes)
    {
        JsonReaderOptions options = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = KeyFile.MaxDepth };
        Utf8JsonReader reader = new(json, options);
        for (int left = mostBytes / FileBytesPerToken; reader.Read(); left--)
        {
            if (left == 0)
            {
                throw KeyFile.TooManyParts();
            }
        }
    }

    private static void AddEntries(KeyFile file, byte[] folder, JsonElement element)
    {
        foreach (JsonProperty property in element.EnumerateObject())
        {
            byte[] name = [.. folder, .. BinaryText.Parse(property.Name)];
            switch (property.Value.ValueKind)
            {
                case JsonValueKind.Object: AddEntries(file, [.. name, (byte)'/'], property.Value); break;
                case JsonValueKind.String: file.Add(name, BinaryText.Parse(property.Value.GetString()!)); break;
                case JsonValueKind.Null: file.Add(name, []); break;
                // Lists are stored as one value, in JSON.
                case JsonValueKind.Array: file.Add(name, JsonText.Of(property.Value)); break;
                default: file.Add(name, Encoding.UTF8.GetBytes(property.Value.GetRawText())); break;
            }
        }
    }
}

/// <summary>Reads the output of <c>etcdctl get --write-out=json</c> and of etcd's JSON gateway: a list of objects with names and values in base64.</summary>
internal static class EtcdctlJson
{
    /// <summary>Adds the keys of the document. Returns false if the document has another format.</summary>
    public static bool TryRead(JsonElement document, KeyFile file)
    {
        if (!document.TryGetProperty("header", out JsonElement header) || header.ValueKind != JsonValueKind.Object || !header.TryGetProperty("cluster_id", out _))
        {
            return false;
        }

        // Numbers are strings in the gateway's JSON. A response without keys has no "kvs".
        bool hasKeys = document.TryGetProperty("kvs", out JsonElement keys);
        int written = keys.ValueKind == JsonValueKind.Array ? keys.GetArrayLength() : 0;
        bool hasMore = document.TryGetProperty("more", out JsonElement more) && more.ValueKind == JsonValueKind.True;
        if (hasMore || (!hasKeys && document.TryGetProperty("count", out JsonElement count) && count.ToString() != "0"))
        {
            throw new InvalidDataException(
                $"This file is incomplete: it has only {Units.Plural(written, "key", "keys")} of its range. Read them again without --limit and --count-only.");
        }

        if (!hasKeys)
        {
            return document.EnumerateObject().All(member => member.Name is "header" or "count" or "more");
        }

        List<(byte[] Name, byte[] Value)> foundKeys = [];
        foreach (JsonElement key in keys.ValueKind == JsonValueKind.Array ? keys.EnumerateArray() : default)
        {
            if (BytesOf(key, "key") is not { Length: > 0 } name || BytesOf(key, "value") is not { } value)
            {
                return false;
            }

            foundKeys.Add((name, value));
        }

        foundKeys.ForEach(key => file.Add(key.Name, key.Value));
        return keys.ValueKind == JsonValueKind.Array;
    }

    /// <summary>
    /// The bytes of a field in base64; null when the field has another format. A missing field is empty, because etcdctl and etcd's gateway leave out empty
    /// fields.
    /// </summary>
    private static byte[]? BytesOf(JsonElement key, string member)
    {
        if (key.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        if (!key.TryGetProperty(member, out JsonElement text))
        {
            return [];
        }

        return text.ValueKind == JsonValueKind.String && text.TryGetBytesFromBase64(out byte[]? bytes) ? bytes : null;
    }
}

/// <summary>Reads a list of <c>/api/v1/keys</c>, which would otherwise become the keys "revision", "count" and "keys".</summary>
internal static class ListJson
{
    /// <summary>Adds the keys of the document. Returns false if the document has another format.</summary>
    /// <exception cref="InvalidDataException">The list lacks keys or values.</exception>
    public static bool TryRead(JsonElement document, KeyFile file)
    {
        if (!document.TryGetProperty("revision", out _)
            || !document.TryGetProperty("keys", out JsonElement keys)
            || keys.ValueKind != JsonValueKind.Array
            || !document.EnumerateObject().All(member => member.Name is "revision" or "count" or "folders" or "keys" or "next" or "hint")
            || !(document.TryGetProperty("count", out JsonElement count) || document.TryGetProperty("folders", out _))
            || !keys.EnumerateArray().All(key => key.ValueKind == JsonValueKind.Object && key.TryGetProperty("createRevision", out _)))
        {
            return false;
        }

        bool hasAllKeys = count.ValueKind == JsonValueKind.Number
            ? count.TryGetInt32(out int total) && total == keys.GetArrayLength()
            : !document.TryGetProperty("next", out _) && document.TryGetProperty("folders", out JsonElement folders) && folders.GetArrayLength() == 0;
        foreach (JsonElement key in hasAllKeys ? keys.EnumerateArray() : throw Incomplete())
        {
            file.Add(BytesOf(key, "key"), BytesOf(key, "value"));
        }

        return true;
    }

    private static byte[] BytesOf(JsonElement key, string member) =>
        key.TryGetProperty(member, out JsonElement text) && text.GetString() is { } value ? Encoding.UTF8.GetBytes(value)
        : key.TryGetProperty(member + "64", out JsonElement base64) && base64.TryGetBytesFromBase64(out byte[]? bytes) ? bytes
        : throw Incomplete();

    private static InvalidDataException Incomplete() =>
        new("This file is incomplete: it is one page of a list, or lacks subfolders or values. /api/v1/export returns a whole folder.");
}
