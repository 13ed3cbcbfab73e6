using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>Replaces the values of a Secret.</summary>
internal static class SecretMask
{
    // This annotation contains a copy of all values.
    private const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    // Values that begin like this were replaced before they reached the page.
    private const string HiddenStart = "(hidden, ";

    private const int BytesPerMask = 160;

    // Key of the hashes. It changes with each start and is never stored, so a value cannot be guessed from its hash.
    private static readonly byte[] HashKey = RandomNumberGenerator.GetBytes(32);

    public static bool Covers(string apiVersion, string kind) => (apiVersion, kind) is ("v1", "Secret");

    /// <summary>Whether the bytes contain the replacement of a value.</summary>
    public static bool IsIn(ReadOnlySpan<byte> value) => value.IndexOf("\"(hidden, "u8) >= 0 && value.IndexOf(", mark "u8) >= 0;

    /// <summary>Replaces the values if the object is a Secret, and returns whether it is one.</summary>
    public static bool Apply(JsonObject content, SecretDisplay display)
    {
        bool isSecret = Covers(KubernetesObject.TextOf(content, "apiVersion"), KubernetesObject.TextOf(content, "kind"));
        if (isSecret && display != SecretDisplay.Shown)
        {
            Hide(content["data"] as JsonObject, _ => true, isBase64: true, display);
            Hide(content["stringData"] as JsonObject, _ => true, isBase64: false, display);
            Hide((content["metadata"] as JsonObject)?["annotations"] as JsonObject, name => name == LastApplied, isBase64: false, display);
        }

        return isSecret;
    }

    private static void Hide(JsonObject? values, Func<string, bool> isHidden, bool isBase64, SecretDisplay display)
    {
        foreach ((string name, JsonNode? value) in values?.Where(entry => isHidden(entry.Key)).ToList() ?? [])
        {
            ValueBudget.Build(BytesPerMask);
            string text = value is JsonObject or JsonArray ? Encoding.UTF8.GetString(JsonPieces.Of(value)) : value?.ToString() ?? "";
            if (text.StartsWith(HiddenStart, StringComparison.Ordinal))
            {
                continue;
            }

            int bytes = isBase64 ? text.Length / 4 * 3 - text.Count(character => character == '=') : Encoding.UTF8.GetByteCount(text);
            string hashText = display == SecretDisplay.Compared ? $", mark {Convert.ToHexStringLower(HMACSHA256.HashData(HashKey, Encoding.UTF8.GetBytes(text)).AsSpan(0, 4))}" : "";
            values![name] = $"{HiddenStart}{bytes} {(bytes == 1 ? "byte" : "bytes")}{hashText})";
        }
    }
}

/// <summary>How the values of a Secret are shown.</summary>
internal enum SecretDisplay
{
    /// <summary>Only the sizes of the values are shown.</summary>
    Hidden,

    /// <summary>The sizes of the values and a keyed hash are shown, so that two versions can be compared.</summary>
    Compared,

    /// <summary>The values are shown as <c>kubectl</c> prints them.</summary>
    Shown,
}
