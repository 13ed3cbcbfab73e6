using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>Replaces the values of a Secret.</summary>
internal static class SecretMask
{
    // This annotation contains a copy of all values.
    private const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    // Values that begin like this were replaced before they reached the page.
    private const string HiddenStart = "(hidden, ";

    // Key of the hashes. It changes with each start and is never stored, so a value cannot be guessed from its hash.
    private static readonly byte[] HashKey = RandomNumberGenerator.GetBytes(32);

    public static bool Covers(string apiVersion, string kind) => (apiVersion, kind) is ("v1", "Secret");

    /// <summary>Whether the bytes contain the replacement of a value.</summary>
    public static bool IsIn(ReadOnlySpan<byte> value) => value.IndexOf("\"(hidden, "u8) >= 0 && value.IndexOf(", mark "u8) >= 0;

    public static void Apply(JsonObject secret, SecretDisplay display)
    {
        if (display == SecretDisplay.Shown)
        {
            return;
        }

        foreach (string section in (string[])["data", "stringData"])
        {
            Hide(secret[section] as JsonObject, _ => true, section == "data", display);
        }

        Hide((secret["metadata"] as JsonObject)?["annotations"] as JsonObject, name => name == LastApplied, false, display);
    }

    private static void Hide(JsonObject? values, Func<string, bool> isHidden, bool isBase64, SecretDisplay display)
    {
        foreach ((string name, JsonNode? value) in values?.Where(entry => isHidden(entry.Key)).ToList() ?? [])
        {
            string text = value?.ToString() ?? "";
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
