using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Formatting.Kubernetes;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Calls;

/// <summary>
/// The rule that decides what is a secret. JSON and Kubernetes objects lose only their secret fields, so that their other changes stay visible.
/// Any other value is hidden as a whole. The rule protects from looks at the screen; roles decide who may read a value.
/// </summary>
internal static partial class Secrets
{
    private const string LongWords =
        "passw(or)?d|passphrase|requirepass|secret|credential|token|(api|private|access|signing|encryption|client|master)[-_. ]?key";

    // "pass" counts only as a word of its own, also in camel case.
    private const string Words = "(" + LongWords + "|((?<![a-z])pass|(?-i:(?<=[a-z])Pass)|pwd)(?![a-z]))";

    // Fields such as secretName or token_ttl describe a secret and do not contain it.
    private const string NotADescription = "(?<!name|ref|path|file|seconds|ttl)";

    // As in YAML, INI and XML, or with the value in a field of its own.
    private const string NamedSecret = Words + @"[\w.-]{0,32}" + NotADescription
        + @"\\?[""']?(\s{0,64}[:=>]|,?\s{0,32}[""']?value[""']?\s{0,8}[:=]|</name>\s{0,32}<value>)";

    // A flag of a command, or a line of two words as in the configuration of Redis.
    private const string SecretAfterSpace = @"--([\w.]{1,32}-){0,4}" + Words + @" [^\s-]"
        + @"|(?<=(^|\n)[ \t]{0,32}[\w.-]{0,64})(?-i:password|requirepass)[ \t]{1,64}\S{1,256}\r?(\n|$)";

    private const string SecretManifest = @"kind""?:\s{0,8}[""']?Secret\b";

    // A URL, or the address of a database as Go's MySQL driver takes it.
    private const string PasswordOfAddress = @"://[^/\s:@]{0,256}:[^/\s@]{1,256}@|:[^\s@]{1,256}@(tcp[46]?|unix)\(";

    // Headers of HTTP, Docker's logins, a JSON Web Token, or a private key.
    private const string KnownCredential =
        @"bearer [\w.~+/-]{8}|authorization[""']?: ?[""']?basic |""auths"":|(?-i:\.eyJ)[\w-]{8}|PRIVATE KEY( BLOCK)?-----";

    // Each match of the patterns contains one of these. Most values have none, and need no further work.
    private static readonly SearchValues<string> Hints = SearchValues.Create(
        ["pass", "pwd", "secret", "credential", "token", "key", "auth", "://", "@tcp", "@unix", "bearer ", ".eyJ"],
        StringComparison.OrdinalIgnoreCase);

    private static readonly JsonDocumentOptions JsonOptions = new() { MaxDepth = KubernetesObject.MaxLevels };

    /// <summary>Returns the value with placeholders for its secrets; null if it has none. Never throws: the node calls it while it reads.</summary>
    public static byte[]? Hide(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
        {
            return null;
        }

        bool isEnvelope = KubernetesEnvelope.IsEnvelope(value);
        if (!isEnvelope && HasSecretName(key))
        {
            return Whole(key, value);
        }

        if (!IsUtf16(value) && !HasHint(value))
        {
            return null;
        }

        try
        {
            return isEnvelope ? HideInEnvelope(key, value) : HideInText(key, value);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The value is damaged, so its secret fields cannot be found.
            return Whole(key, value);
        }
    }

    /// <summary>Returns what a list may show of the first bytes of a value: a placeholder if they contain a secret.</summary>
    public static byte[] HideStart(ReadOnlySpan<byte> key, byte[] start, bool isWhole)
    {
        if (KubernetesEnvelope.TypeOf(start) is var (version, kind))
        {
            return new KubernetesEnvelope(version, kind, "", "", default).ToBytes();
        }

        bool isSecret = isWhole ? Hide(key, start) is not null : HasSecretName(key) || HasSecretContent(start, isCut: true);
        return isSecret ? Whole(key, start) : start;
    }

    private static byte[] Whole(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Encoding.UTF8.GetBytes(HiddenValue.For(key, value));

    private static bool HasSecretName(ReadOnlySpan<byte> key) => SecretKey().IsMatch(Encoding.Latin1.GetString(key));

    private static bool HasHint(ReadOnlySpan<byte> value)
    {
        char[] text = ArrayPool<char>.Shared.Rent(value.Length);
        bool hasHint = text.AsSpan(0, Encoding.Latin1.GetChars(value, text)).ContainsAny(Hints);
        ArrayPool<char>.Shared.Return(text);
        return hasHint;
    }

    private static bool HasSecretContent(ReadOnlySpan<byte> value, bool isCut)
    {
        string text = Encoding.Latin1.GetString(value);
        if (IsUtf16(value))
        {
            text = text.Replace("\0", "", StringComparison.Ordinal);
        }

        // Binary formats, such as CBOR and MessagePack, have no sign between a name and its value. A cut can split a character.
        bool isBinary = !KeyText.IsText(isCut ? value[..(value.LastIndexOfAnyInRange((byte)0, (byte)0x7f) + 1)] : value);
        return SecretContent().IsMatch(text) || (isCut && CutSecret().IsMatch(text)) || (isBinary && LongWord().IsMatch(text));
    }

    // With a byte order mark, or with ASCII at the start.
    private static bool IsUtf16(ReadOnlySpan<byte> value) =>
        value is [0xff, 0xfe, ..] or [0xfe, 0xff, ..] or [> 0, 0, > 0, 0, ..] or [0, > 0, 0, > 0, ..];

    private static byte[]? HideInEnvelope(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (KubernetesEnvelope.Open(value.ToArray()) is not { } envelope)
        {
            return Whole(key, value);
        }

        KubernetesObject stored = new(envelope);
        bool hasSecrets = HideInDocument(key, stored.Content, isKubernetes: true) || !stored.IsKnown;
        return hasSecrets ? (envelope with { ContentType = KubernetesEnvelope.Json, Raw = JsonText.Of(stored.Content) }).ToBytes() : null;
    }

    private static byte[]? HideInText(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (ParseJson(value) is not { } document)
        {
            return HasSecretContent(value, isCut: false) ? Whole(key, value) : null;
        }

        bool isKubernetes = document is JsonObject fields && fields.ContainsKey("apiVersion") && fields.ContainsKey("metadata");
        return HideInDocument(key, document, isKubernetes)
            ? Encoding.UTF8.GetBytes(JsonEscapes.Readable(Encoding.UTF8.GetString(JsonText.Of(document))))
            : null;
    }

    private static JsonNode? ParseJson(ReadOnlySpan<byte> value)
    {
        try
        {
            return value.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] ? JsonNode.Parse(value, documentOptions: JsonOptions) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static bool HideInDocument(ReadOnlySpan<byte> key, JsonNode document, bool isKubernetes)
    {
        bool isSecretObject = document is JsonObject fields && SecretMask.Covers(TextOf(fields["apiVersion"]), TextOf(fields["kind"]));
        if (isSecretObject)
        {
            SecretMask.Apply(document.AsObject(), SecretDisplay.Compared);
        }

        // Deployment tools keep copies of a Secret in annotations of their own.
        List<JsonValue> secrets = [];
        Collect(isSecretObject ? document["metadata"] : document, isSecret: false, isKubernetes, secrets);
        foreach (JsonValue secret in secrets)
        {
            JsonNode placeholder = HiddenValue.For(key, JsonText.Of(secret));
            if (secret.Parent is JsonArray list)
            {
                list[secret.GetElementIndex()] = placeholder;
            }
            else
            {
                secret.Parent![secret.GetPropertyName()] = placeholder;
            }
        }

        return isSecretObject || secrets.Count > 0;
    }

    /// <param name="isSecret">The name of the node, or of a node around it, marks it as a secret.</param>
    /// <param name="isKubernetes">Objects named "secret" or "serviceAccountToken" are references there, and contain no secrets.</param>
    private static void Collect(JsonNode? node, bool isSecret, bool isKubernetes, List<JsonValue> secrets)
    {
        switch (node)
        {
            case JsonObject fields:
                bool isInherited = isSecret && !isKubernetes;
                bool isSecretVariable = fields.Any(NamesSecret);
                bool isSecretInList = TextOf(fields["kind"]) == "Secret";
                foreach ((string name, JsonNode? field) in fields)
                {
                    if (isSecretInList && name is "data" or "stringData")
                    {
                        Collect(field, isSecret: true, isKubernetes: false, secrets);
                        continue;
                    }

                    bool isSecretField = isInherited || SecretField().IsMatch(name) || (isSecretVariable && name is ("value" or "Value"));
                    Collect(field, isSecretField, isKubernetes, secrets);
                }

                break;
            case JsonArray items:
                for (int i = 0; i < items.Count; i++)
                {
                    bool followsSecretFlag = i > 0 && IsSecretFlag(TextOf(items[i - 1]));
                    Collect(items[i], isSecret || followsSecretFlag, isKubernetes, secrets);
                }

                break;
            case JsonValue value when value.GetValueKind() is JsonValueKind.String or JsonValueKind.Number:
                if (isSecret || SecretContent().IsMatch(TextOf(value)))
                {
                    secrets.Add(value);
                }

                break;
        }
    }

    private static bool NamesSecret(KeyValuePair<string, JsonNode?> field) =>
        field.Key is "name" or "Name" or "key" or "Key" && SecretField().IsMatch(TextOf(field.Value));

    private static bool IsSecretFlag(string argument) => argument.StartsWith('-') && !argument.Contains('=') && SecretField().IsMatch(argument);

    private static string TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    [GeneratedRegex(Words, RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SecretKey();

    [GeneratedRegex(LongWords, RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex LongWord();

    // Docker keeps its logins in "auths".
    [GeneratedRegex(Words + ".{0,64}$" + NotADescription + "|^(authorization|auths)$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SecretField();

    [GeneratedRegex(
        NamedSecret + "|" + SecretAfterSpace + "|" + SecretManifest + "|" + PasswordOfAddress + "|" + KnownCredential,
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SecretContent();

    // The password of a URL without its end, or a manifest whose kind follows its data, as kubectl prints a Secret.
    [GeneratedRegex(@"://[^/\s:@]{0,256}:[^/\s@""]{1,256}$|apiVersion""?: ?""?v1""?,?\s{0,16}""?data""?:")]
    private static partial Regex CutSecret();
}
