using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>
/// Recognizes JSON that is an answer of etcd or of this server. Its members must never become keys: it gives the keys that it lists, or is refused.
/// An export has only objects and strings, so the numbers and lists of an answer distinguish the two. The exception is the gateway's header,
/// which has only strings too.
/// </summary>
internal static class SavedAnswers
{
    private const int MaxQuotedCharacters = 200;

    public static bool IsAnswer(JsonElement document) => ErrorOf(document) is not null || IsEtcds(document) || IsList(document);

    /// <summary>Whether an export has a folder like the header of an answer.</summary>
    public static bool CouldPassForAnswer(JsonObject export) =>
        new[] { export["header"], export["Header"], (export["result"] as JsonObject)?["header"] }
            .Any(folder => folder is JsonObject header && header.ContainsKey("cluster_id"));

    /// <exception cref="InvalidDataException">The answer is an error, or lacks keys or values.</exception>
    public static void Read(JsonElement document, KeyFile file)
    {
        if (ErrorOf(document) is { } error)
        {
            throw new InvalidDataException(
                $"This file is the error that a server answered: “{error[..Math.Min(error.Length, MaxQuotedCharacters)]}”. "
                + "Export the keys again, with curl --fail.");
        }

        if (IsEtcds(document))
        {
            ReadRange(document, file);
        }
        else
        {
            ReadList(document, file);
        }
    }

    /// <summary>The text of an error of <c>/api/v1</c>, of the JSON gateway or of one of its streams; null for other documents.</summary>
    private static string? ErrorOf(JsonElement document)
    {
        JsonElement inner = Member(document, "error");
        JsonElement text =
            IsNumber(document, "status") && Has(document, "title") && HasOnly(document, "type", "title", "status", "code", "detail", "instance")
                ? Member(document, Has(document, "detail") ? "detail" : "title")
            : IsNumber(document, "code") && HasOnly(document, "error", "code", "message", "details") ? Member(document, "message")
            : (IsNumber(inner, "grpc_code") || IsNumber(inner, "code")) && HasOnly(document, "error") ? Member(inner, "message")
            : default;
        return text.ValueKind == JsonValueKind.String ? text.GetString() : null;
    }

    // The gateway writes numbers as strings, and wraps the messages of a stream. etcdctl watch writes "Header".
    private static bool IsEtcds(JsonElement document) =>
        HasHeader(document, "header") || HasHeader(document, "Header") || HasHeader(Member(document, "result"), "header");

    private static bool HasHeader(JsonElement message, string name)
    {
        JsonElement header = Member(message, name);
        return Has(header, "cluster_id") && (IsNumber(header, "cluster_id") || Has(header, "member_id") || Has(message, "kvs") || Has(message, "count"));
    }

    private static bool IsList(JsonElement document) =>
        IsNumber(document, "revision")
        && Member(document, "keys") is { ValueKind: JsonValueKind.Array } keys
        && (Has(document, "count") || Has(document, "folders") || Has(document, "dryRun") || Has(document, "searched"))
        && keys.EnumerateArray().All(key => Has(key, "key") || Has(key, "key64"));

    /// <summary>Reads the output of <c>etcdctl get --write-out=json</c> and of the gateway: names and values in base64. Empty fields are left out there.</summary>
    private static void ReadRange(JsonElement document, KeyFile file)
    {
        JsonElement list = Member(document, "kvs");
        JsonElement[] keys = list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray()] : [];
        bool isOnlyCounted = !Has(document, "kvs") && Has(document, "count") && Member(document, "count").ToString() != "0";
        if (isOnlyCounted || Member(document, "more").ValueKind == JsonValueKind.True)
        {
            throw new InvalidDataException(
                $"This file is incomplete: it has only {Units.Plural(keys.Length, "key", "keys")} of its range. Read them again without --limit and --count-only.");
        }

        if (keys.Length == 0)
        {
            throw new InvalidDataException("This file is an answer of etcd without a list of keys. Check the prefix of etcdctl get --write-out=json.");
        }

        bool isEncoded = false;
        foreach (JsonElement key in keys)
        {
            byte[] name = Base64Of(Member(key, "key"));
            file.Add(name, Has(key, "value") ? Base64Of(Member(key, "value")) : null);

            // A decoded name such as billing/port is valid base64 by accident, but gives no text.
            isEncoded = isEncoded || KeyText.IsText(name) || Member(key, "key").GetString()!.AsSpan().ContainsAny('=', '+');
        }

        if (!isEncoded)
        {
            throw NotBase64();
        }
    }

    /// <summary>Reads a list of <c>/api/v1/keys</c>. The answers of a search, an import and a replacement have names but no values.</summary>
    private static void ReadList(JsonElement document, KeyFile file)
    {
        JsonElement keys = Member(document, "keys");
        bool hasAllKeys = IsNumber(document, "count")
            ? Member(document, "count").TryGetInt32(out int total) && total == keys.GetArrayLength()
            : !Has(document, "next") && Member(document, "folders") is { ValueKind: JsonValueKind.Array } folders && folders.GetArrayLength() == 0;
        foreach (JsonElement key in hasAllKeys ? keys.EnumerateArray() : throw IncompleteList())
        {
            file.Add(BytesOf(key, "key"), BytesOf(key, "value"));
        }
    }

    private static byte[] BytesOf(JsonElement key, string name) =>
        Member(key, name) is { ValueKind: JsonValueKind.String } text ? Encoding.UTF8.GetBytes(text.GetString()!)
        : Has(key, name + "64") ? Base64Of(Member(key, name + "64"))
        : throw IncompleteList();

    private static byte[] Base64Of(JsonElement text) =>
        (text.ValueKind == JsonValueKind.String ? Base64Text.Decode(text.GetString()) : null) ?? throw NotBase64();

    /// <summary>Returns an undefined element if there is no such member.</summary>
    private static JsonElement Member(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out JsonElement member) ? member : default;

    private static bool Has(JsonElement element, string name) => Member(element, name).ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    private static bool IsNumber(JsonElement element, string name) => Member(element, name).ValueKind == JsonValueKind.Number;

    private static bool HasOnly(JsonElement element, params string[] names) => element.EnumerateObject().All(member => names.Contains(member.Name));

    private static InvalidDataException NotBase64() =>
        new("This file is an answer of etcd, but its names and values are not in base64. Import the answer as it was, without decoding it.");

    private static InvalidDataException IncompleteList() =>
        new("This file is incomplete: it is one page of a list, or lacks subfolders or values. /api/v1/export returns a whole folder.");
}
