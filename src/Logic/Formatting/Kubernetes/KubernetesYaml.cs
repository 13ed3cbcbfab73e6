using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>A stored Kubernetes object as the YAML that <c>kubectl get -o yaml</c> prints.</summary>
/// <param name="Text">The YAML. Unknown fields are listed in comments at its end.</param>
/// <param name="Problem">Why the YAML is incomplete; null when it is complete.</param>
/// <param name="EditWords">The words of the kubectl command that edits the object; null when the object has no name.</param>
/// <param name="HasManagedFields">The object has a list of managed fields, shown or not.</param>
internal sealed record KubernetesYaml(string Text, string? Problem, IReadOnlyList<string>? EditWords, bool HasManagedFields)
{
    // Maximum number of unknown fields that are listed. A damaged object can have many.
    private const int MaxListedFields = 20;

    /// <summary>Whether Kubernetes has stored this value: built-in kinds in an envelope, custom resources as JSON with a UID.</summary>
    public static bool IsObject(ReadOnlyMemory<byte> value) => KubernetesEnvelope.IsEnvelope(value.Span) || ParseCustomResource(value) is not null;

    /// <summary>Kind, namespace and name of the object, such as "Pod default/web-1".</summary>
    public string Title { get; private init; } = "";

    /// <summary>The lines of <see cref="Text"/> without kind, version and metadata.</summary>
    public IEnumerable<string> BodyLines()
    {
        bool isBody = true;
        foreach (string line in Text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            isBody = line[0] is ' ' or '-' ? isBody : line.Split(':')[0] is not ("apiVersion" or "kind" or "metadata");
            if (isBody)
            {
                yield return line;
            }
        }
    }

    /// <summary>Whether the first bytes of a value are those of an object, also of an encrypted one.</summary>
    public static bool IsStartOfObject(ReadOnlyMemory<byte> start, bool isWhole) =>
        IsObject(start) || start.Span.StartsWith("k8s:enc:"u8) || IsStartOfCbor(start.Span) || (!isWhole && IsStartOfJson(start.Span));

    /// <summary>Whether the value is a Secret, whose content is hidden until the user asks for it.</summary>
    public static bool IsSecret(ReadOnlyMemory<byte> value) =>
        KubernetesEnvelope.IsEnvelope(value.Span)
            ? KubernetesEnvelope.Open(value) is { } envelope && SecretMask.Covers(envelope.ApiVersion, envelope.Kind)
            : ParseCustomResource(value) is { } content && SecretMask.Covers(TextOf(content, "apiVersion"), TextOf(content, "kind"));

    /// <summary>Returns the object as YAML; null if the value is not a Kubernetes object, or if the object is damaged.</summary>
    /// <param name="revision">Revision of the key, which Kubernetes shows as <c>resourceVersion</c>; 0 leaves it out.</param>
    public static KubernetesYaml? Of(ReadOnlyMemory<byte> value, long revision = 0, SecretDisplay secrets = SecretDisplay.Hidden, bool withManagedFields = false)
    {
        try
        {
            if (ParseCustomResource(value) is { } customResource)
            {
                bool isManaged = HasManagedFieldsIn(customResource);
                return new KubernetesYaml(Write(customResource, revision, secrets, withManagedFields), null, EditCommandOf(customResource), isManaged)
                {
                    Title = TitleOf(customResource),
                };
            }

            if (KubernetesEnvelope.Open(value) is not { } envelope)
            {
                return null;
            }

            KubernetesObject stored = new(envelope);
            bool hasManagedFields = HasManagedFieldsIn(stored.Content);
            StringBuilder text = new(Write(stored.Content, revision, secrets, withManagedFields));
            foreach (string unknown in stored.Unknown.Take(MaxListedFields))
            {
                text.Append("# ").Append(unknown.ReplaceLineEndings(" ")).Append('\n');
            }

            return new KubernetesYaml(text.ToString(), ProblemOf(stored, envelope), EditCommandOf(stored.Content), hasManagedFields)
            {
                Title = TitleOf(stored.Content),
            };
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException)
        {
            return null;
        }
    }

    // Custom resources begin with their version. Their definitions, and built-in kinds that are stored as JSON, begin with their kind.
    private static bool IsStartOfJson(ReadOnlySpan<byte> start) =>
        start.StartsWith("{\"apiVersion\":\""u8) || (start.StartsWith("{\"kind\":\""u8) && start.IndexOf("\",\"apiVersion\":\""u8) >= 0);

    // Kubernetes marks CBOR with the tag "self-described".
    private static bool IsStartOfCbor(ReadOnlySpan<byte> start) =>
        start is [0xd9, 0xd9, 0xf7, ..] && (start.IndexOf("kind"u8) >= 0 || start.IndexOf("apiVersion"u8) >= 0);

    private static string Write(JsonObject content, long revision, SecretDisplay secrets, bool withManagedFields)
    {
        if (content["metadata"] is JsonObject metadata)
        {
            if (!withManagedFields)
            {
                metadata.Remove("managedFields");
            }

            if (revision > 0)
            {
                metadata["resourceVersion"] = revision.ToString(CultureInfo.InvariantCulture);
            }
        }

        if (SecretMask.Covers(TextOf(content, "apiVersion"), TextOf(content, "kind")))
        {
            SecretMask.Apply(content, secrets);
        }

        return YamlWriter.Write(content);
    }

    // Custom resources are stored as JSON with a UID. Other JSON files can have the same fields, but have no UID.
    private static JsonObject? ParseCustomResource(ReadOnlyMemory<byte> value)
    {
        ReadOnlySpan<byte> bytes = value.Span;
        if (bytes is not [(byte)'{', ..] || bytes.IndexOf("\"apiVersion\""u8) < 0 || bytes.IndexOf("\"uid\""u8) < 0)
        {
            return null;
        }

        try
        {
            var content = JsonNode.Parse(bytes, documentOptions: new JsonDocumentOptions { MaxDepth = KubernetesObject.MaxLevels }) as JsonObject;
            return content is not null && TextOf(content, "kind").Length > 0 && TextOf(content["metadata"] as JsonObject, "uid").Length > 0 ? content : null;
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            // Invalid JSON, or an object with a repeated name.
            return null;
        }
    }

    private static IReadOnlyList<string>? EditCommandOf(JsonObject content)
    {
        var metadata = content["metadata"] as JsonObject;
        string name = TextOf(metadata, "name");
        string namespaceName = TextOf(metadata, "namespace");
        string[] version = TextOf(content, "apiVersion").Split('/');
        string kind = TextOf(content, "kind").ToLowerInvariant() + (version.Length > 1 ? "." + version[0] : "");
        return name.Length == 0 ? null : ["kubectl", "edit", kind, name, .. namespaceName.Length > 0 ? ["-n", namespaceName] : Array.Empty<string>()];
    }

    private static string TitleOf(JsonObject content)
    {
        var metadata = content["metadata"] as JsonObject;
        string namespaceName = TextOf(metadata, "namespace");
        return $"{TextOf(content, "kind")} {namespaceName}{(namespaceName.Length > 0 ? "/" : "")}{TextOf(metadata, "name")}".TrimEnd();
    }

    private static bool HasManagedFieldsIn(JsonObject content) => (content["metadata"] as JsonObject)?["managedFields"] is JsonArray { Count: > 0 };

    private static string TextOf(JsonObject? content, string name) => content?[name] is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    private static string? ProblemOf(KubernetesObject stored, KubernetesEnvelope envelope) => (stored.IsKnown, stored.Unknown.Count) switch
    {
        (false, _) => $"{envelope.ApiVersion} {envelope.Kind} is not a built-in kind that this version knows. Hex shows its {envelope.Raw.Length} bytes.",
        (_, > 0 and var count) => $"{count} {(count == 1 ? "field is" : "fields are")} newer than this version knows, listed at the end. The rest is complete.",
        _ => null,
    };
}
