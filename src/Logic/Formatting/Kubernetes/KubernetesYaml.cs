using System.Globalization;
using System.Text.Json.Nodes;
using Google.Protobuf;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>A stored Kubernetes object as the YAML that <c>kubectl get -o yaml</c> prints.</summary>
/// <param name="Text">The YAML. Unknown fields are listed in comments at its end.</param>
/// <param name="Problem">Why the YAML is incomplete; null when it is complete.</param>
/// <param name="EditWords">The words of the kubectl command that edits the object; null when the object has no name.</param>
/// <param name="HasManagedFields">The object has a list of managed fields, shown or not.</param>
internal sealed record KubernetesYaml(string Text, string? Problem, IReadOnlyList<string>? EditWords, bool HasManagedFields)
{
    /// <summary>Whether Kubernetes has stored this value: built-in kinds in an envelope, custom resources as JSON with a UID.</summary>
    public static bool IsObject(ReadOnlyMemory<byte> value) =>
        KubernetesEnvelope.IsEnvelope(value.Span) || CustomResource.Of(value.Span) is not null;

    /// <summary>Kind, namespace and name of the object, such as "Pod default/web-1".</summary>
    public string Title { get; private init; } = "";

    /// <summary>The lines of <see cref="Text"/> without kind, version and metadata.</summary>
    public IEnumerable<string> BodyLines()
    {
        bool isBody = true;
        var lines = TextLines.Of(Text);
        foreach (string line in Enumerable.Range(0, lines.Count).Select(i => lines[i].ToString()).Where(static line => line.Length > 0))
        {
            isBody = line[0] is ' ' or '-' ? isBody : line.Split(':', 2)[0] is not ("apiVersion" or "kind" or "metadata");
            if (isBody)
            {
                yield return line;
            }
        }
    }

    /// <summary>Whether the first bytes of a value are those of an object, also of an encrypted one.</summary>
    public static bool IsStartOfObject(ReadOnlyMemory<byte> start, bool isWhole) =>
        IsObject(start) || start.Span.StartsWith("k8s:enc:"u8) || IsStartOfCbor(start.Span) || (!isWhole && IsStartOfJson(start.Span));

    /// <summary>Whether the value is a Secret, whose content is hidden until the user asks for it. It may be damaged or too large.</summary>
    public static bool IsSecret(ReadOnlyMemory<byte> value)
    {
        if (!KubernetesEnvelope.IsEnvelope(value.Span))
        {
            return CustomResource.Of(value.Span) is { IsSecret: true };
        }

        // The type comes first, so a damaged envelope can still have it.
        (string, string)? type = KubernetesEnvelope.Open(value) is { } envelope
            ? (envelope.ApiVersion, envelope.Kind)
            : KubernetesEnvelope.TypeOf(value.Span);
        return type is var (version, kind) && SecretMask.Covers(version, kind);
    }

    /// <summary>Returns the object as YAML; null if the value is not a Kubernetes object, is damaged, or exceeds the budget.</summary>
    /// <param name="revision">Revision of the key, which Kubernetes shows as <c>resourceVersion</c>; 0 leaves it out.</param>
    public static KubernetesYaml? Of(
        ReadOnlyMemory<byte> value, long revision = 0, SecretDisplay secrets = SecretDisplay.Hidden, bool withManagedFields = false) =>
        Interpretation.Run(() => Decode(value, revision, secrets, withManagedFields), static _ => null);

    private static KubernetesYaml? Decode(ReadOnlyMemory<byte> value, long revision, SecretDisplay secrets, bool withManagedFields)
    {
        ValueBudget.NextValue();
        try
        {
            if (KubernetesEnvelope.Open(value) is not { } envelope)
            {
                return CustomResource.Of(value.Span) is null ? null : Describe(KubernetesObject.ParseJson(value.Span), "", null);
            }

            KubernetesObject stored = new(envelope);
            string comments = string.Concat(stored.Unknown.Select(static unknown => $"# {unknown.ReplaceLineEndings(" ")}\n"));
            return Describe(stored.Content, comments, ProblemOf(stored, envelope));
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException)
        {
            return null;
        }

        KubernetesYaml Describe(JsonObject content, string comments, string? problem)
        {
            bool hasManagedFields = HasManagedFieldsIn(content);
            string text = Write(content, revision, secrets, withManagedFields) + comments;
            return new KubernetesYaml(text, problem, EditCommandOf(content), hasManagedFields) { Title = TitleOf(content) };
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

        SecretMask.Apply(content, secrets);
        return TryWrite(content, Math.Min(ValueBudget.SmallCharacters, ValueBudget.MaxCharacters)) ?? WriteLarge(content);
    }

    private static string WriteLarge(JsonObject content)
    {
        ValueBudget.Write(ValueBudget.MaxCharacters);
        return TryWrite(content, ValueBudget.MaxCharacters) ?? throw new OverBudgetException(PlainReason.TooLarge);
    }

    private static string? TryWrite(JsonObject content, int maxCharacters)
    {
        try
        {
            return YamlWriter.Write(content, maxCharacters);
        }
        catch (OutputLimitException)
        {
            return null;
        }
    }

    private static IReadOnlyList<string>? EditCommandOf(JsonObject content)
    {
        var metadata = content["metadata"] as JsonObject;
        string name = TextOf(metadata, "name");
        string namespaceName = TextOf(metadata, "namespace");
        string[] version = TextOf(content, "apiVersion").Split('/', 2);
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

    private static string TextOf(JsonObject? content, string name) => KubernetesObject.TextOf(content, name);

    private static string? ProblemOf(KubernetesObject stored, KubernetesEnvelope envelope) => (stored.IsKnown, stored.UnknownCount) switch
    {
        (false, _) => $"{envelope.ApiVersion} {envelope.Kind} is not a built-in kind that this version knows. Hex shows its {envelope.Raw.Length} bytes.",
        (_, > 0 and var count) => $"{count} {(count == 1 ? "field is" : "fields are")} newer than this version knows, listed at the end. The rest is complete.",
        _ => null,
    };
}
