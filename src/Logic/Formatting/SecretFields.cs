using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Copies JSON in one pass, with a placeholder for each field or item that is a secret.</summary>
internal sealed class SecretFields
{
    /// <summary>The keyed hash of a placeholder takes as long as a pattern search in this many characters.</summary>
    private const int StepsPerPlaceholder = 100;

    private readonly byte[] _key;
    private readonly Utf8JsonWriter _copy;
    private bool _hasSecrets;

    private SecretFields(byte[] key, Utf8JsonWriter copy) => (_key, _copy) = (key, copy);

    /// <summary>Returns the JSON on one line, without its secrets; null if it has none.</summary>
    /// <param name="isKubernetes">Objects named "secret" or "serviceAccountToken" are references there, and contain no secrets.</param>
    /// <param name="isMaskedSecret">The JSON is a Kubernetes Secret whose data is masked already. It is always returned.</param>
    public static byte[]? Hide(byte[] key, JsonElement document, bool isKubernetes, bool isMaskedSecret)
    {
        ArrayBufferWriter<byte> json = new();
        using Utf8JsonWriter copy = new(json, JsonText.OneLine);
        SecretFields fields = new(key, copy);
        if (isMaskedSecret)
        {
            fields.CopyMaskedSecret(document, isKubernetes);
        }
        else
        {
            fields.Copy(document, isSecret: false, isKubernetes);
        }

        copy.Flush();
        return isMaskedSecret || fields._hasSecrets ? json.WrittenSpan.ToArray() : null;
    }

    /// <summary>Returns the text of a field; empty if the field is missing or no string.</summary>
    public static string TextOf(JsonElement fields, ReadOnlySpan<byte> name) =>
        fields.ValueKind == JsonValueKind.Object && fields.TryGetProperty(name, out JsonElement field) ? TextOf(field) : "";

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    private static bool NamesSecret(JsonElement fields) =>
        NamesSecret(fields, "name"u8) || NamesSecret(fields, "Name"u8) || NamesSecret(fields, "key"u8) || NamesSecret(fields, "Key"u8);

    private static bool NamesSecret(JsonElement fields, ReadOnlySpan<byte> name) => Secrets.IsSecretName(TextOf(fields, name));

    private static bool IsSecretFlag(string argument) => argument.StartsWith('-') && !argument.Contains('=') && Secrets.IsSecretName(argument);

    // Deployment tools keep copies of a Secret in annotations of their own.
    private void CopyMaskedSecret(JsonElement secret, bool isKubernetes)
    {
        _copy.WriteStartObject();
        foreach (JsonProperty field in secret.EnumerateObject())
        {
            JsonPieces.WriteName(_copy, field.Name);
            if (field.NameEquals("metadata"u8))
            {
                Copy(field.Value, isSecret: false, isKubernetes);
            }
            else
            {
                _copy.WriteRawValue(JsonMarshal.GetRawUtf8Value(field.Value), skipInputValidation: true);
            }
        }

        _copy.WriteEndObject();
    }

    /// <summary>Returns the text of a string, and an empty text for other values.</summary>
    /// <param name="isSecret">The name of the value, or of an object around it, marks it as a secret.</param>
    private string Copy(JsonElement value, bool isSecret, bool isKubernetes)
    {
        string text = TextOf(value);
        ValueBudget.Step(1 + text.Length);
        ValueBudget.Write(_copy.BytesCommitted + _copy.BytesPending);
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                CopyFields(value, isSecret && !isKubernetes, isKubernetes);
                break;
            case JsonValueKind.Array:
                CopyItems(value, isSecret, isKubernetes);
                break;
            case JsonValueKind.String when isSecret || Secrets.HasContent(text):
                WritePlaceholder('"' + text);
                break;
            case JsonValueKind.Number when isSecret:
                WritePlaceholder(value.GetRawText());
                break;
            case JsonValueKind.String:
                JsonPieces.WriteText(_copy, text);
                break;
            default:
                value.WriteTo(_copy);
                break;
        }

        return text;
    }

    private void CopyFields(JsonElement fields, bool isInherited, bool isKubernetes)
    {
        _copy.WriteStartObject();
        foreach (JsonProperty field in fields.EnumerateObject())
        {
            // No name repeats, so the searches for other fields run at most twice in an object.
            string name = field.Name;
            ValueBudget.Step(name.Length);
            JsonPieces.WriteName(_copy, name);
            bool isDataOfSecret = name is "data" or "stringData" && TextOf(fields, "kind"u8) == "Secret";
            bool isSecret = isDataOfSecret
                || isInherited
                || Secrets.IsSecretName(name, isFolder: field.Value.ValueKind == JsonValueKind.Object)
                || (name is "value" or "Value" && NamesSecret(fields));
            Copy(field.Value, isSecret, isKubernetes && !isDataOfSecret);
        }

        _copy.WriteEndObject();
    }

    private void CopyItems(JsonElement items, bool isSecret, bool isKubernetes)
    {
        _copy.WriteStartArray();
        string previous = "";
        foreach (JsonElement item in items.EnumerateArray())
        {
            previous = Copy(item, isSecret || IsSecretFlag(previous), isKubernetes);
        }

        _copy.WriteEndArray();
    }

    private void WritePlaceholder(string secret)
    {
        ValueBudget.Step(StepsPerPlaceholder);
        _copy.WriteStringValue(HiddenValue.For(_key, Encoding.UTF8.GetBytes(secret)));
        _hasSecrets = true;
    }
}
